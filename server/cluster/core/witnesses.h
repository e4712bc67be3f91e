// Knows which members are witnesses (docs/internals/witness.md). Each node says so of itself, in
// its STANDING. The leader also keeps the list in the log, for nodes that start while a witness is
// down. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/core/standings.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;
class PeerFiles;

class Witnesses {
 public:
  Witnesses(Node& node, const ClusterView& cluster, ReplicaDriver& driver, Standings& standings,
            const SnapshotTransfer& snapshots, const PeerFiles& files)
      : node_(node),
        cluster_(cluster),
        driver_(driver),
        standings_(standings),
        snapshots_(snapshots),
        files_(files) {}

  // Tells the replica who they are. Call it at the start, and when a STANDING has come.
  void update();
  // Stores the list, announces the size of a snapshot, and steps down if a snapshot and a witness
  // wait for each other. Stops this process if it is a witness in a cluster that cannot have one.
  void tick();

  // See ClusterStorage.
  std::optional<uint64_t> announced_data_bytes() const;
  // True if there are so many that a write may be on no data node when it is answered.
  bool are_majority() const;

 private:
  void store_list();
  void announce_data_bytes();
  void step_down_if_snapshot_is_stuck();
  // Empty if it can.
  std::string why_this_node_cannot_be_one() const;

  Node& node_;
  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  Standings& standings_;
  const SnapshotTransfer& snapshots_;
  const PeerFiles& files_;
  // When the commit last moved, or no witness waited for it.
  storage::Lsn commit_{0};
  int64_t commit_moved_us_ = 0;
  uint64_t data_bytes_ = 0;  // as announced
  bool warned_of_majority_ = false, stopped_ = false;
};

}  // namespace kvorum::server
