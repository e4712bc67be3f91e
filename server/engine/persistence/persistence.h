// The node's data directory: opens and loads it, takes snapshots, and has the log before them
// removed. Belongs to the loop; blocking work runs on the host's background thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "server/engine/host/loading_progress.h"
#include "server/engine/host/spare_time.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/backup.h"
#include "server/engine/persistence/retention.h"
#include "server/engine/persistence/room_keeper.h"
#include "server/engine/persistence/snapshot_budget.h"
#include "server/engine/persistence/snapshot_fetch.h"
#include "server/engine/persistence/snapshot_schedule.h"
#include "server/engine/persistence/snapshot_taker.h"
#include "storage/log/identity.h"

namespace kvorum::server {

class ClusterStorage;
class Dump;
class Loader;
struct LoadedLog;

// What a script asks after BGSAVE: of the dump if there is one, or else of the snapshot.
struct SaveFigures {
  bool in_progress = false;
  bool last_ok = true;
  int64_t last_unix_s = 0;
};

struct PersistenceFigures {
  LoadingProgress loading;
  bool snapshot_in_progress = false;
  bool snapshot_last_ok = true;
  int64_t snapshot_last_save_s = 0;  // Unix time of the newest snapshot, or of start
  int64_t snapshot_last_seconds = -1;
  int64_t snapshot_current_seconds = -1;
  uint64_t snapshot_keys_done = 0, snapshot_keys_total = 0;
  uint64_t changes_since_snapshot = 0;  // records
  uint64_t snapshots_taken = 0;
  uint64_t snapshot_last_bytes = 0;
  bool wal_last_write_ok = true;  // false: the disk is full, writes are refused
  std::string wal_last_error;
  uint64_t wal_current_bytes = 0;  // all segments
  uint64_t wal_base_bytes = 0;     // at the newest snapshot
  uint64_t wal_pending_bytes = 0;  // queued, not written
  uint64_t disk_free_bytes = 0;
  uint64_t wal_room_bytes = 0;  // how much the log can grow before the disk is full
  bool wal_waits = false;       // writes wait for a snapshot that makes room
  uint64_t wal_segments = 0, wal_fsyncs = 0, wal_batches = 0, wal_last_fsync_us = 0;
  uint64_t wal_sector_bytes = 0;
  std::string fsync_policy;
  BackupFigures backup;
  SaveFigures save;
};

class Persistence {
 public:
  // What it needs of the node.
  struct Events {
    std::function<void()> refresh_clock;  // loading has taken a while
    std::function<bool()> stopping;       // no snapshot begins by itself then
  };

  Persistence(const TaskContext& task, Events events);
  ~Persistence();

  // Locks and opens the data directory, begins to load it.
  absl::Status open();
  RoomKeeper& room() { return room_; }
  Retention& retention() { return retention_; }
  SnapshotFetch& fetch() { return fetch_; }
  Dump& dump() { return *dump_; }

  // --- For the cluster.
  // The newest finished snapshot; nullptr: there is none, or it does not have the cluster's
  // members.
  const PublishedSnapshot* newest_snapshot() const {
    const PublishedSnapshot* newest = retention_.newest();
    return newest != nullptr && newest->names_members ? newest : nullptr;
  }
  // The same for the newest one before a region's backlog, if the log after it is still there.
  const PublishedSnapshot* snapshot_before_backlog() const {
    const PublishedSnapshot* snapshot = retention_.before_backlog();
    return snapshot != nullptr && snapshot->names_members ? snapshot : nullptr;
  }
  // A snapshot was received from the leader.
  void snapshot_installed(PublishedSnapshot snapshot);
  // Makes a snapshot or backup in progress let go of its keys, and begin again as soon as it can.
  // False: it is already being published.
  bool restart_snapshot_later();
  // True while a snapshot or backup, even a cancelled one, may refer to values of the keyspace.
  bool writes_snapshot() const { return taker_.in_progress() || backup_.writing(); }
  // True while a snapshot, backup or dump is being written.
  bool writes_large_file() const;
  // This keyspace was replaced: fails a snapshot in progress, and frees it.
  void release_keyspace(std::unique_ptr<storage::Keyspace> keyspace);

