// Knows which members are witnesses (docs/internals/witness.md). Each node says so of itself, in
// its STANDING. The leader also keeps the list in the log, for nodes that start while a witness is
// down. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;
class PeerFiles;

class Witnesses {
 public:
  Witnesses(Node& node, const ClusterView& cluster, ReplicaDriver& driver, Standings& standings,
            const PeerFiles& files)
      : node_(node), cluster_(cluster), driver_(driver), standings_(standings), files_(files) {}

  // Tells the replica who they are. Call it at the start, and when a STANDING has come.
  void update();
  // Stores the list, and announces the size of a snapshot. Stops this process if it is a witness
  // in a cluster that cannot have one.
  void tick();

  // See ClusterStorage.
  std::optional<uint64_t> announced_data_bytes() const;
  // True if there are so many that a write may be on no data node when it is answered.
  bool are_majority() const;

 private:
  void store_list();
  bool must_follow_long_record() const;
  void announce_data_bytes();
  // Empty if it can.
  std::string why_this_node_cannot_be_one() const;

  Node& node_;
  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  Standings& standings_;
  const PeerFiles& files_;
  storage::Position list_stored_at_;
  bool warned_of_majority_ = false, stopped_ = false;
};

}  // namespace kvorum::server
