// Checks whether a single-node region that was started on a copy of its data directory has lost
// records that it had sent. Until the check passes, the region accepts no writes and exchanges no
// records: a region that got its new records could never link again with one that has the lost
// ones. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/regions/links/link.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class DirectoryCheck {
 public:
  // `passed` outlives this leadership, so that the check is made only once.
  DirectoryCheck(TaskContext& task, const Ledger& ledger, RegionAlarms& alarms, bool& passed);

  [[nodiscard]] bool pending() const { return !passed_; }
  void tick(const std::vector<Link*>& links);
  // Logs whether the check is pending, if that has changed: after a restart the directory no longer
  // looks like a copy. REQUIRES: no record is open, and one may be made.
  void save();

 private:
  // The name of a region that may have a lost record; empty: there is none.
  [[nodiscard]] std::string_view awaited(const std::vector<Link*>& links, bool trusts_relays) const;
  [[nodiscard]] bool has_waited_since(int64_t since_us) const;

  TaskContext& task_;
  const Ledger& ledger_;
  RegionAlarms& alarms_;
  bool& passed_;
  bool pending_in_log_;
  const int64_t began_us_;            // TurnClock::patience_us()
  int64_t unrelayed_us_ = began_us_;  // when a region was last awaited even counting relays
};

}  // namespace kvorum::server
