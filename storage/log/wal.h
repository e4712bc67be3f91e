// The write-ahead log as the node drives it: queue records, take one write job at a time, run it
// outside the loop (write + sync, blocking), hand it back. Group commit falls out: everything
// queued while one job runs goes out with the next. docs/internals/wal-format.md has the bytes.
// All methods belong to the node's loop except run() of a WriteJob, SyncJob or RetireJob, which
// any thread may call while the loop goes on.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"
#include "storage/log/batch_records.h"
#include "storage/log/frame.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"

namespace kvorum::storage {

class RetireJob;
class SegmentFiles;
class WalWriter;
class WriteJob;
struct LogOpening;
struct LogPlan;
struct LogState;
struct RecoveredLog;
struct SyncJob;

struct WalOptions {
  std::string directory;
  uint64_t segment_bytes = 64 << 20;
  uint64_t grow_bytes = 0;  // how far a segment's file may grow ahead of what is written
  uint64_t sector_bytes = kFrameUnitBytes;  // the disk's (SectorSize); a sync ends with a sector
  FsyncPolicy fsync = FsyncPolicy::kAlways;
  bool marks_end = false;                // keeps an end mark (end_mark.h)
  bool begins_early = false;             // see WalWriter::begin_segment_early
  bool may_defer_recovery_sync = false;  // start even if a full disk cannot sync the log
  uint64_t keep_bytes = 0;               // retention beyond what the newest snapshot needs
  size_t max_spares = 2;                 // retired segments kept to be overwritten
  size_t held_spares = 0;  // of these, how many are overwritten only when the disk is full
  std::array<uint8_t, 16> kernel_boot{};  // the kernel's boot id, zeros where unknown
  uint64_t (*monotonic_us)() = nullptr;   // to time the syncs for INFO; null: they are not
  // Called on the writing thread before the first write; may be null. If it, or the write after it,
  // finds the disk full, it is called again with the next try.
  std::function<absl::Status()> prepare;
  std::function<void(std::string_view)> log;  // what an operator should know; any thread
};

struct WriteResult {
  Position written;  // highest record in the file
  Position durable;  // highest record that is synced, or under everysec/never counted as such
  // OK; kResourceExhausted: the disk is full, everything after `written` was cut off and synced,
  // the caller must undo it, and may append again from written.lsn + 1. Any other error: end the
  // process.
  absl::Status status;
};

struct WalStats {
  uint64_t current_bytes = 0;  // of the log on disk, spares not counted
  uint64_t base_bytes = 0;     // current_bytes after start and after each retirement
  uint64_t segments = 0;
  uint64_t spares = 0;
  uint64_t pending_bytes = 0;  // queued, and in the job that is out
  uint64_t spare_bytes = 0;
  uint64_t held_bytes = 0;  // on disk for later writes: spares, the unused end of the last file
  uint64_t batches = 0;     // frames of records written
  uint64_t syncs = 0;       // fdatasync calls
  uint64_t found_full = 0;  // writes that found the disk full, even if a spare then helped
  // Free bytes on the disk at the last of them. If there are many, a quota or a limit has stopped
  // this process, not the disk.
  uint64_t free_when_full = 0;
  uint64_t last_sync_us = 0;
};

class Wal {
 public:
  // Continues the log after a recovery, blocking: makes the recovered end durable, copies a torn
  // tail to a file of its own, and begins a new segment, so that no byte of the old end is written
  // again. `files` outlives the log. On a full disk begun() is false until a job finds room for the
  // new segment.
  [[nodiscard]] static absl::StatusOr<std::unique_ptr<Wal>> start(FileSystem& files,
                                                                  WalOptions options,
                                                                  const Identity& identity,
                                                                  const RecoveredLog& recovered);
  bool begun() const { return opening_ == nullptr; }
  ~Wal();
  Wal(const Wal&) = delete;
  Wal& operator=(const Wal&) = delete;

