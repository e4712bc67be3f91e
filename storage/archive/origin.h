// Carries the origin of a restored directory to the archive: the restore leaves the file
// `restored-from`, and the archiver makes an object of it. Blocks; any thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "storage/archive/object_name.h"
#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// `incarnation`: the new one. `origin.unix_ms` is not used.
[[nodiscard]] absl::Status save_restored_from(FileSystem& files, const std::string& directory,
                                              const Incarnation& incarnation,
                                              const ArchiveOrigin& origin);

// Call it before the first snapshot, if the folder of `incarnation` has no origin. Does nothing
// unless a restore from an archive has made the data directory for that incarnation, and its file
// is sound.
[[nodiscard]] absl::Status put_origin(ArchiveStore& store, FileSystem& files,
                                      const std::string& directory, const Incarnation& incarnation,
                                      uint64_t now_ms);

}  // namespace kvorum::storage
