// The leader's copy of what the log says about the regions, and what follows from it: vectors,
// horizons and places in the log. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "server/engine/node.h"
#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class Ledger {
 public:
  // `saved` is called when the table or the mark has been written.
  Ledger(Node& node, storage::RegionTable table, std::function<void()> saved);

  // Whoever changes one of the three saves it in the same record.
  storage::RegionTable table;
  storage::RegionProgress progress;
  storage::RegionMark mark;
  // These add an effect to the open record, or open one.
  void save_table();
  void save_progress();
  void save_mark();
  // Applies an item to the table, and saves what it has changed. False: see change_table().
  [[nodiscard]] bool change_table(storage::ItemKind kind, std::string_view text,
                                  storage::RegionStamp by);

  [[nodiscard]] storage::RegionId self() const { return table.self; }
  [[nodiscard]] bool is_member() const { return table.stage == storage::RegionStage::kMember; }
  [[nodiscard]] bool table_committed() const { return table_lsn_ <= node_.log().commit().lsn; }

  // --- What this region has.
  // Its newest own record; 0 until this leader has made one.
  [[nodiscard]] storage::Hlc newest_own() const { return newest_own_; }
  [[nodiscard]] storage::VersionVector vector() const;
  // As of the newest record with items, and that record's place.
  [[nodiscard]] const storage::VersionVector& data_vector() const { return data_vector_; }
  [[nodiscard]] storage::Lsn data_lsn() const { return data_lsn_; }
  // Both with this region's own entry.
  struct Committed {
    storage::VersionVector logged, shown;
  };
  // Null until a record of this leader is committed.
  [[nodiscard]] const Committed* committed() const { return committed_ ? &*committed_ : nullptr; }
  // The open record is one of this region's.
  void note_own(storage::Hlc stamp, bool has_items);
  // A leader that cannot make a record has found the newest one in the log.
  void note_found_own(storage::Hlc stamp);
  void note_arrived(const storage::RegionRecord& record);
  // Call it at the end of each turn, when no record is open.
  void follow_commit();

  // --- What the others have.
  // A record of it has arrived within region-timeout-ms, or this leader is younger than that.
  [[nodiscard]] bool is_present(storage::RegionId region) const;
  // The same, and that record was not for an earlier leader.
  [[nodiscard]] bool was_heard(storage::RegionId region) const {
    return heard_us_.contains(region) && progress.has_joined(region) && is_present(region);
  }
  [[nodiscard]] int64_t silent_us(storage::RegionId region) const;
  // What the records of the region tell that it has.
  [[nodiscard]] storage::VersionVector known_of(storage::RegionId region) const;
  // Every region shows all records up to this stamp, and has said so.
  [[nodiscard]] storage::Hlc horizon() const;
  // No record up to this stamp can come from a region that is present, those named aside.
  [[nodiscard]] storage::Hlc arrived_until(std::span<const storage::RegionId> aside = {}) const;
  [[nodiscard]] bool all_present() const;

  // --- Places in the log.
  // After the newest record, which is one of this region's.
  void add_checkpoint();
  // A reader of the backlog has passed this place. So the next one need not begin at the floor.
  void note_passed(storage::Lsn lsn, const storage::VersionVector& vector);
  // The newest one that is not after the horizon; null: none since the mark.
  [[nodiscard]] const storage::Checkpoint* settled_checkpoint() const;
  // The newest one before which a region with this vector lacks nothing; null: it lacks records
  // before the floor.
  [[nodiscard]] const storage::Checkpoint* checkpoint_for(const storage::VersionVector& has) const;
  // For how long it has lacked a record of this region, at least.
  [[nodiscard]] int64_t lag_ms(const storage::VersionVector& has) const;

 private:
  struct TimedCheckpoint {
    storage::Checkpoint place;
    int64_t made_us = 0;  // monotonic
  };

  void save(std::string_view key, std::string_view value);

  Node& node_;
  const std::function<void()> saved_;
  const int64_t began_us_;  // TurnClock::patience_us(), as heard_us_
  absl::btree_map<storage::RegionId, int64_t> heard_us_;
  storage::Hlc newest_own_{0};
  // The horizon by `table` and `progress` alone. It takes a look at each pair of regions, and each
  // turn asks for it.
  mutable std::optional<storage::Hlc> told_horizon_;
  storage::VersionVector data_vector_;
  std::optional<Committed> committed_;
  storage::Lsn data_lsn_, table_lsn_;
  bool vector_changed_ = true;
  std::deque<std::pair<storage::Lsn, Committed>> uncommitted_;
  std::deque<TimedCheckpoint> checkpoints_;                    // after the floor
  absl::btree_map<storage::Lsn, storage::Checkpoint> passed_;  // the same; without stamps
};

}  // namespace kvorum::server
