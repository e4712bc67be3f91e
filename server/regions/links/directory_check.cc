#include "server/regions/links/directory_check.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/regions/state/quorum_members.h"
#include "server/regions/state/stored_state.h"

namespace kvorum::server {

using storage::RegionId;

namespace {

constexpr std::string_view kDirectoryCheckKey = "regions-copy";

}  // namespace

DirectoryCheck::DirectoryCheck(TaskContext& task, const Ledger& ledger, RegionAlarms& alarms,
                               bool& passed)
    : task_(task),
      ledger_(ledger),
      alarms_(alarms),
      passed_(passed),
      pending_in_log_(!system_string(task.keyspace(), kDirectoryCheckKey).empty()),
      began_us_(task.clock.patience_us()) {
  const bool is_copy = task.log.disk().identity().copied || pending_in_log_;
  passed_ |= !is_copy || !task.cluster.status.only_voter || !ledger.is_member() ||
             awaited({}, false).empty();
}

bool DirectoryCheck::has_waited_since(int64_t since_us) const {
  return task_.clock.patience_us() - since_us > 1000 * task_.options.region_timeout_ms;
}

// A lost record may be in one region alone, so each has to be heard.
std::string_view DirectoryCheck::awaited(const std::vector<Link*>& links,
                                         bool trusts_relays) const {
  std::vector<RegionId> neighbours, their_neighbours;
  for (const Link* link : links) {
    if (!link->sender().knows_all_they_have_of_ours()) {
      return ledger_.table().name_of(link->region());
    }
    neighbours.push_back(link->region());
    const std::vector<RegionId>& direct = link->sender().their_links();
    their_neighbours.insert(their_neighbours.end(), direct.begin(), direct.end());
  }
  std::string_view silent;
  bool any_relayed = false;
  for (const storage::Region& region : ledger_.table().regions) {
    if (region.id == ledger_.self() || std::ranges::count(neighbours, region.id) > 0 ||
        !counts_for_quorums(ledger_.table(), ledger_.progress(), region.id)) {
      continue;
    }
    // It runs and does not link with this region, so a neighbour has all that it has of ours.
    const bool relayed = trusts_relays && std::ranges::count(their_neighbours, region.id) > 0;
    any_relayed |= relayed;
    if (!relayed) silent = region.name;
  }
  // In a ring or a line nothing is heard of distant regions. With quorums all are linked.
  const bool is_distant = any_relayed && task_.options.region_write_quorum == "1";
  return is_distant ? std::string_view() : silent;
}

void DirectoryCheck::tick(const std::vector<Link*>& links) {
  if (passed_) return;
  // A neighbour that has only just linked with a region has yet to get that one's records.
  if (!awaited(links, /*trusts_relays=*/true).empty()) unrelayed_us_ = task_.clock.patience_us();
  const std::string_view name = awaited(links, has_waited_since(unrelayed_us_));
  passed_ = name.empty();
  if (passed_) return alarms_.end("copy");
  if (!has_waited_since(began_us_)) return;
  alarms_.raise("copy", base::concat("this data directory is a copy, and region '", name,
                                     "' has not confirmed that the copy is up to date: bring that "
                                     "region back, or REGION REMOVE it here"));
}

void DirectoryCheck::save() {
  if (pending_in_log_ == pending()) return;
  pending_in_log_ = pending();
  task_.changes.set_system_key(kDirectoryCheckKey, pending() ? "1" : "");
  task_.changes.seal();
}

}  // namespace kvorum::server
