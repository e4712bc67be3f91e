// Who belongs to the cluster: whom this node dials, whom it lets in, and what it does when it is no
// longer a member. docs/replication.md, Membership.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/cluster/links/hello_check.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

using storage::kNobody;
using storage::Lsn;
using storage::NodeId;

namespace {

constexpr storage::Incarnation kUnborn{};
// How long the link to a removed node stays open: for answers that are on their way, and to tell it
// of its removal.
constexpr int64_t kFarewellUs = 1'000'000;
// The founding record: every node has it.
constexpr Lsn kBirth{1};

}  // namespace

void Cluster::do_membership_change() {
  voters_ = membership().voters().size();
  node_.log().wal().set_membership(replica_->membership_lsn());
  // Other nodes may join a node that is alone, if it has an address. It keeps new records in memory
  // for them.
  const auto& members = membership().members;
  node_.log().set_keep_recent(
      std::any_of(members.begin(), members.end(),
                  [](const replication::Member& each) { return !each.address.empty(); }));
  node_.keyspace().keep_tombstones(membership().merges(), node_.log().applied_hlc());
  review_links();
}

// --- Links.

// All known addresses of each node, the most reliable first. The node that answers there has to
// prove who it is, so an outdated address does no harm.
std::map<NodeId, std::vector<std::string>> Cluster::known_addresses() const {
  std::map<NodeId, std::vector<std::string>> known;
  const auto add = [&](NodeId node, const std::string& address) {
    std::vector<std::string>& addresses = known[node];
    if (std::find(addresses.begin(), addresses.end(), address) == addresses.end()) {
      addresses.push_back(address);
    }
  };
  const auto add_members = [&](const replication::Membership& members) {
    for (const replication::Member& each : members.members) add(each.id, each.address);
  };
  // The log may be behind what other nodes have told: this node was away, or has just joined.
  if (newest_members_ &&
      (replica_ == nullptr || newest_members_->lsn > replica_->membership_lsn())) {
    add_members(newest_members_->membership);
  }
  if (replica_ != nullptr) {
    add_members(membership());
    // Keeps the previous members' addresses: the change may be rolled back, and perhaps only a node
    // that it removes can tell us so.
    if (replica_->earlier_membership() != nullptr) add_members(*replica_->earlier_membership());
  }
  // Members may have come back with other addresses than those in the log.
  const bool member = replica_ != nullptr && membership().find(identity_.node) != nullptr;
  const auto configured = parse_peers(node_.options().values().peers);
  CHECK(configured.ok());  // checked at start
  for (const PeerAddress& peer : *configured) {
    if (!member || known.contains(peer.id)) add(peer.id, peer.address);
  }
  known.erase(identity_.node);
  return known;
}

void Cluster::review_links() {
  const std::map<NodeId, std::vector<std::string>> known = known_addresses();
  for (const auto& [peer, link] : links_) {
    if (!known.contains(peer)) closing_links_.try_emplace(peer, 0);
  }
  for (const auto& [peer, addresses] : known) {
    closing_links_.erase(peer);
    const auto link = links_.find(peer);
    if (link == links_.end()) {
      open_link(peer, addresses);
    } else {
      link->second->set_addresses(addresses);
    }
  }
}

void Cluster::drop_link(NodeId peer) {
  links_.erase(peer);
  link_lost(peer);
}

// Closes the connections of nodes that are not members. They were let in while there was no leader,
// or were removed since. When they dial again, they are told.
void Cluster::drop_nonmembers() {
  for (const auto& [id, session] : node_.sessions()) {
    const NodeId peer = session->peer;
    if (peer == kNobody || peer == leader() || links_.contains(peer)) continue;
    session->close_now();
  }
}

void Cluster::look_at_members() {
  update_removed();
  if (!replica_->membership_committed()) return;
  if (std::exchange(reviewed_, replica_->membership_lsn()) != replica_->membership_lsn()) {
    review_links();
    for (const auto& [peer, link] : links_) link->set_next_hello(our_hello());
    node_.log().set_tells_time(version() >= replication::ClusterTime::kSince);
  }
  if (leads() && announced_ != replica_->membership_lsn()) {
    announced_ = replica_->membership_lsn();
    for (const auto& [peer, link] : links_) tell_members(peer);
  }
  const int64_t now_us = node_.clock().monotonic_us();
  const int64_t replies_us = 1000 * node_.options().values().write_timeout_ms;
  std::vector<NodeId> over;
  for (auto& [peer, until_us] : closing_links_) {
    if (until_us == 0) {
      until_us = now_us + kFarewellUs;
      tell_members(peer);
    } else if (now_us >=
               until_us +
                   (node_.forwarding().remote_sessions().owes_replies(peer) ? replies_us : 0)) {
      over.push_back(peer);
    }
  }
  for (const NodeId peer : over) {
    closing_links_.erase(peer);
    drop_link(peer);
  }
  if (!over.empty()) drop_nonmembers();
}

