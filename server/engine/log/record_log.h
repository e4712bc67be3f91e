// Makes records of effects and writes them to disk. At the leader: collects what a command (or a
// transaction) changes into one record, applies it at once, stamps and encodes it, queues it for
// the WAL and keeps its inverse until it is committed. At a follower: queues the leader's records
// and applies them when they are committed. The cluster tells what is committed. Belongs to the
// loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/long_work.h"
#include "base/ring.h"
#include "server/engine/host/host.h"
#include "server/engine/log/recent_records.h"
#include "storage/disk/hlc.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/identity.h"
#include "storage/log/record.h"
#include "storage/log/wal.h"
#include "storage/values/digest.h"

namespace kvorum::server {

// Where a recovered log ends. The keyspace has the records up to `applied`.
struct LogStart {
  std::string directory;
  storage::Identity identity;
  storage::HardState hard_state;
  storage::Position last;  // newest record recovered
  storage::Hlc last_hlc{0};
  storage::Position applied;  // and committed
  storage::Hlc applied_hlc{0};
  uint64_t time_ms = 0;  // time of day of the newest record
  RecentRecords recent;  // the records after `applied`
};

class RecordLog {
 public:
  struct Events {
    // A write has ended. `saved`: the newest hard state on disk.
    std::function<void(storage::Position durable, const storage::HardState& saved)> persisted;
    // The disk was full: every record above `kept` was removed from this log.
    std::function<void(storage::Position kept, const absl::Status& reason)> tail_lost;
    // A digest record was applied; the keyspace's digest with everything up to it.
    std::function<void(storage::Lsn lsn, storage::Digest digest)> digest_reached;
    // If tell_records() has asked for it: a record of effects from the log is about to be applied,
    // perhaps again after an undo. Not called while the leader makes a record.
    std::function<void(const storage::RecordView& record)> applying_record;
    // At a follower, if tell_effects() has asked for it: the effect is about to be applied.
    // `record`: its record, if that is not committed yet. `unix_ms`: the time of day when that was
    // made.
    std::function<void(const storage::Effect& effect, uint64_t unix_ms, storage::Position record)>
        applying;
    // After `applying`: the effect has taken the last element of its key.
    std::function<void(const storage::Effect& effect, storage::Position record)> emptied;
    // A record from the log is applied that names a forwarded command or has published messages. It
    // is committed, or this node begins to lead. Not called while the leader makes a record.
    std::function<void(const storage::RecordView& record)> command_applied;
    // What was dropped from the log is in this file (orphan_file.h).
    std::function<void(const std::string& path)> orphans_saved;
    // The log cannot go on (failed fsync, I/O error): the process has to end.
    std::function<void(const absl::Status& reason)> fatal;
    // The keyspace has changed other than by change(): it was loaded or replaced, or records were
    // applied or undone.
    std::function<void()> keyspace_changed;
    // After `applying`: the record has changed users. Whoever has lost a right must not get the
    // events of later records.
    std::function<void()> users_changed;
    // If tell_record_ends() has asked for it: the open record is about to be sealed, and may still
    // get effects; or it was abandoned.
    std::function<void(bool sealed)> record_ends;
  };

  RecordLog(Host& host, Events events);

  // Takes over a recovered log, as a follower. `keyspace` outlives this or is replaced.
  void start(storage::Keyspace& keyspace, std::unique_ptr<storage::Wal> wal, LogStart start);
  bool started() const { return wal_ != nullptr; }
  void save_hard_state(const storage::HardState& state);
  // Whether to keep the newest records in memory, to send them to other members.
  void set_keep_recent(bool keep) { keep_recent_ = keep; }
  // Whether uncommitted records may be merged if they are cut off. Their file says so.
  void set_tail_mergeable(bool mergeable) { tail_mergeable_ = mergeable; }
  // The same of the records that were cut off last.
  bool cut_mergeable() const { return cut_mergeable_; }

