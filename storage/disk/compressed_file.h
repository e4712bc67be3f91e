// Files of Zstandard frames that can be read at any offset, and that `zstd -d` unpacks.
// docs/internals/archive-format.md has the format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

struct ZSTD_CCtx_s;  // NOLINT(readability-identifier-naming)

namespace kvorum::storage {

// The most that one frame unpacks to.
inline constexpr size_t kCompressedFrameBytes = 256 << 10;

// Keeps about 1 MiB of working memory from its first frame on. One thread at a time.
class FrameCompressor {
 public:
  // kFast takes half to two thirds of the time, and its output is up to half as large again.
  enum class Effort : uint8_t { kFast, kUsual };

  explicit FrameCompressor(Effort effort) : effort_(effort) {}

  // Appends `plain` to `out` as whole frames.
  void append(std::string_view plain, std::string& out);

 private:
  struct FreeContext {
    void operator()(ZSTD_CCtx_s* context) const;
  };

  Effort effort_;
  std::unique_ptr<ZSTD_CCtx_s, FreeContext> context_;
  std::string buffer_;  // for one frame; it only grows
};

// Opens a file for reading. If it is compressed, its size and its reads are those of the contents,
// and any thread may read. Damage is kDataLoss, here or at a read, and names the file as `shown`.
[[nodiscard]] absl::StatusOr<std::unique_ptr<File>> open_unpacked(FileSystem& files,
                                                                  const std::string& path,
                                                                  const std::string& shown);

}  // namespace kvorum::storage
