// Lets the members write their snapshots one after the other. They have the same log and the same
// rules, so all are due at once, and a majority of slow disks would delay every write. This is only
// a hint: nothing waits for long. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "server/cluster/core/standings.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/turn_clock.h"

namespace kvorum::server {

class SnapshotTurns {
 public:
  SnapshotTurns(const ClusterView& cluster, Standings& standings, const TurnClock& clock)
      : cluster_(cluster), standings_(standings), clock_(clock) {}

  // See ClusterStorage::has_snapshot_turn().
  [[nodiscard]] bool ask(uint64_t data_bytes);
  // `writing`: a snapshot, dump or backup is under way here, for whatever reason.
  void tick(bool writing);

 private:
  const ClusterView& cluster_;
  Standings& standings_;
  const TurnClock& clock_;
  std::optional<int64_t> waits_since_us_;  // monotonic
  int64_t asked_us_ = 0;
  // The peers with higher ids that have waited through this node's last snapshot. They go first.
  std::set<storage::NodeId> overtaken_;
};

}  // namespace kvorum::server