// --- Telling nodes who the members are.

void Cluster::tell_members(NodeId peer) {
  const bool news = replica_->membership_lsn() > kBirth && replica_->membership_committed();
  PeerLink* link = ready_link(peer);
  if (news && link != nullptr) {
    link->send(peer::Members{replica_->membership_lsn(), membership()});
  }
}

void Cluster::handle(Session& session, const peer::Members& members) {
  members_before_vote_[session.id] = members;
  if (newest_members_ && members.lsn <= newest_members_->lsn) return;
  newest_members_ = members;
  if (replica_ == nullptr) {
    review_links();
    return;
  }
  if (members.lsn <= replica_->membership_lsn()) return;
  if (!leads() && members.membership.find(identity_.node) == nullptr) {
    told_removed_ = true;
    barred_by_ = session.peer;
    replica_->step_down();
    do_ready();
  }
  update_removed();
  review_links();
}

// --- Whom this node lets in.

absl::Status Cluster::check_dialler(const peer::Hello& ours, const peer::Hello& theirs) const {
  std::vector<NodeId> known;
  for (const auto& [peer, link] : links_) {
    if (!closing_links_.contains(peer)) known.push_back(peer);
  }
  const bool unknown = std::find(known.begin(), known.end(), theirs.node) == known.end();
  const bool judged = ours.incarnation != kUnborn || theirs.incarnation != kUnborn;
  if (unknown && judged) known.push_back(theirs.node);
  absl::Status status = peer::check_hello(ours, theirs, known);
  return status.ok() && unknown ? check_unknown_node(theirs) : status;
}

// Whether to let in a node that this node does not know as a member. It belongs to this cluster, or
// to none. Its membership may be newer than ours, so while this node has no leader it lets the
// other one in: that may be the next leader.
absl::Status Cluster::check_unknown_node(const peer::Hello& theirs) const {
  if (identity_.incarnation == kUnborn) return absl::OkStatus();
  const std::string id = std::to_string(theirs.node.value());
  if (theirs.incarnation == kUnborn) {
    return absl::FailedPreconditionError(
        base::concat("node id ", id, " is no member: MEMBER ADD lets it in"));
  }
  // The leader that this node follows is a member, even if that membership has not arrived here
  // yet.
  if (replica_ != nullptr && (leader() == kNobody || leader() == theirs.node)) {
    return absl::OkStatus();
  }
  if (replica_ == nullptr || !replica_->membership_committed()) {
    return absl::FailedPreconditionError(base::concat("node id ", id, " is perhaps no member"));
  }
  return absl::NotFoundError(base::concat("node id ", id, " is no member of the cluster"));
}

// --- This node is no member.

void Cluster::link_refused(NodeId peer, std::string_view error) {
  if (replica_ != nullptr) {
    // A node that is just being added is not known to all members yet.
    const bool was_member =
        membership().find(identity_.node) != nullptr || !replica_->membership_committed();
    if (!error.starts_with(peer::kRemoved) || leader() != kNobody || !was_member) return;
    told_removed_ = true;
    barred_by_ = peer;
    update_removed();
    return;
  }
  if (waits_for_add_ || error.find("MEMBER ADD") == std::string_view::npos) return;
  waits_for_add_ = true;
  host_.log(LogLevel::kWarning,
            base::concat("node ", peer.value(), " is a member of a cluster that knows no node ",
                         identity_.node.value(), ": MEMBER ADD ", identity_.node.value(),
                         " <host:port>, said to any of its members, lets it in"));
}

std::string Cluster::forming_waits_for() const {
  if (!waits_for_add_) return birth_->waiting_for();
  return base::concat("MEMBER ADD ", identity_.node.value(),
                      " <host:port> on a member of the cluster");
}

void Cluster::update_removed() {
  const bool known = replica_->membership_lsn() != Lsn{0} && replica_->membership_committed();
  // A node that has just joined finds older memberships in the log, from before it was added.
  const bool told_member = newest_members_ && newest_members_->lsn > replica_->membership_lsn() &&
                           newest_members_->membership.find(identity_.node) != nullptr;
  const bool no_member = known && !told_member && membership().find(identity_.node) == nullptr;
  const bool removed = leader() == kNobody && (no_member || told_removed_);
  if (removed == removed_) return;
  removed_ = removed;
  update_status();
  if (removed) {
    host_.log(LogLevel::kWarning,
              "this node is no member of its cluster any more: it answers neither reads nor writes "
              "and does not campaign (docs/operations.md, Removing a node)");
    node_.dismiss_clients();
  } else {
    host_.log(LogLevel::kInfo, "this node is a member of its cluster again");
  }
  node_.waits().wake_all();
}

}  // namespace kvorum::server
