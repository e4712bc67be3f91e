// Makes a leader step down if its snapshot and a witness wait for each other.
//
// A leader's snapshot has its uncommitted records too, and is finished only when they are
// committed. That may need a witness which has no room for them before it gets this snapshot.
// A follower's snapshot has only committed records. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/cluster/core/replica_driver.h"
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;

class StuckSnapshotWatch {
 public:
  StuckSnapshotWatch(Node& node, const ClusterView& cluster, ReplicaDriver& driver,
                     const SnapshotTransfer& snapshots)
      : node_(node), cluster_(cluster), driver_(driver), snapshots_(snapshots) {}

  // REQUIRES: the cluster has started.
  void tick();

 private:
  Node& node_;
  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  const SnapshotTransfer& snapshots_;
  storage::Lsn commit_{0};       // at the last tick
  int64_t commit_moved_us_ = 0;  // or when no witness last waited for it; monotonic
};

}  // namespace kvorum::server
