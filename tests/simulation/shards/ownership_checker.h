// Judges what the shards commit: no slot has two owners, and a new owner begins with exactly the
// keys that the last one ended with.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "storage/shards/shard_map.h"
#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class OwnershipChecker {
 public:
  explicit OwnershipChecker(Federation& federation);

  // Null while the slot has no owner.
  [[nodiscard]] Site* owner_of(size_t slot) const;
  // All moves have ended, all slots have owners, and no hidden key is left.
  [[nodiscard]] bool at_rest() const;
  [[nodiscard]] bool is_even() const;

 private:
  struct Committed {
    storage::Stamp stamp;
    storage::ShardMap map;
    storage::SlotSet owned;
  };

  void look_at(const Site& site);
  void compare_arrived(const Site& site, const storage::SlotSet& slots);

  Federation& federation_;
  std::vector<Committed> sites_;
  storage::ModelDatabase released_;  // the keys of the slots without an owner
};

}  // namespace kvorum::simulation
