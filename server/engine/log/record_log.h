// Keeps the log and the keyspace in step. At the leader: collects what a command (or a
// transaction) changes into one record, applies it at once, stamps and encodes it, queues it for
// the WAL and keeps its inverse until it is committed. At a follower: queues the leader's records
// and applies them when they are committed. The cluster tells what is committed. Belongs to the
// loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "base/long_work.h"
#include "base/ring.h"
#include "server/engine/log/pins.h"
#include "server/engine/log/recent_records.h"
#include "server/engine/log/recent_removals.h"
#include "server/engine/log/record_builder.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/inverse.h"
#include "storage/keyspace/keyspace.h"
#include "storage/log/record.h"
#include "storage/values/digest.h"

namespace kvorum::storage {
class Wal;
}

namespace kvorum::server {

class DiskWriter;
class RecordApplier;

// Where a recovered log ends. The keyspace has the records up to `applied`.
struct LogStart {
  storage::Position last;  // newest record recovered
  storage::Hlc last_hlc{0};
  storage::Position applied;  // and committed
  storage::Hlc applied_hlc{0};
  uint64_t time_ms = 0;      // time of day of the newest record
  RecentRecords recent;      // the records after `applied`
  bool from_backup = false;  // the first start of a restored data directory
};

class RecordLog {
 public:
  struct Events {
    // The disk was full: every record above `kept` was removed from this log.
    std::function<void(storage::Position kept, const absl::Status& reason)> tail_lost;
    // A digest record was applied; the keyspace's digest with everything up to it.
    std::function<void(storage::Lsn lsn, storage::Digest digest)> digest_reached;
    // The keyspace has changed other than by change(): it was loaded or replaced, or records were
    // applied or undone.
    std::function<void()> keyspace_changed;
    // If tell_record_ends() has asked for it: the open record is about to be sealed, and may still
    // get effects; or it was abandoned.
    std::function<void(bool sealed)> record_ends;
  };

  RecordLog(DiskWriter& disk, RecordApplier& applier, Events events);

  DiskWriter& disk() const { return disk_; }
  RecordApplier& applier() { return applier_; }

  // Takes over a recovered log, as a follower. `keyspace` outlives this or is replaced.
  // REQUIRES: the DiskWriter has started.
  void start(storage::Keyspace& keyspace, LogStart start);
  bool started() const { return wal_ != nullptr; }
  bool started_from_backup() const { return from_backup_; }
  // Whether to keep the newest records in memory, to send them to other members.
  void set_keep_recent(bool keep) { keep_recent_ = keep; }
  void tell_record_ends(bool tell) { tell_record_ends_ = tell; }
  // Gets the effects of each record that this node seals. The keyspace has them by then.
  using EffectsReader = std::function<void(std::string_view effects)>;
  void show_sealed_effects(EffectsReader reader) { effects_reader_ = std::move(reader); }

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
    return builder_.stamp().hlc;
  }
  bool record_open() const { return open_; }
  // Of the open record; 0: none is.
  size_t open_bytes() const { return builder_.size(); }
  size_t open_bytes_to_move() const { return builder_.bytes_to_move(); }
  RecordBuilder& builder() { return builder_; }
  // Closes the open record and queues it; its position. REQUIRES: record_open().
  storage::Position seal(storage::RecordSource source = {},
                         const storage::RecordOutput* output = nullptr);
  // Undoes the effects of the open record and forgets it. REQUIRES: record_open().
  void abandon();
  // A record of another kind than effects. REQUIRES: leading, !record_open().
  storage::Position add(storage::RecordKind kind, std::string_view payload, uint64_t now_ms);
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
  // The records follow last(); each was verified. The bytes of a long one are erased
  // (erasing_copy.h), so the caller must not read them again.
  void accept(std::span<const storage::RecordView> records);
  // For a caretaker, which does not lead(): appends its term's no-op as if a leader had sent it.
  void accept_own_noop(storage::Term term, uint64_t now_ms);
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
  // `must_wait` is asked before every few records. None after `until` is applied.
  bool apply_some(
      size_t budget, absl::FunctionRef<bool()> must_wait = [] { return false; },
      storage::Lsn until = storage::Lsn::max());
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
  // Newest record that the absence of this key may depend on.
  storage::Lsn newest_removal(int database, std::string_view key) {
    return std::min(removals_.newest_of(database, key), last_.lsn);
  }
  // Newest record that swapped databases: what any key's presence may depend on, as a swap leaves
  // the stamps of the entries alone.
  storage::Lsn newest_swap() const { return newest_swap_; }
  // Of records and inverses that are not committed, or committed and not applied.
  size_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // What max-uncommitted-bytes limits. Followers can commit records that wait for a slower disk
  // here, and those take memory too.
  size_t waiting_bytes() const;
  // Leading: of the records alone, which have to be sent and written.
  size_t uncommitted_record_bytes() const { return uncommitted_record_bytes_; }

