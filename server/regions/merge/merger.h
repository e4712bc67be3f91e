// Keeps every shared key at the value that its changes give in the order of their stamps
// (docs/internals/region-protocol.md, Changes and Long merges). Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/node.h"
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
  Merger(Node& node, Ledger& ledger, OwnNote& note, RegionAlarms& alarms);

  // --- This region's changes. See RegionInterface::change_shared and record_ends.
  bool change(storage::SharedChange change);
  void record_ends(bool sealed);
  // See Keyspace::prefetch.
  void prefetch(uint8_t database, std::span<const std::string_view> keys) const {
    history_->prefetch(database, keys);
  }

  // --- Those of other regions, into the open record.
  // False: nothing may arrive yet, or not this one, as this leader is still reading the backlog.
  [[nodiscard]] bool takes_arrivals() const;
  [[nodiscard]] bool takes(const storage::RegionRecord& record) const {
    return conflicts_.can_judge(record);
  }
  // REQUIRES: takes_arrivals().
  void prefetch_arrivals(uint8_t database, std::span<const std::string_view> keys);
  // REQUIRES: the item is a valid change or conflict.
  void arrive(const storage::RegionRecord& record, const storage::Item& item);
  // After the last one of a record of the log. Raises RegionProgress::shown; the caller saves that.
  void end_arrivals();

  // Rebuilds, shows what is not shown yet, folds, and moves the mark. Leaves no record open.
  // `behind`: a link has much more to bring. True: there is more to do at once.
  bool work(bool behind, TimeSlice& time);
  void tick() { conflicts_.tick(); }
  CounterWindows& windows() { return windows_; }

  // Clients may not see all changes that have arrived.
  [[nodiscard]] bool merging() const { return !held_.empty() || history_->any_dirty(); }
  // That has lasted for a second, or will: changes are held.
  [[nodiscard]] bool merges_for_long() const;
  // Clients may not see all changes of this key that have arrived.
  [[nodiscard]] bool is_unmerged(uint8_t database, std::string_view key) const;
  // All regions have all changes of the key that this one has.
  [[nodiscard]] bool is_settled(uint8_t database, std::string_view key) const;
  [[nodiscard]] size_t memory_bytes() const {
    return history_->memory_bytes() + spare_->memory_bytes() + conflicts_.memory_bytes() +
           unmerged_keys_.memory_bytes();
  }

 private:
  // A change of the open record. It enters the history when that is sealed.
  struct Staged {
    ChangeHistory::Key* key = nullptr;
    ChangeHistory::Kept change;
    std::optional<storage::EntryPtr> before;
  };

  [[nodiscard]] std::unique_ptr<ChangeHistory> make_history(storage::Hlc cutoff);
  void stage(const storage::SharedChange& change, const storage::Entry* entry);
  [[nodiscard]] bool commutes(const ChangeHistory::Key& key, const storage::SharedChange& change,
                              const storage::Entry* entry) const;
  // False: the value is too long for that, and takes several records.
  bool show(ChangeHistory::Key& key);
  // True if RegionProgress::shown has changed.
  bool raise_shown();
  bool rebuild(bool behind, TimeSlice& time);
  bool show_dirty(bool behind, TimeSlice& time);
  bool fold(TimeSlice& time);
  bool move_mark(TimeSlice& time);
  [[nodiscard]] size_t most_history_bytes() const;

  Node& node_;
  Ledger& ledger_;
  OwnNote& note_;
  RegionAlarms& alarms_;
  Bases bases_;
  ConflictWatch conflicts_;
  Replayer replayer_;
  CounterWindows windows_{node_};
  // A rebuild fills the spare one, which then takes the other's place.
  std::unique_ptr<ChangeHistory> history_, spare_;
  std::vector<Staged> staged_;
  // The dirty keys that the open record's arrivals have changed, and whose changes those are.
  std::vector<std::pair<ChangeHistory::Key*, storage::RegionId>> late_;
  // Regions whose changes are kept from history_, as one was too old: they wait for the rebuild.
  std::vector<storage::RegionId> held_;
  // Regions with changes of dirty keys.
  std::vector<storage::RegionId> unshown_;
  UnmergedKeys unmerged_keys_;  // of the changes of held_ and unshown_
  bool must_rebuild_;
  std::unique_ptr<Rebuild> rebuild_;
  std::unique_ptr<MarkMover> mover_;
  uint64_t moves_ = 0;
  storage::Hlc fold_until_{0};  // if that is beyond the horizon
  bool replays_are_long_ = false, folds_for_replay_ = false;
  // Monotonic.
  const int64_t began_us_;
  int64_t clean_us_, next_fold_us_ = 0, next_move_us_ = 0, next_rebuild_us_ = 0;
};

}  // namespace kvorum::server
