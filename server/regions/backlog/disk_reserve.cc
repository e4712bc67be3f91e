#include "server/regions/backlog/disk_reserve.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/engine/persistence/persistence.h"
#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

// No segment reaches this number, so the log cannot give it to a spare of its own meanwhile.
constexpr uint64_t kReserveSegment = 9'999'999'999;

// The node works without a reserve, so errors are ignored.
void make_reserve_file(storage::FileSystem& files, const std::string& directory,
                       const std::string& path, uint64_t most_bytes) {
  constexpr uint64_t kPartOfFreeBytes = 32, kLeastUsefulBytes = 32 << 10;
  const uint64_t bytes =
      std::min(most_bytes, files.free_bytes(directory).value_or(UINT64_MAX) / kPartOfFreeBytes);
  if (bytes < std::min(most_bytes, kLeastUsefulBytes)) return;
  const auto file = files.open(path, storage::OpenMode::kCreate);
  if (file.ok() && !(*file)->allocate(bytes).ok()) files.remove(path).IgnoreError();
}

// Returns the bytes that it has freed.
uint64_t remove_reserve_file(storage::FileSystem& files, const std::string& path) {
  const auto file = files.open(path, storage::OpenMode::kRead);
  const uint64_t bytes = file.ok() ? (*file)->size().value_or(0) : 0;
  return files.remove(path).ok() ? bytes : 0;
}

}  // namespace

std::string DiskReserve::path() const {
  return storage::join_path(node_.log().directory(), storage::spare_file_name(kReserveSegment));
}

void DiskReserve::keep() {
  constexpr uint64_t kPartOfSegment = 4;
  constexpr int64_t kLookIntervalUs = 10'000'000;
  if (in_use() || node_.clock().monotonic_us() < next_look_us_) return;
  next_look_us_ = node_.clock().monotonic_us() + kLookIntervalUs;
  released_bytes_ = 0;
  node_.host().run(
      Lane::kBackground,
      [&files = node_.host().file_system(), directory = node_.log().directory(), path = path(),
       bytes = node_.options().values().segment_size / kPartOfSegment] {
        make_reserve_file(files, directory, path, bytes);
      },
      [] {});
}

void DiskReserve::release() {
  if (in_use()) return;
  releasing_ = true;
  released_for_ = node_.region_status().backlog_from;
  auto bytes = std::make_shared<uint64_t>(0);
  node_.host().run(
      Lane::kBackground,
      [&files = node_.host().file_system(), path = path(), bytes] {
        *bytes = remove_reserve_file(files, path);
      },
      [this, bytes] {
        releasing_ = false;
        released_bytes_ = *bytes;
      });
}

// Until the backlog shrinks, or the operator has made much more room.
bool DiskReserve::in_use() const {
  constexpr uint64_t kMuchMore = 4;
  return releasing_ || (released_for_ == node_.region_status().backlog_from &&
                        node_.persistence().log_room_bytes() < kMuchMore * released_bytes_);
}

}  // namespace kvorum::server
