// Exchanges hints between members: their priorities for leadership, which members are silent,
// who is a witness, who writes a snapshot, where the archive ends, which members they declare,
// and which commands they have renamed. No vote or commit depends on these hints. Belongs to the
// loop.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class Standings {
 public:
  Standings(const ClusterView& cluster, ReplicaDriver& driver, const Options& options,
            const TurnClock& clock)
      : cluster_(cluster),
        driver_(driver),
        options_(options),
        clock_(clock),
        own_{.priority = static_cast<uint32_t>(options.replica_priority),
             .announced = options.replica_announced,
             .witness = options.witness} {}

  void receive(storage::NodeId from, const peer::Standing& standing);
  // REQUIRES, for all methods below: the cluster has started.
  void link_ready(storage::NodeId peer) const;
  void tick();

  // Marks the next leader as deliberately chosen, so that replica-priority does not replace it.
  void choose_next_leader();
  // Undoes choose_next_leader() if this node still leads.
  void hand_over_ended();
  // True if choose_next_leader() marked this term's leader, and no priority has changed since.
  bool leader_was_chosen() const { return chosen_term_ == cluster_.term(); }
  // True if the leader has not heard from the member for an election timeout.
  bool is_silent(storage::NodeId member) const;
  // The last known value of the member's option replica-announced.
  bool is_announced(storage::NodeId member) const;
  void set_declared(uint64_t digest);                   // see declared_members.h
  void set_renamed(std::vector<std::string> commands);  // see PeerRenames
  void set_snapshot(peer::Standing::Snapshot state);
  void set_data_bytes(uint64_t bytes);  // see Witnesses
  uint64_t data_bytes() const { return own_.data_bytes; }
  // See ClusterStorage for these two.
  void announce_archive_hold(storage::Lsn first, storage::Lsn archives_from);
  std::optional<storage::Lsn> leaders_archive_hold() const;
  // Whether the member has the option archive, as last heard. It may be this node, or a witness.
  bool has_archive(storage::NodeId member) const;
  bool any_member_has_archive() const;
  // Whether another member with that option has said that it has the log from this record on.
  bool has_log_from(storage::NodeId member, storage::Lsn record) const;
  // The same, and it is no witness, so it could upload that log as the leader.
  bool can_archive(storage::NodeId member, storage::Lsn record) const;
  // As last heard, also from nodes that are gone.
  const std::map<storage::NodeId, peer::Standing>& others() const { return others_; }

 private:
  void announce() const;
  void announce_chosen_term(storage::Term term);

  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  const Options& options_;
  const TurnClock& clock_;
  peer::Standing own_;
  std::map<storage::NodeId, peer::Standing> others_;
  storage::Term chosen_term_{0};
};

}  // namespace kvorum::server
