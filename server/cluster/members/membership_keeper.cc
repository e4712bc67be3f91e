#include "server/cluster/members/membership_keeper.h"

#include "server/cluster/members/membership_change.h"

namespace kvorum::server {

using replication::Member;
using replication::Membership;

std::optional<Membership> MembershipKeeper::next(const replication::Replica& replica,
                                                 const Find& find, uint32_t noted_by_all) {
  if (!may_change_membership(replica).ok()) return std::nullopt;
  Membership changed = replica.membership();
  for (Member& member : changed.members) {
    if (member.id == replica.id()) continue;
    const std::optional<Found> found = find(member.id);
    if (!found.has_value()) continue;
    if (member.instance != found->instance) {
      member.instance = found->instance;
      member.voter = false;
      return changed;
    }
    if (member.address != found->address) {
      member.address = found->address;
      return changed;
    }
    if (!member.voter && !member.stays_learner && caught_up(replica, member.id)) {
      member.voter = true;
      return changed;
    }
  }
  if (noted_by_all <= changed.version) return std::nullopt;
  changed.version = noted_by_all;
  return changed;
}

}  // namespace kvorum::server
