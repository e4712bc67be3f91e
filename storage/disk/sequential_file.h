// Reads a file or pipe once from start to end, and decompresses gzip transparently. One thread;
// blocks on the disk.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

struct z_stream_s;  // NOLINT(readability-identifier-naming): zlib's name

namespace kvorum::storage {

class SequentialFile {
 public:
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<SequentialFile>> open(
      std::unique_ptr<File> file);
  ~SequentialFile();
  SequentialFile(const SequentialFile&) = delete;
  SequentialFile& operator=(const SequentialFile&) = delete;

  // The next `size` bytes of the contents; fewer only at their end. kDataLoss, without the file's
  // name: the compressed data are damaged or cut short. That may show only at the end.
  [[nodiscard]] absl::StatusOr<size_t> read(char* buffer, size_t size);
  // The size of the contents; nullopt for a compressed file, a pipe or an empty file.
  [[nodiscard]] std::optional<uint64_t> size() const;

  // To show progress: the length of the file itself (0: not known), and how much of it was read.
  [[nodiscard]] uint64_t file_bytes() const { return file_bytes_; }
  [[nodiscard]] uint64_t file_offset() const { return offset_; }

 private:
  SequentialFile(std::unique_ptr<File> file, uint64_t file_bytes);
  absl::Status read_ahead();
  absl::StatusOr<size_t> read_plain(char* buffer, size_t size);
  absl::StatusOr<size_t> read_gzip(char* buffer, size_t size);

  const std::unique_ptr<File> file_;
  const uint64_t file_bytes_;
  uint64_t offset_ = 0;
  std::string ahead_;                 // read from the file
  size_t used_ = 0;                   // of ahead_
  std::unique_ptr<z_stream_s> gzip_;  // null: not compressed
  bool inside_member_ = false;        // a gzip file is a sequence of "members"
};

}  // namespace kvorum::storage
