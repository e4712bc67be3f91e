// Files of Zstandard frames that can be read at any offset, and that `zstd -d` unpacks.
// docs/internals/archive-format.md has the format.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// The most that one frame unpacks to.
inline constexpr size_t kCompressedFrameBytes = 256 << 10;

// Appends `plain` to `out` as whole frames. Pure, any thread.
void append_compressed(std::string_view plain, std::string& out);

// Opens a file for reading. If it is compressed, its size and its reads are those of the contents,
// and any thread may read. Damage is kDataLoss, here or at a read, and names the file as `shown`.
[[nodiscard]] absl::StatusOr<std::unique_ptr<File>> open_unpacked(FileSystem& files,
                                                                  const std::string& path,
                                                                  const std::string& shown);

}  // namespace kvorum::storage