  void tell_effects(bool tell) { tell_effects_ = tell; }
  void tell_records(bool tell) { tell_records_ = tell; }
  void tell_record_ends(bool tell) { tell_record_ends_ = tell; }

  // --- Leading.
  // Begins to lead: applies the whole log, keeping inverses, and adds the term's first record, a
  // no-op. `now_ms` here and below: the time of day, for the stamp and the record.
  void lead(storage::Term term, uint64_t now_ms);
  // True if this node executes commands as the leader. The replica's role changes a little earlier:
  // after an election the whole log is applied first, and after leadership is lost what is not
  // committed is undone.
  bool leading() const { return leading_; }
  // Of this leadership. REQUIRES: leading.
  storage::Term term() const { return term_; }
  // Applies the effect and adds it to the open record, opening one if none is. REQUIRES: leading.
  bool change(const storage::Effect& effect, uint64_t now_ms);
  // Opens a record if none is open, and returns its stamp. It has to get an effect.
  storage::Hlc open(uint64_t now_ms) {
    if (!open_) open_record(now_ms);
    return open_stamp_.hlc;
  }
  bool record_open() const { return open_; }
  // Of the open record; 0: none is.
  size_t open_bytes() const { return record_.size(); }
  // The next record's stamp is above this one.
  void observe(storage::Hlc hlc) { clock_.observe(hlc); }
  // What is added to the time of day for the stamp and for the time of each new record. Only a
  // region sets them.
  struct TimeOffsets {
    int64_t stamp_ms = 0, time_ms = 0;
  };
  void set_time_offsets(TimeOffsets offsets) { offsets_ = offsets; }
  // Closes the open record and queues it; its position. REQUIRES: record_open().
  storage::Position seal(storage::RecordSource source = {},
                         const storage::RecordOutput* output = nullptr);
  // Undoes the effects of the open record and forgets it. REQUIRES: record_open().
  void abandon();
  // A record of another kind than effects. REQUIRES: leading, !record_open().
  storage::Position add(storage::RecordKind kind, std::string_view payload, uint64_t now_ms);
  // Whether records may contain the time of day, where it differs from their stamps: older builds
  // cannot read such records.
  void set_tells_time(bool tells) { tells_time_ = tells; }
  // Whether they may say what has expired (storage::kMigrationVersion).
  void set_tells_expiries(bool tells) { tells_expiries_ = tells; }
  bool tells_expiries() const { return tells_expiries_; }
  // The position the open record, or else the next one, will have.
  storage::Position next() const { return {term_, last_.lsn.next()}; }
  // Undoes what is not committed; the records stay in the log. REQUIRES: !record_open().
  void stop_leading();

  // --- Without a log, for an import (server/import/): changes are applied, and written nowhere.
  // In place of start() and lead(). Entries of `keyspace` have stamps up to `hlc`.
  void lead_unlogged(storage::Keyspace& keyspace, storage::NodeId node, storage::Hlc hlc);
  // In place of seal(): the effects of the open record stay for good. REQUIRES: record_open().
  void keep_unlogged();

  // --- Following. REQUIRES: not leading.
  // The records follow last(); each was verified.
  void accept(std::span<const storage::RecordView> records);
  // Cuts the log after `kept`; what is dropped is saved in a file first (orphan_file.h), however
  // long that takes: a full disk makes the log wait, any other error ends the process.
  // REQUIRES: kept.lsn >= commit().lsn, and not above last().
  void truncate(storage::Position kept);
  // A snapshot with this cut is durable and `keyspace` holds it, or what was applied after it, too.
  // The log stays if it contains the cut, else it begins anew there.
  void install(storage::Keyspace& keyspace, storage::Position cut, storage::Hlc hlc, bool keep_log);
  // `keyspace` takes the place of one that differs; the log stays. It holds what the log says up to
  // `cut`, which is committed; what this log has after it is applied again.
  // REQUIRES: cut is in recent().
  void replace_keyspace(storage::Keyspace& keyspace, storage::Position cut, storage::Hlc hlc);

