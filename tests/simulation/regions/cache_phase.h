// The end of one seed in three: the regions become a cache, with one of the eviction policies.
//
// Random commands and faults meet evictions first; the replay then lets an eviction remove only
// what its region had seen (record_book.h). In the calm that follows, keys that are read in just
// one region have to stay, and the regions must not evict more than was written. A delete during a
// cut has to remove the key that it could not see.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/simulation/regions/random_load.h"
#include "tests/simulation/regions/region_nemesis.h"

namespace kvorum::simulation {

class CachePhase {
 public:
  explicit CachePhase(Federation& federation);

  // REQUIRES: all is healed, and nobody expects any key to stay.
  void run();

 private:
  // Fails the seed unless the command is executed.
  std::string demand(Site& site, const Words& words);
  void set_policy();
  void set_limits(size_t bytes);
  void fill(Site& site, std::string_view prefix, int first, int count);
  [[nodiscard]] size_t used_bytes(const Site& site) const;
  void evict_under_faults();
  void evict_in_calm();
  void delete_unseen_key();

  Federation& federation_;
  World& world_;
  Random random_;
  std::vector<Site*> sites_;  // those that stay
  std::string_view policy_;
  // Their events outlast run().
  std::optional<RegionNemesis> nemesis_;
  std::optional<RandomLoad> load_;
};

}  // namespace kvorum::simulation
