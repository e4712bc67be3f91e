// What may lie in a data directory: kvorum's files, and those of others, which are never changed.
// docs/internals/wal-format.md lists the names. Any thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

inline constexpr std::string_view kIdentityName = "identity";
inline constexpr std::string_view kTemporaryIdentity = "identity.tmp";
inline constexpr std::string_view kLockName = "lock";
// Exists while an import makes the directory (import_directory.h).
inline constexpr std::string_view kImportingName = "importing";
// Exists if the log has committed records that its cluster has lost.
inline constexpr std::string_view kLastCopyName = "last-copy";
// Says which of the servers that share a `dir` has its data there.
inline constexpr std::string_view kClaimName = "kvorum-claim";
// Has the checksum of the last dump.rdb that this server wrote.
inline constexpr std::string_view kDumpChecksumName = "kvorum-dump";
inline constexpr std::string_view kUnfinishedDumpName = "kvorum-dump.tmp";
// What the node's configuration said when it was last read.
inline constexpr std::string_view kSettingsReadName = "settings-read";
// Begins the name of an empty file that says which old log is still wanted.
inline constexpr std::string_view kKeptMomentPrefix = "keep-lsn-";
// Exists in the root of a fresh ext4 volume.
inline constexpr std::string_view kLostAndFoundName = "lost+found";

// A snapshot, finished or not.
[[nodiscard]] bool is_snapshot_file(std::string_view name);
// A file that kvorum keeps data in. Without an identity beside it, something was lost or is
// unfinished.
[[nodiscard]] bool is_data_file(std::string_view name);
// A directory with only such entries counts as empty.
[[nodiscard]] bool is_ignored_file(std::string_view name);
// A plain file name that none of kvorum's files can have.
[[nodiscard]] bool is_free_name(std::string_view name);

// Makes the directory and its missing parents, durably. Blocks.
[[nodiscard]] absl::Status make_directory(FileSystem& files, const std::string& path);
// Makes the file durably, unless it exists. Blocks.
[[nodiscard]] absl::Status put_empty_file(FileSystem& files, const std::string& directory,
                                          std::string_view name);
// kUnavailable: another process holds the lock.
[[nodiscard]] absl::StatusOr<std::unique_ptr<FileLock>> lock_directory(FileSystem& files,
                                                                       const std::string& path);
[[nodiscard]] std::string without_slashes(std::string path);

}  // namespace kvorum::storage
