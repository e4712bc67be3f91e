// The leader's working copy of the stored region state (storage/regions/region_state.h), and what
// it derives from that: version vectors, the horizon and log checkpoints. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "server/engine/keys/task_context.h"
#include "storage/regions/region_record.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

class Ledger {
 public:
  // `saved` is called when the table or the mark has been written.
  Ledger(TaskContext& task, storage::RegionTable table, std::function<void()> saved);

  [[nodiscard]] const storage::RegionTable& table() const { return table_; }
  [[nodiscard]] const storage::RegionProgress& progress() const { return progress_; }
  [[nodiscard]] const storage::RegionMark& mark() const { return mark_; }

  // --- Each of these adds effects to the open record, or opens one.
  // A region never returns to an earlier stage.
  void set_stage(storage::RegionStage stage);
  // The floor never moves back: the log before it may be gone.
  void set_mark(storage::RegionMark mark);
  // A joiner has its copy. `source` is the mark of the region that has sent it.
  void begin_with_copy(storage::RegionTable table, const storage::RegionMark& source);
  // Has to follow note_arrived() and note_shown(), in the same record.
  void save_progress();
  // Applies an item to the table, and saves the result. False: see storage::change_table().
  [[nodiscard]] bool change_table(storage::ItemKind kind, std::string_view text,
                                  storage::RegionStamp by);

  [[nodiscard]] storage::RegionId self() const { return table_.self; }
  [[nodiscard]] bool is_member() const { return table_.stage == storage::RegionStage::kMember; }
  [[nodiscard]] bool table_committed() const { return table_lsn_ <= task_.log.commit().lsn; }

  // --- What this region has.
  // The stamp of this region's newest record; 0 until this leader has made or found one.
  [[nodiscard]] storage::Hlc newest_own() const { return newest_own_; }
  [[nodiscard]] storage::VersionVector vector() const;
  // Like vector(), but ignoring heartbeats (records without items); and the lsn of its last change.
  [[nodiscard]] const storage::VersionVector& data_vector() const { return data_vector_; }
  [[nodiscard]] storage::Lsn data_lsn() const { return data_lsn_; }
  // The committed vectors of RegionProgress, each with an entry for this region added.
  struct Committed {
    storage::VersionVector logged, shown;
  };
  // Null until this leader knows a committed state.
  [[nodiscard]] const Committed* committed() const { return committed_ ? &*committed_ : nullptr; }
  // Notes that the open record originates here, and will be sent to other regions.
  void note_own(storage::Hlc stamp, bool has_items);
  // Sets newest_own() from the log, for a leader that cannot write (see OwnRecordSearch).
  void note_found_own(storage::Hlc stamp);
  void note_arrived(const storage::RegionRecord& record);
  // Clients can see all that has arrived from `region`. Returns false if nothing changed.
  bool note_shown(storage::RegionId region);
  // Call it at the end of each turn, when no record is open.
  void follow_commit();

  // --- What the other regions have.
  // True if a record of `region` has arrived, or this leadership began, within region-timeout-ms.
  [[nodiscard]] bool is_present(storage::RegionId region) const;
  // Like is_present(), but this leader must itself have received a record of `region`.
  [[nodiscard]] bool was_heard(storage::RegionId region) const {
    return heard_us_.contains(region) && progress_.has_joined(region) && is_present(region);
  }
  [[nodiscard]] int64_t silent_us(storage::RegionId region) const;
  // The records that `region` has, according to its own newest record here.
  [[nodiscard]] storage::VersionVector known_of(storage::RegionId region) const;
  // The stamp up to which every region has reported all records as visible to its clients.
  [[nodiscard]] storage::Hlc horizon() const;
  // The stamp up to which all records of the present regions have arrived, ignoring `aside`.
  [[nodiscard]] storage::Hlc arrived_until(std::span<const storage::RegionId> aside = {}) const;
  [[nodiscard]] bool all_present() const;

  // --- Checkpoints: log positions at which a reader of region records can start.
  // Adds a checkpoint at the end of the log. REQUIRES: the last record originates here.
  void add_checkpoint();
  // Remembers a position that a reader has reached, so that the next need not start at mark.floor.
  void note_passed(storage::Lsn lsn, const storage::VersionVector& vector);
  // The newest checkpoint at or before the horizon; null if there is none since the mark.
  [[nodiscard]] const storage::Checkpoint* settled_checkpoint() const;
  // The newest checkpoint before which a region with the vector `has` lacks nothing. Null if that
  // region lacks records before mark.floor.
  [[nodiscard]] const storage::Checkpoint* checkpoint_for(const storage::VersionVector& has) const;
  // For at least how long a region with the vector `has` has lagged behind this region's writes.
  [[nodiscard]] int64_t lag_ms(const storage::VersionVector& has) const;

 private:
  struct TimedCheckpoint {
    storage::Checkpoint place;
    int64_t made_us = 0;  // monotonic
  };

  void save_table();
  void save_mark();

  // Between records, these three equal what the keyspace has.
  storage::RegionTable table_;
  storage::RegionProgress progress_;  // `logged` covers `shown`
  storage::RegionMark mark_;
  bool progress_unsaved_ = false;
  TaskContext& task_;
  const std::function<void()> saved_;
  const int64_t began_us_;  // TurnClock::patience_us(), as heard_us_
  absl::btree_map<storage::RegionId, int64_t> heard_us_;
  storage::Hlc newest_own_{0};
  // Caches the part of horizon() that depends on `table` and `progress`: it is quadratic in the
  // number of regions, and needed in every turn of the loop.
  mutable std::optional<storage::Hlc> told_horizon_;
  storage::VersionVector data_vector_;
  std::optional<Committed> committed_;
  storage::Lsn data_lsn_, table_lsn_;
  bool vector_changed_ = true;
  std::deque<std::pair<storage::Lsn, Committed>> uncommitted_;
  std::deque<TimedCheckpoint> checkpoints_;                    // after the floor, by rising lsn
  absl::btree_map<storage::Lsn, storage::Checkpoint> passed_;  // from note_passed(); hlc is 0
};

}  // namespace kvorum::server
