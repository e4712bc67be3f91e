// Finds out whether a region of one node that runs on a copy of its data directory lacks records
// that it had sent. Until that is known it takes no writes and exchanges no records: a region that
// took its new records could never link again with one that has the lost ones. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "server/engine/node.h"
#include "server/regions/links/link.h"
#include "server/regions/state/alarms.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class DirectoryCheck {
 public:
  // `passed` outlives this leadership, so that the check is made only once.
  DirectoryCheck(Node& node, const Ledger& ledger, RegionAlarms& alarms, bool& passed);

  [[nodiscard]] bool pending() const { return !passed_; }
  void tick(const std::vector<Link*>& links);
  // Makes a record if the log does not say yet whether the check is pending. The next start would
  // not see that the directory is a copy. REQUIRES: no record is open, and one may be made.
  void save();

 private:
  // The name of a region that may have a lost record; empty: there is none.
  [[nodiscard]] std::string_view awaited(const std::vector<Link*>& links, bool trusts_relays) const;
  [[nodiscard]] bool has_waited_since(int64_t since_us) const;

  Node& node_;
  const Ledger& ledger_;
  RegionAlarms& alarms_;
  bool& passed_;
  bool pending_in_log_;
  const int64_t began_us_;            // TurnClock::patience_us()
  int64_t unrelayed_us_ = began_us_;  // when some region was last linked with no neighbour
};

}  // namespace kvorum::server
