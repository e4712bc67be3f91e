// A witness cannot write snapshots. This decides which one it asks the leader for instead, and
// reads the stored one and the log once a day, as nothing else does before an emergency.
// SnapshotTransfer does the asking and receiving. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/retention.h"

namespace kvorum::server {

class SnapshotFetch {
 public:
  static constexpr int64_t kCheckIntervalUs = int64_t{24} * 3600 * 1'000'000;

  SnapshotFetch(const TaskContext& task, Retention& retention)
      : task_(task), retention_(retention) {}

  // A snapshot is due. `short_of_room`: any newer one will do, which the leader may have already.
  void want(bool short_of_room);
  // The lowest cut to ask for; 0: no snapshot is wanted.
  storage::Lsn wanted() const;
  // A verified snapshot has become the newest.
  void arrived();
  // The files have failed their check, and no snapshot has replaced them yet.
  bool damaged() const { return repair_from_ != storage::Lsn{0}; }
  // Something could not be sent to a data node: the next tick checks the files.
  void suspect_damage() { suspects_ = true; }
  void tick();

 private:
  void check_files();

  const TaskContext& task_;
  Retention& retention_;
  storage::Lsn wanted_{0};
  int64_t verified_us_ = 0;  // monotonic; 0: the start has verified it
  uint64_t arrivals_ = 0;
  storage::Lsn repair_from_{0};  // a snapshot of this lsn replaces what is damaged
  bool suspects_ = false, checking_ = false;
};

}  // namespace kvorum::server
