// How much log is kept for other regions, how much more may be, and how long that lasts. Belongs to
// the loop.
#pragma once

#include <cstdint>
#include <vector>

#include "server/engine/node.h"
#include "server/regions/backlog/disk_reserve.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class BacklogRoom {
 public:
  BacklogRoom(Node& node, const Ledger& ledger, const DiskReserve& reserve);

  void tick();

  // The backlog has not been shortened for longer than region-timeout-ms plus 3 s.
  [[nodiscard]] bool stalled() const { return stalled_; }
  [[nodiscard]] bool stalled_for_others() const { return stalled_ && ledger_.table.count() > 1; }
  // It has no room left, and is stalled or about to fill the disk: writes are refused.
  [[nodiscard]] bool full() const {
    return fills_disk_ || (stalled_for_others() && room_bytes_ == 0);
  }
  // The disk is nearly full, and the mark and a snapshot are about to free some of the log. Both
  // need room, so clients' writes have to wait.
  [[nodiscard]] bool writes_wait() const;
  [[nodiscard]] uint64_t room_bytes() const { return room_bytes_; }
  // At the recent rate of writes; -1: the backlog does not grow.
  [[nodiscard]] int64_t room_seconds() const;
  // The regions that region-auto-remove allows to remove when it is full.
  [[nodiscard]] std::vector<storage::RegionId> removable() const;

 private:
  void plan_waiting();
  [[nodiscard]] bool disk_is_low() const;
  [[nodiscard]] bool any_silent() const;

  Node& node_;
  const Ledger& ledger_;
  const DiskReserve& reserve_;
  storage::Lsn floor_;
  int64_t floor_moved_us_, sampled_us_;  // TurnClock::patience_us()
  uint64_t sampled_bytes_;
  double bytes_per_second_ = 0;
  uint64_t room_bytes_ = UINT64_MAX;
  bool stalled_ = false, fills_disk_ = false;
  uint64_t low_bytes_ = 0;      // with less room on the disk, writes wait
  storage::Lsn oldest_{0};      // in the log
  int64_t waits_until_us_ = 0;  // TurnClock::patience_us(); then waiting has not helped
};

// Of any node.
[[nodiscard]] uint64_t backlog_bytes(Node& node);

}  // namespace kvorum::server
