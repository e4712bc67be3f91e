#include "server/cluster/members/own_membership.h"

#include <optional>

#include "base/text.h"
#include "server/cluster/links/hello_check.h"

namespace kvorum::server {

using storage::kNobody;
using storage::Lsn;
using storage::NodeId;

void OwnMembership::update() {
  const replication::Replica& replica = cluster_.replica();
  const std::optional<peer::Members>& newest = member_links_.newest_members();
  const bool known = replica.membership_lsn() != Lsn{0} && replica.membership_committed();
  // A node that has just joined finds older memberships in the log, from before it was added.
  const bool told_member = newest && newest->lsn > replica.membership_lsn() &&
                           newest->membership.find(cluster_.identity().node) != nullptr;
  const bool no_member =
      known && !told_member && cluster_.membership().find(cluster_.identity().node) == nullptr;
  const bool removed = cluster_.leader() == kNobody && (no_member || told_removed_);
  if (removed == cluster_.removed()) return;
  cluster_.set_removed(removed);
  if (removed) {
    host_.log(LogLevel::kWarning,
              "this node is no longer a member of its cluster: it refuses reads and writes "
              "(docs/operate/operations.md, Removing a node)");
  } else {
    host_.log(LogLevel::kInfo, "this node is a member of its cluster again");
  }
  changed_();
}

void OwnMembership::told_removed(NodeId by) {
  told_removed_ = true;
  barred_by_ = by;
}

void OwnMembership::leader_found() {
  told_removed_ = false;
  barred_by_ = kNobody;
}

void OwnMembership::link_ready(NodeId peer) {
  waits_for_add_ = false;
  if (barred_by_ == peer) barred_by_ = kNobody;
}

void OwnMembership::link_refused(NodeId peer, std::string_view error) {
  if (cluster_.started()) {
    // A node that is just being added is not known to all members yet.
    const bool was_member = cluster_.membership().find(cluster_.identity().node) != nullptr ||
                            !cluster_.replica().membership_committed();
    if (!error.starts_with(peer::kRemoved) || cluster_.leader() != kNobody || !was_member) return;
    told_removed(peer);
    update();
    return;
  }
  if (waits_for_add_ || error.find("MEMBER ADD") == std::string_view::npos) return;
  waits_for_add_ = true;
  host_.log(LogLevel::kWarning,
            base::concat("node ", peer.value(), " belongs to a cluster that has no member ",
                         cluster_.identity().node.value(), ": to add this node, send MEMBER ADD ",
                         cluster_.identity().node.value(), " <host:port> to any member"));
}

}  // namespace kvorum::server
