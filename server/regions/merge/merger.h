// Keeps every shared key at the value that its changes give in the order of their stamps
// (docs/region-protocol.md, Changes and Long merges). Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/engine/node.h"
#include "server/regions/merge/bases.h"
#include "server/regions/merge/change_history.h"
#include "server/regions/merge/conflict_watch.h"
#include "server/regions/merge/mark_mover.h"
#include "server/regions/merge/rebuild.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"
#include "server/regions/state/own_note.h"
#include "storage/regions/value_pieces.h"

namespace kvorum::server {

class Merger {
 public:
  Merger(Node& node, Ledger& ledger, OwnNote& note, RegionAlarms& alarms);

  // --- This region's changes. See RegionInterface::change_shared and record_ends.
  bool change(storage::SharedChange change);
  void record_ends(bool sealed);

  // --- Those of other regions, into the open record.
  // False: nothing may arrive yet, as this leader is still reading the backlog.
  [[nodiscard]] bool takes_arrivals() const;
  // REQUIRES: the item is a valid change or conflict.
  void arrive(const storage::RegionRecord& record, const storage::Item& item);
  // After the last one of a record of the log. Sets RegionProgress::shown if it can; the caller
  // saves that.
  void end_arrivals();

  // Rebuilds, shows what is not shown yet, folds, and moves the mark. Leaves no record open.
  // `behind`: a link has much more to bring. True: there is more to do at once.
  bool work(bool behind, TimeSlice& time);
  void tick();

  // Clients may not see all changes that have arrived.
  [[nodiscard]] bool merging() const { return must_rebuild_ || history_.any_dirty(); }
  // All regions have all changes of the key that this one has.
  [[nodiscard]] bool is_settled(uint8_t database, std::string_view key) const;
  [[nodiscard]] size_t memory_bytes() const {
    return history_.memory_bytes() + conflicts_.memory_bytes();
  }

 private:
  // A change of the open record. It enters the history when that is sealed.
  struct Staged {
    ChangeHistory::Key* key = nullptr;
    std::string item;  // empty: an overwrite
    bool plain_add = false;
    std::optional<storage::EntryPtr> before;
  };
  // A large value that is written to the spare table first, as it takes more than one record.
  struct LongValue {
    uint8_t database = 0;
    std::string key;
    storage::ValuePieces pieces;
  };

  void stage(const storage::SharedChange& change, const storage::Entry* entry);
  void begin_rebuild();
  bool rebuild(bool behind, TimeSlice& time);
  [[nodiscard]] bool commutes(const ChangeHistory::Key& key, const storage::SharedChange& change,
                              const storage::Entry* entry) const;
  // False: the value is too long for that.
  bool show_replayed(ChangeHistory::Key& key);
  bool show_dirty(bool behind, TimeSlice& time);
  bool write_long_value(TimeSlice& time);
  bool fold(TimeSlice& time);
  bool move_mark(TimeSlice& time);
  [[nodiscard]] size_t most_history_bytes() const;

  Node& node_;
  Ledger& ledger_;
  OwnNote& note_;
  RegionAlarms& alarms_;
  Bases bases_;
  ConflictWatch conflicts_;
  ChangeHistory history_;
  std::vector<Staged> staged_;
  std::vector<ChangeHistory::Key*> late_;  // that the open record's arrivals have made dirty
  bool must_rebuild_;
  std::unique_ptr<Rebuild> rebuild_;
  std::optional<LongValue> long_value_;
  std::unique_ptr<MarkMover> mover_;
  uint64_t moves_ = 0;
  bool hot_ = false;  // a dirty key has too many changes to replay them at once
  // Monotonic.
  const int64_t began_us_;
  int64_t clean_us_, next_move_us_ = 0, next_rebuild_us_ = 0, move_work_us_ = 0;
};

}  // namespace kvorum::server
