// Frees shared keys when they are due in all regions, and gives an expiry to counters that have
// lost theirs (counter_windows.h). Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/node.h"
#include "server/regions/merge/merger.h"
#include "server/regions/state/ledger.h"
#include "server/regions/time/region_time.h"

namespace kvorum::server {

class SharedExpiry {
 public:
  SharedExpiry(Node& node, const Ledger& ledger, Merger& merger, const RegionTime& time)
      : node_(node), ledger_(ledger), merger_(merger), time_(time) {}

  // Makes records of its own. `caught_up`: clients see all that the links have to bring. True:
  // there is more to do at once.
  bool work(bool caught_up, TimeSlice& time);

 private:
  // Keys that expire by then may be freed.
  [[nodiscard]] int64_t free_until_ms() const;
  // False: the time is over.
  bool make(const storage::SharedChange& change, TimeSlice& time);

  Node& node_;
  const Ledger& ledger_;
  Merger& merger_;
  const RegionTime& time_;
};

}  // namespace kvorum::server
