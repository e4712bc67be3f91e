#include "storage/log/recovered_sync.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "storage/disk/crc32c.h"

namespace kvorum::storage {
namespace {

absl::StatusOr<uint32_t> checksum_of_front(const File& file, uint64_t bytes) {
  std::string buffer(std::min<uint64_t>(bytes, 1 << 20), '\0');
  uint32_t checksum = 0;
  for (uint64_t at = 0; at < bytes; at += buffer.size()) {
    const auto read =
        file.read_at(at, buffer.data(), std::min<uint64_t>(buffer.size(), bytes - at));
    if (!read.ok()) return read.status();
    checksum = crc32c({buffer.data(), *read}, checksum);
  }
  return checksum;
}

}  // namespace

absl::StatusOr<std::function<absl::Status()>> sync_recovered_segment(FileSystem& files,
                                                                     const std::string& path,
                                                                     uint64_t bytes,
                                                                     bool may_defer) {
  auto opened = files.open(path, OpenMode::kReadWrite);
  if (!opened.ok()) return opened.status();
  const std::shared_ptr<File> file = *std::move(opened);
  const auto loaded = checksum_of_front(*file, may_defer ? bytes : 0);
  if (!loaded.ok()) return loaded.status();
  absl::Status status = file->sync();
  if (status.ok()) return std::function<absl::Status()>();
  if (!may_defer || !absl::IsResourceExhausted(status)) return status;
  // A second sync may succeed though the first has dropped pages. Only reading the disk tells.
  return std::function([file, path, bytes, expected = *loaded]() -> absl::Status {
    if (absl::Status again = file->sync(); !again.ok()) return again;
    file->forget_cached(0, 0);
    const auto stored = checksum_of_front(*file, bytes);
    if (!stored.ok() || *stored == expected) return stored.status();
    return absl::DataLossError(path + ": unsynced records were lost while the disk was full");
  });
}

}  // namespace kvorum::storage
