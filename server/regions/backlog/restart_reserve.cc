#include "server/regions/backlog/restart_reserve.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "storage/log/segment.h"

namespace kvorum::server {

namespace {

// No segment reaches this number, so the log cannot give it to a spare of its own meanwhile.
constexpr uint64_t kReserveSegment = 9'999'999'999;

absl::Status make_first_spare(storage::FileSystem& files, const std::string& directory,
                              uint64_t most_bytes) {
  constexpr uint64_t kPartOfFreeBytes = 32;
  const auto names = files.list(directory);
  if (!names.ok()) return names.status();
  const auto is_spare = [](const std::string& name) {
    return storage::parse_spare_file_name(name).has_value();
  };
  if (std::ranges::any_of(*names, is_spare)) return absl::OkStatus();
  const uint64_t bytes =
      std::min(most_bytes, files.free_bytes(directory).value_or(UINT64_MAX) / kPartOfFreeBytes);
  const auto file =
      files.open(storage::join_path(directory, storage::spare_file_name(kReserveSegment)),
                 storage::OpenMode::kCreate);
  return file.ok() ? (*file)->allocate(bytes) : file.status();
}

}  // namespace

void reserve_room_for_restart(Node& node) {
  constexpr uint64_t kPartOfSegment = 4;
  node.host().run(
      Lane::kBackground,
      [&files = node.host().file_system(), directory = node.log().directory(),
       bytes = node.options().values().segment_size / kPartOfSegment] {
        make_first_spare(files, directory, bytes).IgnoreError();  // the node works without it
      },
      [] {});
}

}  // namespace kvorum::server