  // REQUIRES: header.lsn == last().lsn + 1. `record` is the encoding of record.h; it is copied. The
  // job that writes a membership is synced under every policy and ends the segment; the record
  // counts as synced when the next job, which is due at once, has begun another one.
  void append(const RecordHeader& header, std::string_view record);
  // The same, without a copy: for a long one.
  void append(const RecordHeader& header, std::shared_ptr<const std::string> record);
  // Frees the buffers that are kept for later appends.
  void release_buffers() { free_buffers_.clear(); }
  // Drops everything after `kept`, whose hlc is `kept_hlc`: last() is `kept` at once, and appends
  // go on after it. What was written is void once the next job has begun a segment that says so
  // (and synced it, before anything else of that job); until then take_job() has a job to give,
  // also when nothing is queued, and neither a WriteResult nor written(), synced() and durable()
  // exceed `kept`. REQUIRES: `kept` is in the log, kept.lsn is not below the commit.
  void truncate(Position kept, Hlc kept_hlc);
  // A truncation or restart is not on disk yet.
  [[nodiscard]] bool truncation_pending() const { return cut_.has_value() || job_has_cut_; }
  // A snapshot with this cut is durable, and the log does not contain the cut: everything in it is
  // void, the next record is cut.lsn + 1. last(), written() and durable() are `cut` at once, the
  // commit is at least cut.lsn. The next job begins the log anew; the old segments go with the
  // next retirement. REQUIRES: cut.lsn is not below the commit.
  void restart_at(Position cut, Hlc cut_hlc);
  // The doubt that recovery found is resolved (a known claim also ends when the log reaches it).
  // The next job begins a new segment, so that a restart does not find it again. `membership`: the
  // lsn of the one in force, as for set_membership, but never ignored.
  void end_doubt(Lsn membership);

  // Goes out with the next job and is always synced before that job is done.
  void save_hard_state(const HardState& state);
  // The membership in force at last() is the record `lsn`. No need to call it for one that is
  // appended. The lsn is written with the next hard state and in the next segment's start, and so
  // survives damage to the record (RecoveredLog::membership). While there is doubt because of
  // damage, a later membership may have been lost: then a lower lsn is ignored, and an unknown one
  // stays unknown.
  void set_membership(Lsn lsn);
  void set_commit(Lsn commit);  // travels in the next frame
  // Has everything written so far synced soon, whatever the policy (a snapshot's cut, WAITAOF).
  void request_sync();

  // Null if a job is out, or nothing is queued and no sync is due. `now_ms` is any clock that never
  // goes back; under everysec it decides when to sync.
  std::unique_ptr<WriteJob> take_job(uint64_t now_ms);
  // The last job of a clean stop: syncs everything under every policy and leaves a marker that says
  // so. REQUIRES: no job is out, nothing is queued.
  std::unique_ptr<WriteJob> take_stop_job(uint64_t now_ms);
  // REQUIRES: `job` is the one that is out, and was run.
  WriteResult finish(std::unique_ptr<WriteJob> job);

  // With everysec a finished write job may leave a sync to run beside the next ones; or null.
  std::unique_ptr<SyncJob> take_sync_job();
  // Its outcome, also an error, comes with the next write job, which is due at once.
  void finish(std::unique_ptr<SyncJob> job);

  // When take_job must be called for a sync though nothing is queued, on its clock; none: no need.
  std::optional<uint64_t> sync_due_ms() const;

  // Retires segments that hold only records before `lsn` (one past a durable snapshot's cut),
  // except, if `keeps_history`, what keep_bytes wants.
  // Null if there is nothing to do or one is out already. Run it beside the write jobs.
  std::unique_ptr<RetireJob> retire_before(Lsn lsn, bool keeps_history = true);
  // Removes spares until `bytes` are freed, except those lent to a write job. Null if there are
  // none, or a retirement is out already.
  std::unique_ptr<RetireJob> release_spares(uint64_t bytes);
  // OK, or what went wrong: the space is not freed, and the next try begins with the same segments.
  absl::Status finish(std::unique_ptr<RetireJob> job);

  void set_fsync(FsyncPolicy policy) { options_.fsync = policy; }
  void allow_early_starts() { options_.begins_early = true; }
  void set_retention(uint64_t keep_bytes) { options_.keep_bytes = keep_bytes; }
  // So many retired segments are kept besides WalOptions::max_spares.
  void set_extra_spares(size_t count) { extra_spares_ = count; }
  size_t max_spares() const { return options_.max_spares + extra_spares_; }
  // For the segments to come.
  void set_sizes(uint64_t segment_bytes, uint64_t grow_bytes);

