// An archive in a directory. Puts are atomic and synced. cancel() takes effect between two calls of
// the file system, so a mount that hangs inside a call still holds its thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "storage/archive/store.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// The first put creates `path`. `writer_id` is a random number that keeps the temporary files of
// two processes apart. `files` outlives the result.
[[nodiscard]] std::unique_ptr<ArchiveStore> make_directory_store(FileSystem& files,
                                                                 std::string path,
                                                                 uint32_t writer_id);

}  // namespace kvorum::storage
