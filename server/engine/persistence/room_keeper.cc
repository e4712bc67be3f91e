#include "server/engine/persistence/room_keeper.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/text.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/cluster_storage.h"
#include "storage/log/directory_files.h"
#include "storage/log/segment.h"
#include "storage/log/wal.h"

namespace kvorum::server {
namespace {

constexpr int64_t kLookIntervalUs = 100'000;
// How often to look for copies to remove. New ones only come with a start or with another leader.
constexpr int64_t kCopiesIntervalUs = 10'000'000;
// After this time it is tried whether there really is a quota: perhaps others had filled the disk,
// and have made room since.
constexpr int64_t kForbiddenUs = 60'000'000;
constexpr int64_t kWaitLogIntervalUs = 10'000'000;
// The free space if the file system does not tell it: more than any disk has.
constexpr uint64_t kPlenty = uint64_t{1} << 60;
constexpr uint64_t kMinSegmentSectors = 8;
constexpr uint64_t kGrowBytes = 1 << 20;
constexpr uint64_t kGrowthsPerSegment = 16;

}  // namespace

uint64_t growth_of_segments(uint64_t segment_bytes) {
  return std::min(kGrowBytes, segment_bytes / kGrowthsPerSegment);
}

bool RoomKeeper::tick() {
  // SnapshotFetch ends the need of a witness.
  if (needs_snapshot_ && task_.options.role().takes_snapshots && retention_.snapshot_is_futile())
    needs_snapshot_ = false;
  if (!looking_ && (task_.clock.monotonic_us() >= next_look_us_ || outdated_ || !has_room(0))) {
    looking_ = true;
    next_look_us_ = task_.clock.monotonic_us() + kLookIntervalUs;
    auto free = std::make_shared<absl::StatusOr<uint64_t>>();
    auto deleted = std::make_shared<bool>();
    task_.host.run(
        Lane::kBackground,
        [&files = task_.host.file_system(), directory = task_.log.disk().directory(), free,
         deleted] {
          *free = files.free_bytes(directory);
          *deleted =
              absl::IsNotFound(files
                                   .open(storage::join_path(directory, storage::kIdentityName),
                                         storage::OpenMode::kRead)
                                   .status());
        },
        [this, free, deleted, was_outdated = outdated_] {
          looking_ = false;
          files_are_deleted_ = *deleted;
          // If a snapshot has failed meanwhile, its file would count as room that is missing.
          if (was_outdated || !outdated_) looked(*free);
        });
  }
  if (files_are_deleted_) report_deleted_files();
  return std::exchange(changed_, false);
}

bool RoomKeeper::must_wait(uint64_t bytes) {
  // A follower that catches up could fill a small disk before its room is first measured, and would
  // then have none for a snapshot.
  constexpr uint64_t kUnplannedBytes = 64 << 10;
  const bool unplanned = plan_.snapshot_at == UINT64_MAX && !task_.log.leading();
  if (unplanned && log_bytes() + bytes > kUnplannedBytes) return true;
  if (has_room(bytes) || retention_.snapshot_is_futile()) return false;
  if (!task_.options.role().takes_snapshots) return must_wait_at_witness(bytes);
  // If the last plan has room, wait only until the disk is looked at again.
  if (plan_has_room(bytes)) return true;
  if (!freeing_room() && !(plan_.snapshot_helps && next_snapshot_.may_begin())) return false;
  needs_snapshot_ = true;
  tell_of_waiting();
  return true;
}

// The leader's snapshot may have to wait for this record's commit, so a witness goes on for as long
// as it can. But if its disk ran full, its log could keep everybody from being elected.
bool RoomKeeper::must_wait_at_witness(uint64_t bytes) {
  needs_snapshot_ |= !plan_has_room(bytes);
  const bool waits = !leaves_room_for_elections(bytes);
  if (waits && needs_snapshot_) tell_of_waiting();
  return waits;
}

bool RoomKeeper::freeing_room() const {
  const bool writing = taker_.in_progress() && !taker_.waits_for_log();
  return writing || next_snapshot_.begins_soon() || retention_.retiring() || upload_takes_room();
}

bool RoomKeeper::snapshot_may_free_room() const {
  if (freeing_room()) return true;
  // A witness may wait long for a snapshot, and has to be able to vote meanwhile.
  if (retention_.snapshot_is_futile() || !task_.options.role().takes_snapshots) return false;
  return !plan_has_room(0) && plan_.snapshot_fits &&
         task_.log.applied().lsn > retention_.newest_lsn() && next_snapshot_.may_begin();
}

bool RoomKeeper::crowds_disk(storage::Lsn after) const {
  return task_.log.wal().bytes_since(after) > plan_.snapshot_at / 4;
}

void RoomKeeper::tell_of_waiting() {
  if (task_.clock.monotonic_us() < next_wait_log_us_) return;
  next_wait_log_us_ = task_.clock.monotonic_us() + kWaitLogIntervalUs;
  task_.host.log(LogLevel::kWarning,
                 "little room is left on the disk: writes wait until a snapshot has been taken and "
                 "old log removed");
}

// Writes to a deleted file succeed, and are lost with the process. The node keeps running, as its
// memory may be the only copy.
void RoomKeeper::report_deleted_files() {
  if (task_.clock.monotonic_us() < next_deleted_log_us_) return;
  next_deleted_log_us_ = task_.clock.monotonic_us() + kWaitLogIntervalUs;
  task_.host.log(LogLevel::kError,
                 base::concat("ALARM: the files of ", task_.log.disk().directory(),
                              " were deleted or moved: stop the writers, send BACKUP, and restart "
                              "on that backup. If this is a cluster member and the others still "
                              "have their files, restart it with an empty directory instead"));
}

uint64_t RoomKeeper::log_bytes() const { return task_.log.wal().appended_bytes(); }

uint64_t RoomKeeper::log_left() const {
  return plan_.log_left - std::min(plan_.log_left, log_bytes() - appended_bytes_);
}

bool RoomKeeper::leaves_room_for_elections(uint64_t bytes) const {
  const uint64_t least = kMinSegmentSectors * task_.log.wal().sector_bytes();
  // What is written after a look may also make the next snapshot longer than the plan has it.
  const uint64_t growth =
      std::min(log_bytes() - appended_bytes_ + bytes,
               task_.cluster->storage().announced_data_bytes().value_or(UINT64_MAX));
  return log_left() >= bytes + growth + std::max(plan_.low / 2, least);
}

uint64_t RoomKeeper::snapshot_bytes() const {
  const uint64_t keyspace_bytes =
      !task_.options.role().takes_snapshots
          ? task_.cluster->storage().announced_data_bytes().value_or(UINT64_MAX)
          : task_.keyspace().snapshot_limit_bytes();
  const storage::Lsn lsn = retention_.newest_lsn();
  // Longer than the last one by as much as the keyspace has grown since; where that is not known,
  // by no more than was written since.
  const bool known = retention_.newest() != nullptr && newest_cut_.lsn == lsn;
  const uint64_t grown = known ? keyspace_bytes - std::min(keyspace_bytes, newest_cut_.bytes)
                               : task_.log.wal().bytes_since(lsn);
  return std::min(keyspace_bytes, retention_.newest_bytes() + grown);
}

void RoomKeeper::snapshot_begins(storage::Lsn cut) {
  next_cut_ = {cut, task_.keyspace().snapshot_limit_bytes()};
}

uint64_t RoomKeeper::room_for_others() const {
  return log_left() - std::min(log_left(), plan_.snapshot_at / 2);
}

void RoomKeeper::expect_snapshot(DiskUse& use) const {
  use.next_snapshot = snapshot_bytes();
  use.snapshot_held = retention_.spare().bytes;
  if (!taker_.in_progress()) return;
  const double done = static_cast<double>(taker_.keys_done()) /
                      static_cast<double>(std::max<uint64_t>(taker_.keys_total(), 1));
  const auto serialised = static_cast<uint64_t>(static_cast<double>(use.next_snapshot) * done);
  const uint64_t written = serialised - std::min<uint64_t>(serialised, taker_.unwritten_bytes());
  use.snapshot_held = std::max(taker_.spare_bytes(), written);
}

uint64_t RoomKeeper::usable_bytes(const storage::WalStats& stats) {
  const int64_t now_us = task_.clock.monotonic_us();
  if (stats.found_full != std::exchange(found_full_, stats.found_full)) {
    forbidden_bytes_ = stats.free_when_full;
    found_full_us_ = now_us;
  } else if (now_us - found_full_us_ >= kForbiddenUs) {
    forbidden_bytes_ = 0;
  }
  return free_bytes_ - std::min(free_bytes_, forbidden_bytes_);
}

// A new file needs fresh pages, and with `fsync always` is first filled with zeros. So a disk with
// much room keeps as many retired segments as the log will fill again before the next snapshot.
void RoomKeeper::limit_spares(const storage::WalStats& stats, uint64_t segment_bytes) {
  constexpr uint64_t kPartOfRoom = 16, kMostExtraSpares = 64;
  storage::Wal& wal = task_.log.wal();
  const uint64_t bytes =
      std::min(task_.options.snapshot_wal_size, (plan_.log_left + stats.spare_bytes) / kPartOfRoom);
  // A disk that has made the segments shorter has no room to spare.
  const bool has_room = segment_bytes == task_.options.segment_size;
  wal.set_extra_spares(has_room ? std::min(bytes / segment_bytes, kMostExtraSpares) : 0);
  // One for each look. A job that is running may change their number.
  if (stats.spares > wal.max_spares() && !retention_.retiring()) retention_.release_spares(1);
}

void RoomKeeper::looked(const absl::StatusOr<uint64_t>& free) {
  changed_ = true;
  outdated_ = outdated_ && retention_.retiring();
  storage::Wal& wal = task_.log.wal();
  const PublishedSnapshot* last = retention_.newest();
  const storage::WalStats stats = wal.stats();
  DiskUse use;
  free_bytes_ = free.ok() ? std::min(*free, kPlenty) : kPlenty;
  use.free = usable_bytes(stats);
  use.log_held = stats.held_bytes;
  use.spare_held = stats.spare_bytes;
  use.log_since = retention_.bytes_to_free();
  use.backlog = retention_.backlog_bytes();
  use.history = retention_.history_bytes();
  if (last != nullptr && last->lsn == next_cut_.lsn) newest_cut_ = next_cut_;
  expect_snapshot(use);
  plan_ = plan_disk(use);
  // Records that are queued have been accepted, and will take their room.
  plan_.log_left -= std::min(plan_.log_left, stats.pending_bytes);
  appended_bytes_ = wal.appended_bytes();

  const uint64_t wanted = task_.options.segment_size;
  const uint64_t least = kMinSegmentSectors * wal.sector_bytes();
  const uint64_t segment_bytes = std::min(wanted, std::max(plan_.segment_bytes, least));
  wal.set_sizes(segment_bytes, growth_of_segments(segment_bytes));
  limit_spares(stats, segment_bytes);
  if (plan_.hold > 0 && !taker_.in_progress()) retention_.hold(plan_.hold);
  // Long before the disk is short of room, as nobody has asked for that log.
  if (use.history > plan_.snapshot_at / 2) retention_.give_up_oldest_moment();
  if (plan_.excess == 0 || retention_.retiring()) return;
  const bool looks_for_copies = task_.clock.monotonic_us() >= next_excess_us_;
  if (use.history == 0 && !looks_for_copies) return;
  if (looks_for_copies) next_excess_us_ = task_.clock.monotonic_us() + kCopiesIntervalUs;
  // A snapshot that has begun needs free room: it cannot change to another file.
  retention_.retire(plan_.excess, /*may_reuse=*/!taker_.in_progress());
}

}  // namespace kvorum::server