  size_t queued_bytes() const { return queued_bytes_; }
  // By how much the log has grown since the start: a record counts when it is queued, frame headers
  // and padding when they are written.
  uint64_t appended_bytes() const { return appended_bytes_; }
  uint64_t sector_bytes() const { return options_.sector_bytes; }
  Position last() const { return last_; }        // newest queued or written record
  Position written() const { return written_; }  // newest record in the file
  Position synced() const { return synced_; }  // newest record that is synced, whatever the policy
  // What clients and the leader may be told: less than synced() until the recovered log is.
  Lsn surely_synced() const {
    return begun() ? synced_.lsn : std::min(synced_.lsn, synced_at_start_);
  }
  Position durable() const { return options_.fsync == FsyncPolicy::kAlways ? synced_ : written_; }
  Lsn oldest_lsn() const;  // first lsn that the segments on disk can still give
  // What a LogReader may read of the log as it is now, from the record `first` on. Its segments are
  // empty if they do not go back that far.
  LogPlan plan(Lsn first) const;
  WalStats stats() const;
  // Bytes on disk that the records after `lsn` take: of a segment that has others too, their share.
  uint64_t bytes_since(Lsn lsn) const;

 private:
  struct Batch {
    BatchRecords records;
    Lsn first_lsn{0};
    Position last;
    Hlc last_hlc{0};
    bool has_membership = false;
  };

  // A truncation that is not on disk yet: the next segment's start has to say that it continues
  // after `last`.
  struct Cut {
    Position last;
    Hlc last_hlc{0};
    bool restart = false;
  };

  Wal(FileSystem& files, WalOptions options, const Identity& identity,
      const RecoveredLog& recovered);
  std::shared_ptr<const LogOpening> opening(const RecoveredLog& recovered) const;
  LogState state() const;
  bool doubtful() const;

  Batch& open_batch(size_t record_bytes);
  void note_appended(Batch& batch, const RecordHeader& header, size_t record_bytes);
  void give_back_buffer(BatchRecords buffer);
  bool sync_is_due(uint64_t now_ms) const;
  void plan_sync(WriteJob& job, uint64_t now_ms);
  std::unique_ptr<WriteJob> make_job(uint64_t now_ms, bool stop);
  bool needs_segment(uint64_t job_bytes) const;
  void note_segment(const WriteJob& job);
  void note_success(const WriteJob& job);
  void note_disk_full(WriteJob& job);
  void cut_queue(Position kept, Hlc kept_hlc);
  void settle_cut(const WriteJob& job);
  void clip_to_cut();

  FileSystem& files_;
  WalOptions options_;
  size_t extra_spares_ = 0;
  const std::unique_ptr<WalWriter> writer_;  // the job's while one is out
  std::shared_ptr<const LogOpening> opening_;

  std::vector<Batch> queue_;
  std::vector<BatchRecords> free_buffers_;
  std::unique_ptr<WriteJob> free_job_;
  std::optional<HardState> pending_hard_state_;
  std::unique_ptr<SyncJob> ready_sync_, finished_sync_;
  bool sync_is_out_ = false;  // a SyncJob was made, and has not finished
  bool sync_requested_ = false;
  bool job_is_out_ = false;
  size_t queued_bytes_ = 0;
  uint64_t appended_bytes_ = 0;
  size_t job_bytes_ = 0;

  HardState hard_state_;  // in the file
  Lsn membership_{0};
  Lsn commit_{0};
  Position last_;
  Position written_;
  Position synced_;
  Lsn synced_at_start_{0};
  Hlc written_hlc_{0};
  Position claim_;
  bool claim_unknown_ = false;
  bool cut_by_damage_ = false;
  bool must_begin_segment_ = false;
  bool start_unsynced_ = false;      // of the newest segment
  bool membership_unnamed_ = false;  // the last record is one, and no segment's start names it yet
  std::optional<Cut> cut_;           // not in a job yet
  bool job_has_cut_ = false;         // one is in the job that is out
  Lsn job_last_{0};                  // newest record of the job that is out
  Lsn floor_{0};                     // what segments hold below it is void
  std::optional<uint64_t> unsynced_since_ms_;  // a SyncJob starts it anew

  const std::unique_ptr<SegmentFiles> segments_;
  uint64_t base_bytes_ = 0;
  uint64_t batches_ = 0;
  uint64_t syncs_ = 0;
  uint64_t last_sync_us_ = 0;
  uint64_t found_full_ = 0, free_when_full_ = 0;
};

}  // namespace kvorum::storage
