// Keeps the links in line with the membership: dials the members, tells them who the members are,
// and hangs up on nodes that were removed. docs/internals/replication.md, Membership. Belongs to
// the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/cluster/links/peer_links.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/members/peers_check.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/members/whereabouts.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class MemberLinks {
 public:
  // Whether replies for the peer's clients are still unsent.
  using OwesReplies = std::function<bool(storage::NodeId peer)>;

  MemberLinks(const ClusterView& cluster, PeerLinks& links, PeerSessions& sessions,
              const VersionKeeper& versions, Whereabouts& whereabouts, Host& host,
              const Options& options, const TurnClock& clock, RecordLog& log,
              OwesReplies owes_replies)
      : cluster_(cluster),
        links_(links),
        sessions_(sessions),
        versions_(versions),
        whereabouts_(whereabouts),
        options_(options),
        clock_(clock),
        log_(log),
        owes_replies_(std::move(owes_replies)),
        peers_check_(cluster, host, options) {}

  // The link to a peer that has joined our cluster and may be sent records of our log. Else null.
  PeerLink* member_link(storage::NodeId peer) const;
  // The peer was removed: its link is only kept for a moment.
  bool closing(storage::NodeId peer) const { return closing_links_.contains(peer); }

  // See Whereabouts. REQUIRES: the cluster has started.
  bool may_be_copy() const { return whereabouts_.may_be_copy(cluster_.membership(), configured_); }
  DeclaredList configured() const { return configured_; }

  // Stores a membership that a peer has reported. False if it is not newer than the stored one.
  bool note(const peer::Members& members);
  // The newest membership that peers have reported. May be newer than this node's log.
  const std::optional<peer::Members>& newest_members() const { return newest_members_; }
  // REQUIRES: the cluster has started.
  void tell_members(storage::NodeId peer);

  // Updates the links. Call when the membership or newest_members() has changed.
  void review();
  // Rises with each change of the membership, configured() or may_be_copy().
  uint64_t reviews() const { return reviews_; }
  // Closes incoming connections of non-members, which were admitted while there was no leader or
  // have been removed since. Such a node learns that it is not a member when it reconnects.
  void drop_nonmembers();
  // REQUIRES: the cluster has started.
  void tick();

 private:
  std::map<storage::NodeId, std::vector<std::string>> known_addresses() const;

  const ClusterView& cluster_;
  PeerLinks& links_;
  PeerSessions& sessions_;
  const VersionKeeper& versions_;
  Whereabouts& whereabouts_;
  const Options& options_;
  const TurnClock& clock_;
  RecordLog& log_;
  const OwesReplies owes_replies_;
  PeersCheck peers_check_;
  std::vector<std::string> reviewed_peers_;  // the option `peers` that the links match
  std::vector<PeerAddress> configured_;      // the same, parsed
  // Links to nodes that were removed, and when to close them; 0: the removal is not committed yet.
  std::map<storage::NodeId, int64_t> closing_links_;
  std::optional<peer::Members> newest_members_;
  uint64_t reviews_ = 0;
  storage::Lsn reviewed_{0};   // committed membership that the links match
  storage::Lsn announced_{0};  // as leader: the newest membership sent to all peers
};

}  // namespace kvorum::server
