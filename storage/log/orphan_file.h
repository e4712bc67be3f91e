// Saves the records that a returning old leader has to drop, because the new leader's log does not
// have them. They are stored as they were encoded, in frames as in a segment
// (docs/internals/wal-format.md), for kvorum-wal to read. The file ends in a clean-stop frame,
// which shows that it is complete. Blocks on the disk; any one thread at a time.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/identity.h"

namespace kvorum::storage {

// Saves `records`, whole and without gaps beginning with the one at `first`, durably, as
// orphaned-<term>-<lsn>.wal of `first`, and returns the file's path. Where that name has other
// contents, -2, -3 … is appended; where it has the same, it is left. A file under such a name is
// always whole. Errors are the file system's (kResourceExhausted: the disk is full); then nothing
// is promised, and a next call begins anew. REQUIRES: there are records, and they verify with the
// identity's incarnation.
// `mergeable` is stored too. False: their clients may have been told that they had no effect.
[[nodiscard]] absl::StatusOr<std::string> write_orphan_file(
    FileSystem& files, const std::string& directory, const Identity& identity, Position first,
    std::string_view records, bool mergeable = true);

// The records of such a file, whole, as they were saved. kDataLoss: it is damaged, or not one that
// this data directory wrote.
[[nodiscard]] absl::StatusOr<std::string> read_orphan_file(FileSystem& files,
                                                           const std::string& path,
                                                           const Identity& identity,
                                                           bool* mergeable = nullptr);

// The leader has judged all of them: the file gets the name offered-<term>-<lsn>.wal, durably,
// which is returned. A file that has it already is replaced: it had the same records.
[[nodiscard]] absl::StatusOr<std::string> mark_offered(FileSystem& files,
                                                       const std::string& directory,
                                                       const std::string& path);

// Paths of the files that were not offered yet, oldest first.
[[nodiscard]] absl::StatusOr<std::vector<std::string>> list_orphan_files(
    FileSystem& files, const std::string& directory);

// True if `name` (without a directory) is one that write_orphan_file or mark_offered gives.
[[nodiscard]] bool is_orphan_file_name(std::string_view name);

}  // namespace kvorum::storage
