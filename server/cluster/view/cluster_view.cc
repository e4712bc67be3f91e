#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

ClusterStatus ClusterView::status() const {
  if (!started()) return {};
  return {.started = true,
          .removed = removed_,
          .only_voter = only_voter(),
          .voters = voters_,
          .members = membership().members.size(),
          .write_quorum = membership().write_quorum,
          .version = version(),
          .time_unknown = time_unknown(),
          .transferring = leads() && replica_->transferring(),
          .being_removed = being_removed()};
}

std::string ClusterView::leader_address() const {
  if (!started()) return {};
  // If the leader has moved, the link knows its new address before the membership does.
  if (const PeerLink* link = ready_link(leader())) return link->address();
  const replication::Member* member = membership().find(leader());
  return member == nullptr ? std::string() : member->address;
}

}  // namespace kvorum::server
