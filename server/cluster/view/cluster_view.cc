#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

ClusterStatus ClusterView::status() const {
  if (!started()) return {};
  return {.started = true,
          .removed = removed_,
          .only_voter = only_voter(),
          .has_witness = replica_->has_witness(),
          .voters = voters_,
          .members = membership().members.size(),
          .write_quorum = membership().write_quorum,
          .version = version(),
          .time_unknown = time_unknown(),
          .transferring = leads() && replica_->transferring(),
          .being_removed = being_removed(),
          .membership_busy = leads() && !(replica_->settled() && replica_->membership_committed()),
          .changes_write_rules =
              leads() && !membership().same_write_rules(replica_->committed_membership()),
          .awaited_voters = leads() ? replica_->awaited_voters() : 0};
}

std::string_view ClusterView::role_text() const {
  if (!started()) return "starting";
  if (removed_) return "removed";
  if (replica_->leading()) return is_witness() ? "caretaker" : "leader";
  if (!replica_->is_voter()) return "learner";
  return replica_->role() == replication::Role::kFollower ? "follower" : "candidate";
}

bool ClusterView::keeps_tombstones() const {
  return merges() || (replica_->committed_membership().merges() && !region_);
}

// Clients' writes wait until a change of these rules is committed, and later records travel with
// that commit, on the wire and on disk. So while a change is not known to be committed, all their
// writes were made under the rules before it. Other records, such as expiries, may follow it.
bool ClusterView::tail_is_mergeable() const {
  const replication::Membership* earlier = replica_->earlier_membership();
  return earlier != nullptr ? earlier->merges() && !region_ : merges();
}

std::string ClusterView::leader_address() const {
  if (!started()) return {};
  // If the leader has moved, the link knows its new address before the membership does.
  if (const PeerLink* link = ready_link(leader())) return link->best_address();
  const replication::Member* member = membership().find(leader());
  return member == nullptr ? std::string() : member->address;
}

}  // namespace kvorum::server
