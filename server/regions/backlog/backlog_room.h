// Tracks the size of the *backlog*, the log kept for other regions, how much it may still grow, and
// how long that will take. Belongs to the loop.
#pragma once

#include <cstdint>
#include <vector>

#include "server/regions/backlog/disk_reserve.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class Persistence;

class BacklogRoom {
 public:
  BacklogRoom(TaskContext& task, Persistence& persistence, const Ledger& ledger,
              const DiskReserve& reserve);

  void tick();

  // The backlog has not been shortened for longer than region-timeout-ms plus 3 s.
  [[nodiscard]] bool stalled() const { return stalled_; }
  [[nodiscard]] bool stalled_for_others() const { return stalled_ && ledger_.table().count() > 1; }
  // True if writes must be refused: the backlog is stalled at its limit, or about to fill the disk.
  [[nodiscard]] bool full() const {
    return fills_disk_ || (stalled_for_others() && room_bytes_ == 0);
  }
  // True if clients' writes must wait: the disk is nearly full, and the remaining space is needed
  // to free old log, which takes a move of the RegionMark and a snapshot.
  [[nodiscard]] bool writes_wait() const;
  [[nodiscard]] uint64_t room_bytes() const { return room_bytes_; }
  // The time until the backlog is full at the recent write rate; -1 if it is not growing.
  [[nodiscard]] int64_t room_seconds() const;
  // The regions that region-auto-remove may remove when the backlog is full.
  [[nodiscard]] std::vector<storage::RegionId> removable() const;

 private:
  void plan_waiting();
  [[nodiscard]] bool disk_is_low() const;
  [[nodiscard]] bool any_silent() const;

  TaskContext& task_;
  Persistence& persistence_;
  const Ledger& ledger_;
  const DiskReserve& reserve_;
  storage::Lsn floor_;
  int64_t floor_moved_us_, sampled_us_;  // TurnClock::patience_us()
  uint64_t sampled_bytes_;
  double bytes_per_second_ = 0;
  uint64_t room_bytes_ = UINT64_MAX;
  bool stalled_ = false, fills_disk_ = false;
  uint64_t low_bytes_ = 0;      // with less room on the disk, writes wait
  storage::Lsn oldest_{0};      // the log's first record at the last tick
  int64_t waits_until_us_ = 0;  // when writes stop waiting, in TurnClock::patience_us()
};

// The backlog's size. Works at followers too.
[[nodiscard]] uint64_t backlog_bytes(TaskContext& task);

}  // namespace kvorum::server
