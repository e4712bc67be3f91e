#include "server/regions/state/quorum_members.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"

namespace kvorum::server {

using storage::Region;
using storage::RegionId;
using storage::RegionProgress;
using storage::RegionTable;

namespace {

using QuorumMembers = absl::InlinedVector<const Region*, storage::kMaxRegions>;  // by rising id

// Every majority of the members before the newest one has a region that counts it.
bool newest_join_is_known(const RegionTable& table, const RegionProgress& progress,
                          const QuorumMembers& members) {
  const auto knowing = std::count_if(members.begin(), members.end() - 1, [&](const Region* each) {
    return has_seen_join(table, progress, each->id, members.back()->id);
  });
  return 2 * static_cast<size_t>(knowing) >= members.size() - 1;
}

// A majority of the other members has confirmed it.
bool removal_is_known(const Region& removed, const QuorumMembers& members) {
  const auto knowing = std::count_if(members.begin(), members.end(), [&](const Region* each) {
    return std::ranges::count(removed.removal_confirmed_by, each->id) > 0;
  });
  return 2 * static_cast<size_t>(knowing) > members.size() - 1;
}

// Drops one removed region whose removal is known among the members before the newest one, and
// also among all: other regions may go by either. False if there is none.
bool drop_removal_known_before_join(QuorumMembers& members) {
  const QuorumMembers earlier(members.begin(), members.end() - 1);
  const auto* const known = std::find_if(earlier.begin(), earlier.end(), [&](const Region* each) {
    return each->removed && removal_is_known(*each, earlier) && removal_is_known(*each, members);
  });
  if (known == earlier.end()) return false;
  members.erase(members.begin() + (known - earlier.begin()));
  return true;
}

}  // namespace

bool counts_for_quorums(const RegionTable& table, const RegionProgress& progress, RegionId region) {
  return !table.find(region)->removed && (region == table.self || progress.has_joined(region));
}

bool has_seen_join(const RegionTable& table, const RegionProgress& progress, RegionId region,
                   RegionId joiner) {
  if (region == table.self) return joiner == region || progress.has_joined(joiner);
  const auto heard = progress.heard.find(region);
  return heard != progress.heard.end() && heard->second.seen[joiner] != storage::Hlc{0};
}

// Majorities of two sets overlap if the sets differ by one region. So a change counts at once, but
// only after the one before it is known well enough.
size_t quorum_members(const RegionTable& table, const RegionProgress& progress) {
  QuorumMembers members;
  for (const Region& region : table.regions) {
    if (region.id == table.self || (!region.gone && progress.has_joined(region.id))) {
      members.push_back(&region);
    }
  }
  const auto is_removed = [](const Region* each) { return each->removed; };
  if (members.size() <= 1) return 1;
  // Regions that were removed before the join never report it, so it must not wait for them.
  while (!newest_join_is_known(table, progress, members)) {
    if (!drop_removal_known_before_join(members)) return members.size();
  }
  while (true) {
    auto* const known = std::ranges::find_if(members, [&](const Region* each) {
      return each->removed && removal_is_known(*each, members);
    });
    if (known == members.end()) break;
    members.erase(known);
  }
  return members.size() - (std::ranges::any_of(members, is_removed) ? 1 : 0);
}

}  // namespace kvorum::server
