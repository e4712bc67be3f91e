#include "server/regions/backlog/disk_reserve.h"

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

// The reserve has one of two names. No segment reaches their numbers.
std::array<std::string, 2> reserve_paths(const std::string& directory) {
  return {storage::join_path(directory, storage::spare_file_name(9'999'999'999)),
          storage::join_path(directory, storage::spare_file_name(9'999'999'998))};
}

// The node works without a reserve, so errors are ignored. `after_start`: the log has taken an
// existing one for its own, and would fill it with clients' writes. It is renamed out of its sight.
void make_reserve_file(storage::FileSystem& files, const std::string& directory,
                       uint64_t most_bytes, bool after_start) {
  constexpr uint64_t kPartOfFreeBytes = 32, kLeastUsefulBytes = 32 << 10;
  const std::array<std::string, 2> paths = reserve_paths(directory);
  for (size_t i = 0; i < paths.size(); ++i) {
    if (!files.open(paths[i], storage::OpenMode::kRead).ok()) continue;
    if (after_start) files.rename(paths[i], paths[1 - i]).IgnoreError();
    return;
  }
  const uint64_t bytes =
      std::min(most_bytes, files.free_bytes(directory).value_or(UINT64_MAX) / kPartOfFreeBytes);
  if (bytes < std::min(most_bytes, kLeastUsefulBytes)) return;
  const auto file = files.open(paths[0], storage::OpenMode::kCreate);
  if (file.ok() && !(*file)->allocate(bytes).ok()) files.remove(paths[0]).IgnoreError();
}

// Returns the bytes that it has freed.
uint64_t remove_reserve_file(storage::FileSystem& files, const std::string& directory) {
  for (const std::string& path : reserve_paths(directory)) {
    const auto file = files.open(path, storage::OpenMode::kRead);
    if (!file.ok()) continue;
    const uint64_t bytes = (*file)->size().value_or(0);
    return files.remove(path).ok() ? bytes : 0;
  }
  return 0;
}

}  // namespace

void DiskReserve::keep() {
  constexpr uint64_t kPartOfSegment = 4;
  constexpr int64_t kLookIntervalUs = 10'000'000;
  if (in_use() || task_.clock.monotonic_us() < next_look_us_) return;
  const bool after_start = next_look_us_ == 0;
  next_look_us_ = task_.clock.monotonic_us() + kLookIntervalUs;
  released_bytes_ = 0;
  task_.host.run(
      Lane::kBackground,
      [&files = task_.host.file_system(), directory = task_.log.disk().directory(), after_start,
       bytes = task_.options.segment_size / kPartOfSegment] {
        make_reserve_file(files, directory, bytes, after_start);
      },
      [] {});
}

void DiskReserve::release() {
  if (in_use()) return;
  releasing_ = true;
  released_for_ = task_.regions().backlog_from;
  auto bytes = std::make_shared<uint64_t>(0);
  task_.host.run(
      Lane::kBackground,
      [&files = task_.host.file_system(), directory = task_.log.disk().directory(), bytes] {
        *bytes = remove_reserve_file(files, directory);
      },
      [this, bytes] {
        releasing_ = false;
        released_bytes_ = *bytes;
      });
}

// Until the backlog shrinks, or the operator has made much more room.
bool DiskReserve::in_use() const {
  constexpr uint64_t kMuchMore = 4;
  return releasing_ || (released_for_ == task_.regions().backlog_from &&
                        persistence_.room().log_room_bytes() < kMuchMore * released_bytes_);
}

}  // namespace kvorum::server
