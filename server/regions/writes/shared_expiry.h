// Frees shared keys when they are due by the clocks of all regions that this one has heard. So a
// clock that is ahead hides keys in its own region, but destroys none. Belongs to the loop.
#pragma once

#include <cstdint>

#include "absl/container/btree_map.h"
#include "server/engine/node.h"
#include "server/regions/merge/merger.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class SharedExpiry {
 public:
  SharedExpiry(Node& node, const Ledger& ledger, Merger& merger)
      : node_(node), ledger_(ledger), merger_(merger), began_us_(node.clock().patience_us()) {}

  // The region's time of day has just arrived.
  void note_time(storage::RegionId region, int64_t time_ms);
  // By how much its clock is ahead of this region's; nullopt: not known.
  [[nodiscard]] std::optional<int64_t> ahead_ms(storage::RegionId region) const;
  // Makes records of its own. True: there is more to do at once.
  bool work(TimeSlice& time);

 private:
  // Keys that expire by then may be freed.
  [[nodiscard]] int64_t free_until_ms() const;

  Node& node_;
  const Ledger& ledger_;
  Merger& merger_;
  const int64_t began_us_;
  // Its time of day minus this node's monotonic time: that holds if this region's clock jumps.
  absl::btree_map<storage::RegionId, int64_t> offsets_ms_;
};

}  // namespace kvorum::server
