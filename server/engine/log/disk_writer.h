// Gets what is queued in the WAL onto the disk: runs one write at a time on a background thread,
// and deals with a full disk, a failed write and a clean stop. Records that the log has to drop
// (orphans) are saved in a file first. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "server/engine/host/host.h"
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
    // A write has succeeded, or has found the disk full. `saved`: the newest hard state on disk.
    std::function<void(const storage::WriteResult& result, const storage::HardState& saved)>
        written;
    // What was dropped from the log is in this file (orphan_file.h).
    std::function<void(const std::string& path)> orphans_saved;
    // The log cannot go on (failed fsync, I/O error): the process has to end.
    std::function<void(const absl::Status& reason)> fatal;
  };

  DiskWriter(Host& host, Events events);
  ~DiskWriter();

  // Takes over a recovered log.
  void start(std::unique_ptr<storage::Wal> wal, std::string directory, storage::Identity identity,
             storage::HardState hard_state);
  void save_hard_state(const storage::HardState& state);
  // Saves the dropped records that begin at `first`. No write begins until they are in their file.
  void keep_orphans(storage::Position first, std::string bytes);
  // Whether uncommitted records may be merged if they are cut off. Their file says so.
  void set_tail_mergeable(bool mergeable) { tail_mergeable_ = mergeable; }
  // The same of the records that were cut off last.
  bool cut_mergeable() const { return cut_mergeable_; }

  // Starts the next WAL job if none is out and something is queued or due.
  void start_write();
  // When the write that is out was started, monotonic; 0: none is out.
  int64_t write_started_us() const { return job_ == nullptr ? 0 : job_started_us_; }
  // The same, but a sync that runs beside the writes counts too.
  int64_t busy_since_us() const {
    return syncs_beside_writes() ? sync_started_us_ : write_started_us();
  }
  bool syncs_beside_writes() const { return sync_job_ != nullptr; }
  // The last write found no room: no new records may be made until probe() has succeeded.
  bool full() const { return disk_full_; }
  // probe() is worth a try.
  bool waits_for_room() const { return disk_full_ || !unsaved_.empty(); }
  // Queues a small frame, to see whether there is room again.
  void probe();
  // Syncs what is left and marks the log as cleanly ended, then calls `done` on the loop. Nothing
  // may be changed any more. REQUIRES: nothing queued and nothing out.
  void close_cleanly(std::function<void(const absl::Status&)> done);
  bool closing() const { return closed_ != nullptr; }
  bool quiet() const;  // nothing is queued or being written

  const std::string& directory() const { return directory_; }
  storage::Wal& wal() { return *wal_; }
  const storage::HardState& hard_state() const { return hard_state_; }
  bool hard_state_saved() const { return hard_state_ == saved_hard_state_; }
  const storage::Identity& identity() const { return identity_; }

 private:
  // Dropped records, from `first` on.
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
  storage::HardState hard_state_, job_hard_state_, saved_hard_state_;
  bool tail_mergeable_ = false, cut_mergeable_ = false;
  std::unique_ptr<storage::WriteJob> job_;  // the one that is out
  std::unique_ptr<storage::SyncJob> sync_job_;
  int64_t job_started_us_ = 0, sync_started_us_ = 0;
  int saving_ = 0;                // orphan files that are not written yet: the log waits
  std::vector<Orphans> unsaved_;  // of these, those that found no room
  std::function<void(const absl::Status&)> closed_;  // set: closing
  bool marked_ = false;                              // as cleanly ended, by the last job
  bool disk_full_ = false;
  bool failed_ = false;  // a sync or a write failed for good
};

}  // namespace kvorum::server
