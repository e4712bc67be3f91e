// Merges the changes of *shared keys*, which all regions (clusters) may write, so that each key has
// the value that results from applying them in stamp order. The *history* keeps recent changes
// in memory, with each key's value before them. A change that arrives out of order can make its key
// *dirty*: it must be replayed from the history to *show* the change (make it visible to clients).
// To *fold* a change is to apply it to that earlier value and forget it. A new leader, or a change
// too old for the history, needs a *rebuild* of the history from the log. That starts at the
// *mark*, a stamp up to which all regions have all records. See
// docs/internals/region-protocol.md, Changes and Long merges. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/regions/merge/bases.h"
#include "server/regions/merge/change_history.h"
#include "server/regions/merge/conflict_watch.h"
#include "server/regions/merge/counter_windows.h"
#include "server/regions/merge/mark_mover.h"
#include "server/regions/merge/rebuild.h"
#include "server/regions/merge/replayer.h"
#include "server/regions/merge/unmerged_keys.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"
#include "server/regions/state/own_note.h"

namespace kvorum::server {

class Merger {
 public:
  Merger(TaskContext& task, Ledger& ledger, OwnNote& note, RegionAlarms& alarms);

  // --- This region's changes.
  // Applies the change and adds it to the open log record. True if it has emptied a collection.
  bool change(storage::SharedChange change);
  // Adds the open record's changes to the history if it is being sealed, or else drops them.
  void record_ends(bool sealed);
  // See Keyspace::prefetch.
  void prefetch(int database, std::span<const std::string_view> keys) const {
    history_->prefetch(database, keys);
  }

  // --- Other regions' changes. Their effects are added to the open record.
  // Whether records can be merged now, and whether `record` can: a new leader has to read the
  // backlog (the log kept for other regions) first.
  [[nodiscard]] bool takes_arrivals() const;
  [[nodiscard]] bool takes(const storage::RegionRecord& record) const {
    return conflicts_.can_judge(record);
  }
  // REQUIRES: takes_arrivals().
  void prefetch_arrivals(int database, std::span<const std::string_view> keys);
  // Checks one item of `record` for conflicts. Applies its change, unless that is superseded or has
  // to wait for a replay or rebuild.
  // REQUIRES: the item is a valid change or conflict.
  void arrive(const storage::RegionRecord& record, const storage::Item& item);
  // Call it after a log record's last arrive(). Raises RegionProgress::shown; the caller saves it.
  void end_arrivals();

  // Rebuilds and folds the history, replays dirty keys, and moves the mark. Leaves no record open.
  // `behind`: a link has many more records to deliver. True: more work is ready.
  bool work(bool behind, TimeSlice& time);
  void tick() { conflicts_.tick(); }
  // Tracks expiring counters (rate limiters), so that regions do not extend each other's expiries.
  CounterWindows& windows() { return windows_; }

  // True while some received changes may not be visible to clients.
  [[nodiscard]] bool merging() const { return !held_.empty() || history_->any_dirty(); }
  // True if merging() has lasted over a second, or changes are waiting for a history rebuild.
  [[nodiscard]] bool merges_for_long() const;
  // True if some received changes of this key may not be visible to clients.
  [[nodiscard]] bool is_unmerged(int database, std::string_view key) const;
  // True if every region is known to have all the changes of this key that this region has.
  [[nodiscard]] bool is_settled(int database, std::string_view key) const;
  [[nodiscard]] size_t memory_bytes() const {
    return history_->memory_bytes() + spare_->memory_bytes() + conflicts_.memory_bytes() +
           unmerged_keys_.memory_bytes();
  }

 private:
  // A change in the open record. It enters the history when the record is sealed.
  struct Staged {
    ChangeHistory::Key* key = nullptr;
    ChangeHistory::Kept change;
    std::optional<storage::EntryPtr> before;
  };

  [[nodiscard]] std::unique_ptr<ChangeHistory> make_history(storage::Hlc cutoff);
  void stage(const storage::SharedChange& change, const storage::Entry* entry);
  [[nodiscard]] bool commutes(const ChangeHistory::Key& key, const storage::SharedChange& change,
                              const storage::Entry* entry) const;
  // Replays a dirty key. False: the key stays dirty, as its value needs several records.
  bool show(ChangeHistory::Key& key);
  // True if RegionProgress::shown has changed.
  bool raise_shown();
  bool rebuild(bool behind, TimeSlice& time);
  bool show_dirty(bool behind, TimeSlice& time);
  bool fold(TimeSlice& time);
  bool move_mark(TimeSlice& time);
  [[nodiscard]] size_t most_history_bytes() const;

  TaskContext& task_;
  Ledger& ledger_;
  OwnNote& note_;
  RegionAlarms& alarms_;
  Bases bases_;
  ConflictWatch conflicts_;
  Replayer replayer_;
  CounterWindows windows_{task_, ledger_};
  // A rebuild fills spare_, and then swaps it with history_.
  std::unique_ptr<ChangeHistory> history_, spare_;
  std::vector<Staged> staged_;
  // Dirty keys changed by the arrivals in the open record, each with the change's origin.
  std::vector<std::pair<ChangeHistory::Key*, storage::RegionId>> late_;
  // Regions that sent a change too old for history_. Their changes wait for the rebuild.
  std::vector<storage::RegionId> held_;
  // Regions with changes of dirty keys.
  std::vector<storage::RegionId> unshown_;
  UnmergedKeys unmerged_keys_;  // keys changed by the regions in held_ and unshown_
  bool must_rebuild_;
  std::unique_ptr<Rebuild> rebuild_;
  std::unique_ptr<MarkMover> mover_;
  uint64_t moves_ = 0;          // moves of the mark begun; gives each a unique number
  storage::Hlc fold_until_{0};  // fold up to here, even changes that some region still lacks
  bool replays_are_long_ = false;
  bool folds_for_replay_ = false;  // a dirty key has so many changes that replays wait for a fold
  // Monotonic. clean_us_: when show_dirty() last left no key dirty.
  const int64_t began_us_;
  int64_t clean_us_, next_fold_us_ = 0, next_move_us_ = 0, next_rebuild_us_ = 0;
};

}  // namespace kvorum::server
