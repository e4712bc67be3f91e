// Follows the committed log of one region. Fails on: a record that is logged twice, before its
// causes, or before its origin has committed it; a write to a database of another region; writes to
// a home database that are no causal chain; contents that are not the replay of the region's
// records.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/regions/region_state.h"
#include "tests/simulation/regions/conflict_model.h"
#include "tests/simulation/regions/record_book.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class RegionChecker {
 public:
  RegionChecker(World& world, RecordBook& book, std::string name);

  void committed(const storage::RecordView& record);
  // Compares the contents with the replay, unless the region is no member or is merging. That also
  // happens by itself, several times a second.
  void check_contents();
  // From now on it only keeps contents and table: a scenario has the region break the rules.
  void stop_judging() { judges_ = false; }

  // --- What the region has committed.
  [[nodiscard]] const storage::ModelContents& contents() const { return contents_; }
  [[nodiscard]] const storage::RegionTable& table() const { return state_.table; }
  [[nodiscard]] bool member() const { return table().stage == storage::RegionStage::kMember; }
  [[nodiscard]] bool merging() const { return state_.merging(); }
  // Of all regions, its own too; with what its copy included.
  [[nodiscard]] const storage::VersionVector& has() const { return has_; }
  [[nodiscard]] const ConflictModel& conflicts() const { return conflicts_; }
  [[nodiscard]] uint64_t long_merges() const { return long_merges_; }
  [[nodiscard]] uint64_t comparisons() const { return comparisons_; }

 private:
  struct State {
    [[nodiscard]] bool merging() const { return progress.shown != progress.logged; }

    storage::RegionTable table;
    storage::RegionProgress progress;
  };

  [[nodiscard]] State state_after(const std::vector<storage::Effect>& effects);
  void read_note(const storage::RecordView& record, const State& next);
  void made(const storage::RegionRecord& record);
  // Null if it breaks a rule.
  const MadeRecord* arrived(const storage::RegionRecord& record, storage::Hlc logged_at);
  void check_rights(const storage::Item& item);
  void check_chain(const MadeRecord& record);
  void check_progress();
  void print(std::string_view verb, const MadeRecord& record) const;
  template <class... Parts>
  void fail(const Parts&... parts) {
    world_.fail("region ", name_, ", lsn ", lsn_.value(), ": ", parts...);
  }

  World& world_;
  RecordBook& book_;
  const std::string name_;
  bool judges_ = true;
  storage::Lsn lsn_{0};
  storage::ModelContents contents_;
  State state_;
  std::optional<storage::NoteReader> notes_;  // set once the region has its id
  storage::VersionVector has_;
  storage::VersionVector logged_;  // has_ without the copy
  std::array<storage::RegionStamp, storage::kLowDatabases> newest_home_write_{};
  std::optional<Replay> stable_;  // as far as no older record can arrive
  ConflictModel conflicts_;
  int64_t next_comparison_us_ = 0;
  uint64_t long_merges_ = 0, comparisons_ = 0;
};

}  // namespace kvorum::simulation
