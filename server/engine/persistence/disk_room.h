// Divides a disk between the log, the next snapshot and history, so that the server can go on
// writing on a disk of any size: a snapshot is taken while there is room for one, and history is
// removed before a write is refused. A pure function.
#pragma once

#include <cstdint>

namespace kvorum::server {

// Bytes.
struct DiskUse {
  uint64_t free = 0;           // on the file system; others may take it first
  uint64_t log_held = 0;       // blocks that the log has reserved and not written to yet
  uint64_t spare_held = 0;     // of these, in spare segments, which a snapshot may use
  uint64_t log_since = 0;      // log after the newest snapshot: the next one makes it superfluous
  uint64_t history = 0;        // older log and snapshots, which a restart does not need
  uint64_t backlog = 0;        // log that a region has to keep; it is in neither of these two
  uint64_t next_snapshot = 0;  // its expected size
  uint64_t snapshot_held = 0;  // blocks that are reserved for it
};

struct DiskPlan {
  // How much the log can still grow, with the room for the next snapshot set aside.
  uint64_t log_left = 0;
  // A snapshot is due when the log after the last one is as long as this. As much again is left for
  // what is written while it is taken.
  uint64_t snapshot_at = 0;
  // With less than this left for the log, writes wait for a snapshot that is being taken.
  uint64_t low = 0;
  // How much history should be removed, and other old files if that is not enough.
  uint64_t excess = 0;
  // How long a segment should be. It is only removed as a whole, so one record that is still needed
  // keeps this much on the disk.
  uint64_t segment_bytes = 0;
  // How much should be reserved for the next snapshot; 0: leave it as it is.
  uint64_t hold = 0;
  bool snapshot_fits = false;
  uint64_t spare_to_give = 0;   // bytes of spare segments that it needs, with a margin
  bool snapshot_helps = false;  // it fits, and frees enough of the log
};

[[nodiscard]] DiskPlan plan_disk(const DiskUse& use);

}  // namespace kvorum::server
