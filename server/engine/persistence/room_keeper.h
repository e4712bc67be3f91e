// Measures the free disk space many times a second, and keeps the log and its history within it
// (disk_room.h says how). Decides when writes wait for a snapshot to free room. Belongs to the
// loop; the background thread measures.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/disk_room.h"
#include "server/engine/persistence/retention.h"
#include "server/engine/persistence/snapshot_taker.h"

namespace kvorum::storage {
struct WalStats;
}

namespace kvorum::server {

// By how much a file of the log may grow ahead of what is written. Each growth costs a transaction
// of the file system's journal, and each byte of it has to be written.
[[nodiscard]] uint64_t growth_of_segments(uint64_t segment_bytes);

class RoomKeeper {
 public:
  struct NextSnapshot {
    std::function<bool()> begins_soon;  // it was asked for, and waits only for the disk or a backup
    std::function<bool()> may_begin;    // none is under way, or has just failed
  };
  // What an upload keeps on this disk, and gives up as soon as writes_wait().
  struct UploadFiles {
    std::optional<storage::Lsn> snapshot = {};
    bool has_copy = false;
  };

  RoomKeeper(const TaskContext& task, Retention& retention, const SnapshotTaker& taker,
             NextSnapshot next)
      : task_(task), retention_(retention), taker_(taker), next_snapshot_(std::move(next)) {}

  // Once per tick. True: there is a new plan.
  bool tick();
  // Called when a snapshot of the keyspace as it is now begins.
  void snapshot_begins(storage::Lsn cut);
  // A snapshot has ended. The plan is outdated until a look finds its old files retired.
  void look_again() { outdated_ = true; }
  bool plan_is_outdated() const { return outdated_; }

  const DiskPlan& plan() const { return plan_; }
  // True if there is room for a record of `bytes` and for the next snapshot, with something left.
  // What was written since the plan was made counts as new data.
  bool has_room(uint64_t bytes) const {
    return plan_has_room(bytes + log_bytes() - appended_bytes_);
  }
  // The same, but what was written since the plan was made does not count.
  bool plan_has_room(uint64_t bytes) const { return plan_.log_left >= plan_.low + 2 * bytes; }
  uint64_t log_left() const;
  // How much the log can still grow; UINT64_MAX until the disk has been measured. The room for a
  // snapshot is set aside.
  uint64_t log_room_bytes() const {
    return plan_.snapshot_at == UINT64_MAX ? UINT64_MAX : log_left();
  }
  uint64_t free_bytes() const { return free_bytes_; }
  // The expected size of the next snapshot, at most.
  uint64_t snapshot_bytes() const;
  // How much of the disk something else may take without disturbing the log.
  uint64_t room_for_others() const;
  // True if the log after this record is so long that the disk may soon have no room for it.
  bool crowds_disk(storage::Lsn after) const;

  // True if the disk has little room left for a record of `bytes`, and a snapshot will free some:
  // writes have to wait for that. If none is being taken, one is due now.
  bool must_wait(uint64_t bytes);
  // True while writes wait for a new snapshot, or would have to.
  bool writes_wait() const {
    return needs_snapshot_ ||
           (!plan_has_room(0) && freeing_room() && !retention_.snapshot_is_futile());
  }
  // True from when the plan has no room for a record until a snapshot begins. At a witness: until
  // one arrives, or there is room again.
  bool needs_snapshot() const { return needs_snapshot_; }
  void end_need_for_snapshot() { needs_snapshot_ = false; }
  // On a full disk: true if a snapshot may free some room. Then it gets what little room there is,
  // before the log.
  bool snapshot_may_free_room() const;

  void note_upload(UploadFiles files) { upload_ = files; }
  // An open file keeps its room after it is removed.
  bool upload_takes_room() const {
    return upload_.has_copy || (upload_.snapshot && *upload_.snapshot < retention_.newest_lsn());
  }

 private:
  struct Cut {
    storage::Lsn lsn{0};
    uint64_t bytes = 0;  // that the keyspace took in memory
  };

  // True while a snapshot is being written, or old log and snapshots are being removed. A snapshot
  // that waits for the log does not count: if writes waited for it, the log would not go on.
  bool freeing_room() const;
  bool must_wait_at_witness(uint64_t bytes);
  // True if terms, votes and no-ops still fit after a record of `bytes`.
  bool leaves_room_for_elections(uint64_t bytes) const;
  void tell_of_waiting();
  void report_deleted_files();
  uint64_t log_bytes() const;
  uint64_t usable_bytes(const storage::WalStats& stats);
  void expect_snapshot(DiskUse& use) const;
  void limit_spares(const storage::WalStats& stats, uint64_t segment_bytes);
  void looked(const absl::StatusOr<uint64_t>& free);

  const TaskContext& task_;
  Retention& retention_;
  const SnapshotTaker& taker_;
  const NextSnapshot next_snapshot_;
  UploadFiles upload_;
  DiskPlan plan_{.log_left = UINT64_MAX, .snapshot_at = UINT64_MAX, .snapshot_fits = true};
  uint64_t free_bytes_ = 0;  // on the file system
  // The part of free_bytes_ that a quota forbids: so much was free when the log found no room.
  uint64_t forbidden_bytes_ = 0;
  uint64_t found_full_ = 0;
  int64_t found_full_us_ = 0;
  uint64_t appended_bytes_ = 0;  // to the log, when the plan was made
  // Of the snapshot that was begun last, and of the newest finished one if this process took it.
  Cut next_cut_, newest_cut_;
  bool looking_ = false, changed_ = false, outdated_ = false, files_are_deleted_ = false;
  bool needs_snapshot_ = false;
  int64_t next_look_us_ = 0, next_excess_us_ = 0;  // monotonic
  int64_t next_wait_log_us_ = 0, next_deleted_log_us_ = 0;
};

}  // namespace kvorum::server
