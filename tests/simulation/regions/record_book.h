// All records that their regions have committed, and what a replay of some of them gives.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "storage/regions/region_record.h"
#include "tests/simulation/regions/shared_model.h"

namespace kvorum::simulation {

struct MadeRecord {
  // REQUIRES: the items are whole.
  void for_each_item(absl::FunctionRef<void(const storage::Item&)> visit) const;
  void for_each_change(absl::FunctionRef<void(const storage::SharedChange&)> visit) const;

  storage::RegionStamp stamp;
  storage::Hlc previous{0};
  storage::ExpiryMs time_ms = 0;
  storage::VersionVector seen;  // as the record says
  storage::VersionVector had;   // what its region's log held before it, its own records too
  std::string items;
  // What its region showed of the keys that it evicts, by database and key.
  std::map<std::pair<int, std::string>, SharedValue> evicted = {};
};

struct RecordBook {
  // The newest record of the region with these bytes in its items; null: there is none.
  [[nodiscard]] const MadeRecord* find(storage::RegionId region, std::string_view bytes) const;

  storage::ModelContents before_creation;  // of the first region
  std::map<storage::RegionStamp, MadeRecord> records;
  bool clock_was_wrong = false;  // at some running node
};

// "region:stamp", for messages.
[[nodiscard]] std::string describe(storage::RegionStamp stamp);

// The clients' databases after records, applied in the order of their stamps.
class Replay {
 public:
  explicit Replay(const RecordBook& book) : book_(&book), homes_(book.before_creation) {}

  // Goes on with the records that `vector` covers, up to the stamp `until`.
  void advance(const storage::VersionVector& vector, storage::Hlc until);
  [[nodiscard]] storage::Hlc until() const { return until_; }
  // The first thing in which a region's contents differ from it; empty: they are equal.
  [[nodiscard]] std::string difference(const storage::ModelContents& contents) const;

 private:
  void apply(const storage::Item& item, const MadeRecord& record);

  const RecordBook* book_;
  storage::Hlc until_{0};
  storage::ModelContents homes_;
  // Takes the place of the database in `homes_`, from its first change on.
  std::array<std::optional<SharedKeys>, storage::kLowDatabases> shared_;
};

// The first key that differs in type, value or expiry; empty: none does.
[[nodiscard]] std::string first_difference(const storage::ModelDatabase& found,
                                           const storage::ModelDatabase& expected);

}  // namespace kvorum::simulation