  // Commit has moved. Leading: inverses up to there are dropped. Following: its records are
  // applied, some in each call of apply_some().
  void commit_to(storage::Position commit);
  // Applies committed records, about `budget` of them. True: there are more. A short record may
  // remove hundreds of due fields, so these have a limit for all calls in a turn of the loop,
  // unless `budget` is SIZE_MAX.
  bool apply_some(size_t budget);
  void turn_ended() { due_fields_in_turn_ = 0; }

  storage::Position last() const { return last_; }
  storage::Position commit() const { return commit_; }
  // Newest record the keyspace shows; leading: last().
  storage::Position applied() const { return leading_ ? std::max(last_, commit_) : applied_; }
  storage::Hlc applied_hlc() const { return leading_ ? last_hlc_ : applied_hlc_; }
  storage::Hlc commit_hlc() const { return commit_hlc_; }
  // The users or shared options in force have changed, by this record or an earlier one.
  void note_settings_change(storage::Lsn lsn) { settings_changed_at_ = lsn; }
  bool settings_may_be_uncommitted() const { return settings_changed_at_ > commit_.lsn; }
  // Time of day of the newest record that was made or applied here; 0: not known.
  uint64_t time_ms() const { return time_ms_; }
  // Of the record `last()`; the clock may be ahead of it, after an undo.
  storage::Hlc last_hlc() const { return last_hlc_; }
  // The uncommitted record (or the open one) with this stamp. REQUIRES: leading, hlc >
  // commit_hlc().
  storage::Lsn lsn_of(storage::Hlc hlc) const;
  // Of the record; nullopt: it is not in memory.
  std::optional<storage::Hlc> hlc_of(storage::Lsn lsn) const;
  // Newest record that removed anything: what the absence of a key may depend on.
  storage::Lsn newest_removal() const { return newest_removal_; }
  // Newest record that swapped databases: what any key's presence may depend on, as a swap leaves
  // the stamps of the entries alone.
  storage::Lsn newest_swap() const { return newest_swap_; }
  // Of records and inverses that are not committed, or committed and not applied.
  size_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // Leading: of the records alone, which have to be sent and written.
  size_t uncommitted_record_bytes() const { return uncommitted_record_bytes_; }

  // Replicas and readers of changes have yet to read the records after this one. Those are kept as
  // long as the disk has room.
  void set_oldest_reader(storage::Lsn lsn) { oldest_reader_ = lsn; }
  storage::Lsn oldest_reader() const { return oldest_reader_; }

  RecentRecords& recent() { return recent_; }
  const RecentRecords& recent() const { return recent_; }

  // Call it now and then. Empties the keyspace's pool. If no record has come since the last call,
  // frees the buffers too, which are as large as the largest records were.
  void release_idle_buffers();
  // Starts the next WAL job if none is out and something is queued or due.
  void start_write();
  // Nothing queued and nothing out, and everything in the log is committed.
  bool idle() const;
  // When the write that is out was started, monotonic; 0: none is out.
  int64_t write_started_us() const { return job_ == nullptr ? 0 : job_started_us_; }
  // The same, but a sync that runs beside the writes counts too.
  int64_t disk_busy_since_us() const {
    return syncs_beside_writes() ? sync_started_us_ : write_started_us();
  }
  bool syncs_beside_writes() const { return sync_job_ != nullptr; }
  // The last write found no room: no new records may be made until probe() has succeeded.
  bool disk_full() const { return disk_full_; }
  // probe() is worth a try.
  bool waits_for_room() const { return disk_full_ || !unsaved_.empty(); }
  // Queues a small frame, to see whether there is room again.
  void probe();
  // Syncs what is left and marks the log as cleanly ended, then calls `done` on the loop. Nothing
  // may be changed any more. REQUIRES: nothing queued and nothing out.
  void close_cleanly(std::function<void(const absl::Status&)> done);
  bool closing() const { return closed_ != nullptr; }
  bool quiet() const { return job_ == nullptr && wal_->queued_bytes() == 0 && saving_ == 0; }

