// Drives the disk I/O of the write-ahead log (WAL). storage::Wal queues records in memory and packs
// them into write jobs. This class has the host run the jobs, one at a time, and handles
// a full disk, a failed write and a clean shutdown.
//
// It also saves orphans: uncommitted records that are cut off this node's log because a new leader
// has different records in their place. They are copied to a file (storage/log/orphan_file.h)
// before the log on disk loses them.
//
// All methods and callbacks run on the event loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/host/host.h"
#include "server/engine/log/background_pace.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"

namespace kvorum::storage {
struct SyncJob;
class Wal;
class WriteJob;
struct WriteResult;
}  // namespace kvorum::storage

namespace kvorum::server {

class DiskWriter {
 public:
  struct Events {
    // A write job has succeeded, or has found the disk full (see `result.status`). `saved` is the
    // last *hard state* that was written successfully: what Raft must remember across a restart,
    // such as its term and vote.
    std::function<void(const storage::WriteResult& result, const storage::HardState& saved)>
        written;
    // The records given to keep_orphans() are now in the file `path`.
    std::function<void(const std::string& path)> orphans_saved;
    // A write or sync has failed for another reason than a full disk. Nothing more is written, and
    // the process must exit.
    std::function<void(const absl::Status& reason)> fatal;
  };

  DiskWriter(Host& host, Events events);
  ~DiskWriter();

  // Takes ownership of the log after recovery. Call it once. `hard_state` is the one found on disk.
  void start(std::unique_ptr<storage::Wal> wal, std::string directory, storage::Identity identity,
             storage::HardState hard_state);
  // Queues the hard state for the next write. hard_state_saved() tells when that write is done.
  void save_hard_state(const storage::HardState& state);
  // Writes an orphan file in the background. `bytes` are the encoded records, starting at position
  // `first`. No log write starts until the file is complete.
  void keep_orphans(storage::Position first, std::string bytes);
  bool saves_orphans() const { return saving_ > 0; }
  // Sets whether future orphan files are marked as mergeable: their records may be offered to the
  // new leader (option `divergence merge`).
  void set_tail_mergeable(bool mergeable) { tail_mergeable_ = mergeable; }
  // True if the most recent orphans were marked as mergeable.
  bool cut_mergeable() const { return cut_mergeable_; }

  // Starts a job if the WAL has something to write or sync. Does nothing while a job is running,
  // the disk is full or orphans are being saved, nor after a fatal error or close_cleanly().
  void start_write();
  // Records are queued, and no job is running.
  bool has_records_to_start() const;
  // The monotonic start time of the running write job; 0 if there is none.
  int64_t write_started_us() const { return job_ == nullptr ? 0 : job_started_us_; }
  // The start time of the running sync job, or else write_started_us(). For detecting a slow disk.
  int64_t busy_since_us() const {
    return syncs_beside_writes() ? sync_started_us_ : write_started_us();
  }
  // True while a sync job runs on a thread of its own, in parallel with writes (`fsync everysec`).
  bool syncs_beside_writes() const { return sync_job_ != nullptr; }
  // True if the log has run out of disk space. Do not append records until probe() has succeeded.
  bool full() const { return disk_full_; }
  // True if the log or an orphan file lacks disk space. Call probe() from time to time until false.
  bool waits_for_room() const { return disk_full_ || !unsaved_.empty(); }
  // Tests whether there is disk space again: retries the unsaved orphan files, or else writes the
  // hard state once more. The result arrives through Events.
  void probe();
  // Syncs the log, writes the marker of a clean shutdown, and calls `done`, with an error if the
  // disk is full. Accept no more client writes after this call. REQUIRES: quiet().
  void close_cleanly(std::function<void(const absl::Status&)> done);
  bool closing() const { return closed_ != nullptr; }
  bool quiet() const;  // nothing is queued or being written

  // See BackgroundPace.
  uint64_t next_background_piece_bytes() { return pace_.next_piece_bytes(host_.monotonic_us()); }

  const std::string& directory() const { return directory_; }
  storage::Wal& wal() { return *wal_; }
  const storage::HardState& hard_state() const { return hard_state_; }
  bool hard_state_saved() const { return hard_state_ == saved_hard_state_; }
  const storage::Identity& identity() const { return identity_; }

 private:
  // The contents of one orphan file.
  struct Orphans {
    storage::Position first;
    std::shared_ptr<const std::string> bytes;
    bool mergeable = false;
  };

  void save_orphans(const Orphans& orphans);
  void orphans_written(const Orphans& orphans, const absl::StatusOr<std::string>& path);
  void run_job(std::unique_ptr<storage::WriteJob> job);
  void write_finished();
  void run_sync(std::unique_ptr<storage::SyncJob> job);
  void continue_closing();
  uint64_t monotonic_ms() const;

  Host& host_;
  const Events events_;
  std::unique_ptr<storage::Wal> wal_;
  std::string directory_;
  storage::Identity identity_;
  // The newest hard state, the one in the running write, and the last one written.
  storage::HardState hard_state_, job_hard_state_, saved_hard_state_;
  bool tail_mergeable_ = false, cut_mergeable_ = false;
  std::unique_ptr<storage::WriteJob> job_;  // the running write; null if there is none
  std::unique_ptr<storage::SyncJob> sync_job_;
  int64_t job_started_us_ = 0, sync_started_us_ = 0;
  BackgroundPace pace_;
  int saving_ = 0;                // number of unfinished orphan files
  std::vector<Orphans> unsaved_;  // the ones that failed on a full disk; probe() retries them
  std::function<void(const absl::Status&)> closed_;  // the callback of close_cleanly()
  bool marked_ = false;                              // the last job writes the shutdown marker
  bool disk_full_ = false;
  bool failed_ = false;  // Events::fatal was called
};

}  // namespace kvorum::server
