// Carries the origin of a restored directory to the archive: the restore leaves the file
// `restored-from`, and the archiver makes an object of it. Blocks; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/archive/object_name.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// `incarnation`: the new one. `origin.unix_ms` is not used.
[[nodiscard]] absl::Status save_restored_from(FileSystem& files, const std::string& directory,
                                              const Incarnation& incarnation,
                                              const ArchiveOrigin& origin);

// Nothing unless a restore has made the directory for that incarnation, and its file is sound.
[[nodiscard]] absl::StatusOr<std::optional<ArchiveOrigin>> load_restored_from(
    FileSystem& files, const std::string& directory, const Incarnation& incarnation);

// Uploads what load_restored_from() finds. Call it before the first snapshot, if the folder of
// `incarnation` has no origin.
[[nodiscard]] absl::Status put_origin(ArchiveStore& store, FileSystem& files,
                                      const std::string& directory, const Incarnation& incarnation,
                                      uint64_t now_ms);

}  // namespace kvorum::storage
