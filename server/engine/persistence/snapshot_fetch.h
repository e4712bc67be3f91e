// A witness cannot write snapshots. This decides when it asks the leader for one instead. It
// also reads the stored snapshot and the log once a day, as nothing else does before an emergency.
// SnapshotTransfer asks and receives. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/retention.h"
#include "server/engine/persistence/room_keeper.h"
#include "server/engine/persistence/snapshot_schedule.h"

namespace kvorum::server {

class SnapshotFetch {
 public:
  static constexpr int64_t kCheckIntervalUs = int64_t{24} * 3600 * 1'000'000;

  SnapshotFetch(const TaskContext& task, Retention& retention, RoomKeeper& room,
                SnapshotSchedule& schedule)
      : task_(task), retention_(retention), room_(room), schedule_(schedule) {}

  // Asks for a snapshot, and checks the files, if that is due. `changes` counts the records since
  // the newest snapshot.
  void fetch_what_is_due(uint64_t changes);
  // The lowest cut to ask for; 0: no snapshot is wanted.
  storage::Lsn wanted() const;
  // A verified snapshot has become the newest.
  void arrived();
  void failed(const absl::Status& status) { schedule_.snapshot_ended(status); }
  // The files have failed their check, and no snapshot has replaced them yet.
  bool damaged() const { return repair_from_ != storage::Lsn{0}; }
  // Something could not be sent to a data node: the files are checked soon.
  void suspect_damage() { suspects_ = true; }

 private:
  // `urgent`: any newer snapshot will do, which the leader may have already.
  void want(bool urgent);
  void check_files_if_due();
  void check_files();

  const TaskContext& task_;
  Retention& retention_;
  RoomKeeper& room_;
  SnapshotSchedule& schedule_;
  storage::Lsn wanted_{0};
  int64_t verified_us_ = 0;  // monotonic; 0: the start has verified it
  uint64_t arrivals_ = 0;
  storage::Lsn repair_from_{0};  // a snapshot of this lsn replaces what is damaged
  bool suspects_ = false, checking_ = false;
};

}  // namespace kvorum::server