  // See LogPin.
  Pins<storage::Lsn>& pins() { return pins_; }
  RecentRecords& recent() { return recent_; }
  const RecentRecords& recent() const { return recent_; }

  // Call it now and then. Empties the keyspace's pool. If no record has come since the last call,
  // frees the buffers too, which are as large as the largest records were.
  void release_idle_buffers();
  // Nothing queued and nothing out, and everything in the log is committed.
  bool idle() const;
  // The disk was full: removes the records above `kept`, if there are any.
  void lose_tail(storage::Position kept, const absl::Status& reason);
  storage::Wal& wal() const { return *wal_; }

  // For LogFence. Rises when leadership begins or ends, and with each record that is undone.
  uint64_t generation() const { return generation_; }
  uint64_t generation_of_last_undo() const { return generation_of_last_undo_; }
  // Rises whenever records leave the end of the log, so that others may get their lsns.
  uint64_t truncations() const { return truncations_; }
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

  void open_record(uint64_t now_ms);
  void close_record(storage::RecordKind kind, storage::RecordSource source,
                    const storage::RecordOutput* output);
  void queue_long(const storage::RecordHeader& header, std::string record);
  void apply(const storage::RecordView& record);
  storage::Hlc hlc_at(storage::Position position) const;
  void count(Uncommitted& record, size_t record_bytes);
  void discount(const Uncommitted& record);
  void forget_committed();
  void orphan_above(storage::Lsn kept);
  void undo_above(storage::Lsn kept);

  storage::Keyspace* keyspace_ = nullptr;
  DiskWriter& disk_;
  RecordApplier& applier_;
  const Events events_;
  storage::Wal* wal_ = nullptr;  // the DiskWriter's
  bool from_backup_ = false;
  storage::NodeId node_{0};
  storage::Term term_{0};  // of the records made here
  storage::Position last_, commit_, applied_;
  storage::Hlc commit_hlc_{0}, last_hlc_{0}, applied_hlc_{0};
  storage::Lsn settings_changed_at_{0};
  storage::Lsn told_commit_{0};  // newest commit the WAL was told
  storage::Lsn newest_swap_{0};
  RecentRemovals removals_;
  Pins<storage::Lsn> pins_;
  RecentRecords recent_;
  bool keep_recent_ = false;
  storage::Lsn idle_at_{0};  // last_ at the last release_idle_buffers()
  bool leading_ = false;
  bool tell_record_ends_ = false;
  EffectsReader effects_reader_;
  uint64_t due_fields_in_turn_ = 0;

  bool open_ = false;
  bool open_swaps_ = false;
  uint64_t time_ms_ = 0;  // while a record is open: its own
  RecordBuilder builder_;
  base::LongLoop changes_;

  base::Ring<Uncommitted> uncommitted_;  // leading: oldest first; the open record is the last
  size_t uncommitted_bytes_ = 0, uncommitted_record_bytes_ = 0;
  uint64_t generation_ = 0, generation_of_last_undo_ = 0, truncations_ = 0;
  uint64_t undone_records_ = 0, orphaned_records_ = 0;
};

}  // namespace kvorum::server
