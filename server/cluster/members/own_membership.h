// Whether this node is a member of its cluster, by its log and by what other nodes say: it may wait
// to be added, or have been removed. docs/internals/replication.md, Membership. Belongs to the
// loop.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "server/cluster/members/member_links.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"

namespace kvorum::server {

class OwnMembership {
 public:
  // `changed` is called when ClusterView::removed() has changed.
  OwnMembership(ClusterView& cluster, const MemberLinks& member_links, Host& host,
                std::function<void()> changed)
      : cluster_(cluster), member_links_(member_links), host_(host), changed_(std::move(changed)) {}

  // Decides ClusterView::removed(). REQUIRES: the cluster has started.
  void update();
  // A member has said that this node is not a member. update() has to follow.
  void told_removed(storage::NodeId by);
  // Call when a leader is known: discards earlier reports of this node's removal.
  void leader_found();
  void link_ready(storage::NodeId peer);
  void link_refused(storage::NodeId peer, std::string_view error);

  bool may_campaign() const { return barred_by_ == storage::kNobody; }
  // True before the start if a member has refused this node as unknown: it needs a MEMBER ADD.
  bool waits_for_add() const { return waits_for_add_; }

 private:
  ClusterView& cluster_;
  const MemberLinks& member_links_;
  Host& host_;
  const std::function<void()> changed_;
  bool told_removed_ = false;  // told_removed() was called, and leader_found() not since
  // The member that reported the removal, wrongly if its log was behind. This node does not
  // campaign until that member accepts its connection, or until there is a leader.
  storage::NodeId barred_by_{0};
  bool waits_for_add_ = false;
};

}  // namespace kvorum::server
