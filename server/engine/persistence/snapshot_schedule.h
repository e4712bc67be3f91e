// Decides when a node needs its next snapshot, and how long it waits after one has failed. Belongs
// to the loop.
#pragma once

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/retention.h"
#include "server/engine/persistence/room_keeper.h"

namespace kvorum::server {

class SnapshotSchedule {
 public:
  // kInTurn: it can wait while another member takes one.
  enum class Due : uint8_t { kNo, kInTurn, kNow };

  SnapshotSchedule(const TaskContext& task, const Retention& retention, const RoomKeeper& room)
      : task_(task), retention_(retention), room_(room) {}

  void tick();
  void snapshot_begins() { largest_data_bytes_ = 0; }
  void snapshot_ended(const absl::Status& status);
  // Call it at the start, and after each new snapshot.
  void draw_limit();

  // `changes` counts the records since the newest snapshot. `frees_room` matters on a full disk.
  Due due(uint64_t changes, bool frees_room) const;
  bool last_ok() const { return last_ok_; }
  bool rests_after_failure() const;
  // While a region is absent, a snapshot only shortens the next start, and the one before the
  // backlog stays beside it. That is not worth most of the room that is left.
  bool backlog_needs_the_room() const;

 private:
  bool has_shrunk_to_maxmemory() const;

  const TaskContext& task_;
  const Retention& retention_;
  const RoomKeeper& room_;
  uint64_t limit_percent_ = 100;   // of the length at which the log asks for the next snapshot
  size_t largest_data_bytes_ = 0;  // since the last snapshot began
  bool last_ok_ = true;
  int64_t failed_us_ = 0;  // monotonic
  int64_t retry_us_ = 0;   // how long to wait after that
};

}  // namespace kvorum::server
