// Deletes shared keys once they have expired in all regions, and gives an expiry to counters that
// have lost theirs (counter_windows.h). Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/regions/merge/merger.h"
#include "server/regions/state/ledger.h"
#include "server/regions/time/region_time.h"

namespace kvorum::server {

class SharedExpiry {
 public:
  SharedExpiry(TaskContext& task, const Ledger& ledger, Merger& merger, const RegionTime& time)
      : task_(task), ledger_(ledger), merger_(merger), time_(time) {}

  // Logs and seals its own records. `caught_up`: no link is behind, and clients see all received
  // changes. True: more work is ready.
  bool work(bool caught_up, TimeSlice& time);

 private:
  // Keys that expire by this time may be deleted.
  [[nodiscard]] int64_t free_until_ms() const;
  // Applies and logs the change. False if the time slice has run out.
  bool make(const storage::SharedChange& change, TimeSlice& time);

  TaskContext& task_;
  const Ledger& ledger_;
  Merger& merger_;
  const RegionTime& time_;
};

}  // namespace kvorum::server
