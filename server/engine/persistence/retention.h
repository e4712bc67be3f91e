// Decides which segments of the log and which snapshots are kept, removed, or overwritten next. The
// newest snapshot always stays, and so does a region's backlog. Belongs to the loop; files are
// renamed and removed on the background thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/backlog_hold.h"
#include "server/engine/persistence/kept_moments.h"
#include "server/engine/persistence/log_ages.h"
#include "storage/disk/types.h"
#include "storage/snapshot/spare_snapshot.h"

namespace kvorum::server {

class Retention {
 public:
  explicit Retention(const TaskContext& task) : task_(task) {}

  // `log_time_ms`: the time of day of the log's newest record.
  void start(std::vector<PublishedSnapshot> snapshots, storage::SpareSnapshot spare,
             KeptMoments moments, int64_t log_time_ms);
  // Notes how old the log is, for `keep-for`, and removes what the backlog or a KeptMoment has left
  // behind.
  void tick();
  // Adds a snapshot, which is the newest from now on. Those with the same or a later cut are of no
  // use any more.
  void add(PublishedSnapshot snapshot);
  // A snapshot that is of no use: it is removed with the next old one.
  void drop(const std::string& path) { dropped_.push_back(path); }
  const PublishedSnapshot* newest() const {
    return snapshots_.empty() ? nullptr : &snapshots_.back();
  }
  // Both are 0 if there is no snapshot.
  storage::Lsn newest_lsn() const { return newest() == nullptr ? storage::Lsn{0} : newest()->lsn; }
  uint64_t newest_bytes() const { return newest() == nullptr ? 0 : newest()->bytes; }
  // The newest one before the backlog, if the log after it is still there.
  const PublishedSnapshot* before_backlog() const;
  // While the result lives, the snapshot's file is not overwritten: who has opened it can read it
  // to its end, even after it has lost its name.
  std::shared_ptr<const PublishedSnapshot> pin(const PublishedSnapshot& snapshot) {
    return pinned_.add(snapshot);
  }
  // Pins the newest one; null if its cut is before `at_least`. Open its file in a job that is
  // queued at once.
  std::shared_ptr<const PublishedSnapshot> lend_snapshot(storage::Lsn at_least) {
    return newest() == nullptr || newest()->lsn < at_least ? nullptr : pin(*newest());
  }
  // The age of the newest one, counted from the start of this process at the earliest.
  int64_t newest_age_ms() const { return monotonic_ms() - saved_ms_; }
  // When it was taken, as Unix time; without one, when this process began.
  int64_t last_save_unix_ms() const;

  // Removes what nothing needs any more. Then removes `excess` bytes more, oldest first: what only
  // `keep-for`, `keep-bytes` or a follower that is far behind want, and at last copies that are
  // kept for people to read. `may_reuse`: an old snapshot may stay as the file of the next one.
  void retire(uint64_t excess = 0, bool may_reuse = true);
  // Keeps the data of this lsn for `keep-moments-for` from now on. False: it is gone already.
  [[nodiscard]] bool keep_moment(storage::Lsn lsn);
  // For a disk that has too little room for the KeptMoments. False: that would free nothing now.
  bool give_up_oldest_moment();
  bool retiring() const { return retiring_; }
  // Reserves disk space for a snapshot of so many bytes.
  void hold(uint64_t bytes);
  // Removes spare segments of so many bytes, for a snapshot that has no other room. If a job is
  // running, they go when it ends.
  void release_spares(uint64_t bytes);
  // Bytes that retire() could be asked to remove as `excess`.
  uint64_t history_bytes() const;
  // Bytes of the log after the newest snapshot that another one makes superfluous.
  uint64_t bytes_to_free() const;
  // Bytes of the log that no snapshot frees, because of the backlog.
  uint64_t backlog_bytes() const;
  // The backlog begins before all that another snapshot could free.
  bool snapshot_is_futile() const { return backlog_.from() <= newest_lsn().next(); }

  // The file that is reserved for the next snapshot. Whoever takes it overwrites it, or gives it
  // back as it was.
  const storage::SpareSnapshot& spare() const { return spare_; }
  storage::SpareSnapshot take_spare() { return std::exchange(spare_, {}); }
  void give_back(storage::SpareSnapshot spare);
  // True while the background thread prepares that file. A snapshot has to wait for it, as a second
  // file would take the room twice.
  bool reserving() const { return reserving_; }

 private:
  struct Job;

  void note_backlog();
  BacklogHold::Files held() const;
  void note_moments();
  // What restores the data of this lsn; nothing if that is impossible.
  BacklogHold::Files files_of_moment(storage::Lsn lsn) const;
  // Of the records from `first` up to, but without, `end`.
  uint64_t bytes_between(storage::Lsn first, storage::Lsn end) const;
  // The index of the oldest snapshot that the options want to keep; `first_lsn`: the first record
  // that they want.
  size_t oldest_wanted(storage::Lsn& first_lsn) const;
  // Gives up `excess` bytes more, by raising `first` and `first_lsn`. Returns how many it did not
  // find.
  uint64_t add_excess(uint64_t excess, size_t& first, storage::Lsn& first_lsn) const;
  void start(std::shared_ptr<Job> job);
  void run(Job& job) const;
  void finish(Job& job);

  int64_t keep_for_ms() const;
  int64_t monotonic_ms() const;

  const TaskContext& task_;
  LogAges ages_;
  BacklogHold backlog_;
  storage::Lsn held_from_ = storage::Lsn::max();  // by the backlog, at the last retirement
  KeptMoments moments_, saved_moments_;           // the latter as at the last retirement
  storage::Lsn before_flush_{0};                  // no flush up to here is still to be noted
  Pins<PublishedSnapshot> pinned_;
  std::vector<PublishedSnapshot> snapshots_;  // oldest first
  int64_t saved_ms_ = 0;       // the newest one, or the start of this process; monotonic
  int64_t saved_unix_ms_ = 0;  // 0: there is none
  std::vector<std::string> dropped_;
  storage::SpareSnapshot spare_;
  uint64_t spares_to_release_ = 0;  // bytes
  bool retiring_ = false;           // a job is on the background thread
  bool reserving_ = false;          // that job ends with a spare
};

}  // namespace kvorum::server