  // Once per tick: begins a snapshot if one is due, or goes on with the one in progress if there is
  // time. True: there is more to do.
  bool step(SpareTime& time);
  // Begins a snapshot of the keyspace as it is now, which is written in the background.
  // kUnavailable while one is in progress or loading, kFailedPrecondition at a witness.
  absl::Status start_snapshot();
  // The same, unless one is in progress or has just failed. The caller may ask at each tick.
  void want_snapshot() {
    if (may_try_snapshot() && !events_.stopping()) start_snapshot().IgnoreError();
  }
  bool snapshot_in_progress() const;
  // True if a snapshot is written, and waits for the commit or the sync of its cut.
  bool snapshot_waits_for_log() const { return taker_.waits_for_log(); }
  // Gives up the snapshot or dump in progress, which does not count as a failure. If the node needs
  // one, it begins another. False: there is none, or it is as good as finished.
  bool cancel_save();
  // False if it has failed or was given up.
  bool last_snapshot_written() const { return schedule_.last_ok() && !cancelled_; }
  // Begins a snapshot and, with write-dump, a dump after it. kUnavailable while one is in progress
  // or loading.
  absl::Status start_save();
  // True until what start_save() has begun is over.
  bool save_in_progress() const;
  // For backups and dumps. True: the keyspace has every write that was acknowledged before that
  // monotonic time. False: ask again. An error: it is wrong, or still old after write-timeout-ms.
  absl::StatusOr<bool> has_writes_until(int64_t time_us);
  // True if a record of `bytes` has to wait for a snapshot to free memory or disk space.
  bool must_wait_for_room(uint64_t bytes) {
    return writes_wait_for_memory() || room_.must_wait(bytes);
  }
  // True while writes wait because a snapshot keeps too much in memory.
  bool writes_wait_for_memory() {
    return writes_snapshot() && (budget_.writes_wait() || budget_.is_spent(busy_taker()));
  }
  // Writes `directory`, which must not exist or be empty, in the background, so that a server can
  // be started on it (backup.h). `done` is called on the loop. kUnavailable while one is in
  // progress or loading, kFailedPrecondition if this keyspace is known to be wrong.
  absl::Status start_backup(const std::string& directory, Backup::Done done);
  // Notes in the directory that it may have data of this version from now on
  // (storage/log/identity.h). Calls `done` on the loop when that is durable, or has failed.
  // REQUIRES: loaded, and no earlier call is under way.
  void note_version(uint32_t version, std::function<void(const absl::Status&)> done);
  // An option was changed, or RegionStatus::active.
  void options_changed();
  // The one in force: a region always syncs.
  storage::FsyncPolicy fsync_policy() const {
    return syncs_for_region_ ? storage::FsyncPolicy::kAlways : task_.options.fsync;
  }

  PersistenceFigures figures() const;
  // 40 hex digits that name the data; empty until loading begins.
  const std::string& replication_id() const { return replication_id_; }
  const storage::Incarnation& incarnation() const { return directory_.identity.incarnation; }

 private:
  SnapshotTaker& busy_taker() { return backup_.writing() ? backup_.taker() : taker_; }
  void load();
  void loaded(const absl::Status& status, LoadedLog result);
  absl::Status start_log(LoadedLog result);
  ClusterStorage& cluster() const;
  using Due = SnapshotSchedule::Due;
  Due snapshot_due() const;
  bool begin_what_is_due();
  absl::Status may_copy_keyspace() const;
  void update_fsync();
  // Describes a snapshot of the keyspace as it is now; nullopt: it has to wait. `another_node`: it
  // is for a backup.
  std::optional<storage::SnapshotInfo> cut(bool another_node) const;
  bool step_backup(SpareTime& time);
  bool may_try_snapshot() const;
  void snapshot_taken(const SnapshotTaker::Outcome& outcome);
  uint64_t changes_since_snapshot() const;

  const TaskContext& task_;
  const Events events_;
  storage::DataDirectory directory_;
  uint64_t sector_bytes_ = 0;
  std::string replication_id_;
  std::unique_ptr<Loader> loader_;
  SnapshotTaker taker_;
  SnapshotBudget budget_;
  Backup backup_;
  Retention retention_;
  RoomKeeper room_;
  SnapshotSchedule schedule_;
  SnapshotFetch fetch_;
  const std::unique_ptr<Dump> dump_;
  bool snapshot_requested_ = false;  // a snapshot was asked for, and has not begun yet
  bool awaits_disk_ = false;         // that snapshot begins when its room is ready
  bool awaits_turn_ = false;         // a snapshot or dump is due, but another member has one
  bool syncs_for_region_ = false;
  bool cancelled_ = false;  // the newest snapshot that was asked for
  int64_t last_seconds_ = -1;
  uint64_t taken_ = 0;
  int64_t started_us_ = 0, last_check_us_ = 0;  // monotonic
};

}  // namespace kvorum::server
