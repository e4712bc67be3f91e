#include "server/regions/backlog/backlog_room.h"

#include <algorithm>

#include "replication/membership.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/persistence.h"
#include "server/regions/state/quorum_members.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

// Part of the disk stays free for what is never refused: arriving records, expiry, the move of the
// mark, and the removal that ends a wait.
uint64_t bytes_kept_free(uint64_t room_bytes, uint64_t log_bytes) {
  constexpr uint64_t kPart = 8, kMostBytes = uint64_t{1} << 30;
  return std::min(room_bytes / kPart + log_bytes / kPart, kMostBytes);
}

constexpr int64_t kLongestWaitForRoomUs = 10'000'000;

}  // namespace

uint64_t backlog_bytes(TaskContext& task) {
  const storage::Lsn from = task.regions().backlog_from;
  if (!task.cluster.status.started || from == storage::Lsn::max()) return 0;
  return task.log.wal().bytes_since(from.previous());
}

BacklogRoom::BacklogRoom(TaskContext& task, Persistence& persistence, const Ledger& ledger,
                         const DiskReserve& reserve)
    : task_(task),
      persistence_(persistence),
      ledger_(ledger),
      reserve_(reserve),
      floor_(ledger.mark().floor.lsn),
      floor_moved_us_(task.clock.patience_us()),
      sampled_us_(floor_moved_us_),
      sampled_bytes_(task.log.wal().appended_bytes()) {
  plan_waiting();
}

void BacklogRoom::tick() {
  constexpr int64_t kSampleUs = 1'000'000, kMarkPaceUs = 3'000'000;
  // An estimate that is too long does more harm than one that is too short.
  constexpr double kWeightOfRise = 0.8, kWeightOfFall = 0.2;
  const Options& options = task_.options;
  const int64_t now_us = task_.clock.patience_us();
  if (std::exchange(floor_, ledger_.mark().floor.lsn) != floor_) floor_moved_us_ = now_us;
  stalled_ = now_us - floor_moved_us_ > kMarkPaceUs + 1000 * options.region_timeout_ms;
  plan_waiting();

  const uint64_t used = backlog_bytes(task_);
  room_bytes_ = persistence_.room().log_room_bytes();
  room_bytes_ -= std::min(room_bytes_, bytes_kept_free(room_bytes_, used));
  // A fast writer can fill the disk before the backlog counts as stalled.
  const bool frees_room = persistence_.room().writes_wait() || persistence_.snapshot_in_progress();
  fills_disk_ = any_silent() && (reserve_.in_use() || (room_bytes_ == 0 && !frees_room));
  if (const uint64_t limit = options.region_backlog_limit; limit != 0) {
    room_bytes_ = std::min(room_bytes_, limit - std::min(limit, used));
  }

  if (now_us - sampled_us_ < kSampleUs) return;
  const uint64_t appended = task_.log.wal().appended_bytes();
  const double rate = static_cast<double>(appended - std::exchange(sampled_bytes_, appended)) *
                      1e6 / static_cast<double>(now_us - std::exchange(sampled_us_, now_us));
  bytes_per_second_ +=
      (rate > bytes_per_second_ ? kWeightOfRise : kWeightOfFall) * (rate - bytes_per_second_);
}

void BacklogRoom::plan_waiting() {
  const storage::Wal& wal = task_.log.wal();
  low_bytes_ = bytes_kept_free(persistence_.room().log_room_bytes(),
                               wal.bytes_since(wal.oldest_lsn().previous()));
  const bool has_shrunk = std::exchange(oldest_, wal.oldest_lsn()) != oldest_;
  if (has_shrunk || !disk_is_low() || persistence_.snapshot_in_progress()) {
    waits_until_us_ = task_.clock.patience_us() + kLongestWaitForRoomUs;
  }
}

bool BacklogRoom::disk_is_low() const {
  return persistence_.room().log_room_bytes() < low_bytes_ || reserve_.in_use();
}

bool BacklogRoom::writes_wait() const {
  return disk_is_low() && !stalled_ && !task_.log.disk().full() &&
         task_.clock.patience_us() < waits_until_us_;
}

// Regions without writes send a record each second.
bool BacklogRoom::any_silent() const {
  constexpr int64_t kSilentUs = 2'000'000;
  return std::ranges::any_of(ledger_.table().regions, [this](const storage::Region& each) {
    return each.id != ledger_.self() && !each.gone && ledger_.silent_us(each.id) > kSilentUs;
  });
}

int64_t BacklogRoom::room_seconds() const {
  if (!stalled_for_others() || bytes_per_second_ < 1) return -1;
  constexpr double kLongestSeconds = 1e12;
  return static_cast<int64_t>(
      std::min(static_cast<double>(room_bytes_) / bytes_per_second_, kLongestSeconds));
}

// Only one side of a cut may go on: the home of everything, or else the majority.
std::vector<storage::RegionId> BacklogRoom::removable() const {
  const storage::RegionTable& table = ledger_.table();
  const auto homes_of = [&table](storage::RegionId id) {
    return std::count(table.homes.begin(), table.homes.begin() + storage::kLowDatabases, id);
  };
  std::vector<storage::RegionId> silent;
  const size_t members = quorum_members(table, ledger_.progress());
  size_t present = 0;
  for (const storage::Region& region : table.regions) {
    if (region.removed) continue;
    if (region.id == table.self || ledger_.is_present(region.id)) {
      if (counts_for_quorums(table, ledger_.progress(), region.id)) ++present;
    } else if (homes_of(region.id) == 0) {
      silent.push_back(region.id);
    } else {
      return {};  // the backlog would stay for this one
    }
  }
  // So many absent regions may have acknowledged writes among themselves.
  const auto quorum = replication::WriteQuorum::parse(task_.options.region_write_quorum);
  const size_t write = quorum.has_value() ? quorum->needed(members) : 1;
  if (write > 1 && members - present >= write) return {};
  const bool decides = homes_of(table.self) == storage::kLowDatabases || present > members / 2;
  return decides ? silent : std::vector<storage::RegionId>();
}

}  // namespace kvorum::server
