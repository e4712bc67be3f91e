// The state that all cluster components read: this node's identity, the leader, the members and the
// links to them. A base class of Cluster, so that components need not depend on all of Cluster.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "replication/replica.h"
#include "server/cluster/links/peer_links.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/log/record_log.h"
#include "storage/log/identity.h"

namespace kvorum::server {

class ClusterView {
 public:
  ClusterView(const ClusterView&) = delete;
  ClusterView& operator=(const ClusterView&) = delete;

  // --- At any time.
  const storage::Identity& identity() const { return identity_; }
  // True once the log is loaded and the Raft state machine, replica(), exists.
  bool started() const { return replica_ != nullptr; }
  // True if this node is the leader, has applied its whole log, and may accept writes.
  bool leads() const { return log_.leading(); }
  // The node that executes writes; 0: none is known, or a witness was elected.
  storage::NodeId leader() const { return is_witness(elected()) ? storage::kNobody : elected(); }
  // The node that sends the log: the leader, or a caretaker. That is a witness which was elected,
  // and only brings a data node up to date.
  storage::NodeId elected() const { return started() ? replica_->leader() : storage::kNobody; }
  bool is_caretaker() const { return is_witness() && replica_->leading(); }
  // False until started().
  bool is_witness(storage::NodeId node) const { return started() && replica_->is_witness(node); }
  bool is_witness() const { return is_witness(identity_.node); }
  std::string leader_address() const;  // host:port; empty: no leader known
  // True if this node leads but does not know the cluster time yet, because the clocks reported so
  // far disagree. Commands that need the time cannot run until more voters have answered.
  bool time_unknown() const { return leads() && !replica_->time().known(); }
  // This node leads only until its removal is committed. Writes should wait for the next leader.
  bool being_removed() const { return leads() && !replica_->is_voter(); }
  // As far as this node knows, it is no longer a member, and it has no leader. It answers neither
  // reads nor writes and does not campaign.
  bool removed() const { return removed_; }
  // There has been no leader to ask for longer than an election takes. Commands that need one are
  // refused at once, until there is.
  bool outage() const { return outage_; }
  // Why this outage cannot end without an operator, and what helps. Empty: it may end.
  const std::string& why_cannot_elect() const { return why_cannot_elect_; }
  std::string_view role_text() const;  // as INFO and the metrics show it
  size_t voters() const { return voters_; }
  // According to this node's log, which may have lost a newer membership: see leads_alone().
  bool only_voter() const { return voters_ == 1 && replica_->is_voter(); }
  // True if this node is the only voter and leads, or soon will if its disk has room. False if disk
  // damage has destroyed records that no other node has: then it never leads.
  bool leads_alone() const {
    return only_voter() && (!replica_->doubtful() || replica_->may_waive_doubt());
  }
  // What the engine needs to know of the cluster. Node::cluster_status() is always an equal copy.
  ClusterStatus status() const;

  // --- Links.
  const PeerLinks::Map& links() const { return links_.all(); }
  // The link to a peer, if it is up. Null if not, and for this node and nodes that are not members.
  PeerLink* ready_link(storage::NodeId peer) const {
    PeerLink* link = links_.find(peer);
    return link != nullptr && link->ready() ? link : nullptr;
  }
  // Sends a short message, or drops it if the link is down.
  void send_to(storage::NodeId to, const peer::Message& message) const {
    if (PeerLink* link = ready_link(to)) link->send(message);
  }

  // --- REQUIRES: started().
  const replication::Replica& replica() const { return *replica_; }
  storage::Term term() const { return replica_->term(); }
  const replication::Membership& membership() const { return replica_->membership(); }
  int64_t heartbeat_us() const { return replica_->heartbeat_us(); }
  int64_t election_timeout_us() const { return replica_->election_timeout_us(); }
  bool is_region() const { return region_; }
  // True if orphans (records that a deposed leader had to drop) are merged, not only saved. Never
  // in a multi-region setup: other regions would take a merged orphan for a new write.
  bool merges() const { return membership().merges() && !region_; }
  // True while merges(), and until a change that turns merging off is committed.
  bool keeps_tombstones() const;
  // Whether the uncommitted writes in this log may be merged if a new leader truncates them.
  bool tail_is_mergeable() const;
  // The cluster's version; a standalone node has one too. The log, snapshots and backups contain
  // nothing that a later version introduced (storage/disk/cluster_version.h). It never falls, but a
  // node that has just started or become leader may not know the newest one before
  // replica().settled().
  uint32_t version() const { return replica_->version(); }
  // The time of day to write into records and snapshots. While it is not known, this is the newest
  // time in the log: a wrong clock's time would be believed after the next start.
  uint64_t time_to_write_ms() const {
    return replica_->time().known() ? static_cast<uint64_t>(clock_.now_ms()) : log_.time_ms();
  }
  // Sends followers the commit lsn soon. Call after sending one something that refers to a newer
  // commit than it knows. Const because it changes nothing in this view.
  void tell_commit() const { replica_->tell_commit(); }

  // --- Each setter is only for the component named beside it. All others get a const view.
  void set_replica(replication::Replica& replica) { replica_ = &replica; }  // ReplicaDriver
  void set_removed(bool removed) { removed_ = removed; }                    // OwnMembership
  void set_outage(bool outage) { outage_ = outage; }                        // LeaderWatch
  void set_why_cannot_elect(std::string why) { why_cannot_elect_ = std::move(why); }  // LeaderWatch

 protected:
  ClusterView(Host& host, const TurnClock& clock, RecordLog& log, PeerLinks::Events events)
      : clock_(clock), log_(log), links_(host, std::move(events)) {}
  ~ClusterView() = default;

  const TurnClock& clock_;
  RecordLog& log_;
  PeerLinks links_;
  storage::Identity identity_;
  size_t voters_ = 0;    // of membership()
  bool region_ = false;  // RegionStatus::active, as of the last turn's end

 private:
  replication::Replica* replica_ = nullptr;
  bool removed_ = false;
  bool outage_ = false;
  std::string why_cannot_elect_;
};

}  // namespace kvorum::server