  const std::string& directory() const { return directory_; }
  storage::Wal& wal() { return *wal_; }
  const storage::Wal& wal() const { return *wal_; }
  const storage::HardState& hard_state() const { return hard_state_; }
  bool hard_state_saved() const { return hard_state_ == saved_hard_state_; }
  const storage::Identity& identity() const { return identity_; }
  // For LogFence. Rises when leadership begins or ends, and with each record that is undone.
  uint64_t epoch() const { return epoch_; }
  uint64_t epoch_of_last_undo() const { return epoch_of_last_undo_; }
  uint64_t undone_records() const { return undone_records_; }
  uint64_t orphaned_records() const { return orphaned_records_; }

 private:
  struct Uncommitted {
    storage::Lsn lsn{0};
    storage::Hlc hlc{0};
    size_t bytes = 0;
    size_t record_bytes = 0;
    storage::Inverse inverse;
  };

  // Dropped records, from `first` on.
  struct Orphans {
    storage::Position first;
    std::shared_ptr<const std::string> bytes;
    bool mergeable = false;
  };

  void open_record(uint64_t now_ms);
  void close_record(storage::RecordKind kind, storage::RecordSource source,
                    const storage::RecordOutput* output);
  void queue_long(const storage::RecordHeader& header, std::string record);
  void apply(const storage::RecordView& record);
  void apply_effects(const storage::RecordView& record, storage::Inverse& inverse);
  storage::Hlc hlc_at(storage::Position position) const;
  void count(Uncommitted& record, size_t record_bytes);
  void discount(const Uncommitted& record);
  void forget_committed();
  void undo_above(storage::Lsn kept);
  void save_orphans(Orphans orphans);
  void orphans_written(const Orphans& orphans, const absl::StatusOr<std::string>& path);
  void run_job(std::unique_ptr<storage::WriteJob> job);
  void write_finished();
  void run_sync(std::unique_ptr<storage::SyncJob> job);
  void lose_tail(storage::Position kept, const absl::Status& reason);
  void continue_closing();
  uint64_t monotonic_ms() const;

  storage::Keyspace* keyspace_ = nullptr;
  Host& host_;
  const Events events_;
  std::unique_ptr<storage::Wal> wal_;
  storage::HybridLogicalClock clock_;
  TimeOffsets offsets_;
  std::string directory_;
  storage::Identity identity_;
  storage::HardState hard_state_, job_hard_state_, saved_hard_state_;
  storage::Term term_{0};  // of the records made here
  storage::Position last_, commit_, applied_;
  storage::Hlc commit_hlc_{0}, last_hlc_{0}, applied_hlc_{0};
  storage::Lsn settings_changed_at_{0};
  storage::Lsn told_commit_{0};  // newest commit the WAL was told
  storage::Lsn newest_removal_{0}, newest_swap_{0};
  storage::Lsn oldest_reader_ = storage::Lsn::max();
  RecentRecords recent_;
  bool keep_recent_ = false;
  bool tail_mergeable_ = false, cut_mergeable_ = false;
  storage::Lsn idle_at_{0};  // last_ at the last release_idle_buffers()
  bool leading_ = false;
  bool tell_effects_ = false, tell_records_ = false, tell_record_ends_ = false;
  uint64_t due_fields_in_turn_ = 0;
  storage::Lsn told_effects_{0};  // newest record whose effects were told, or made here as leader

  bool open_ = false;
  bool open_removes_ = false, open_swaps_ = false;
  storage::Stamp open_stamp_;
  uint64_t time_ms_ = 0;  // while a record is open: its own
  bool tells_time_ = false, tells_expiries_ = false;
  std::string record_;  // the open one; kept for its capacity
  base::LongLoop changes_;

  base::Ring<Uncommitted> uncommitted_;  // leading: oldest first; the open record is the last
  size_t uncommitted_bytes_ = 0, uncommitted_record_bytes_ = 0;
  uint64_t epoch_ = 0, epoch_of_last_undo_ = 0;
  uint64_t undone_records_ = 0, orphaned_records_ = 0;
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
