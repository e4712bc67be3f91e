// The parts of the node that background tasks share: expiry, eviction, snapshots, storing the
// configured users, merging other regions' writes, following a source. Belongs to the loop.
#pragma once

#include <functional>

#include "server/engine/host/heap_room.h"
#include "server/engine/host/time_slice.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/features.h"
#include "server/engine/keys/key_changes.h"
#include "server/engine/options/options.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

struct WriteNeed {
  uint64_t bytes = 0;                // must fit on the disk; if not, a snapshot becomes due
  bool despite_pause = false;        // also while clients' writes are paused or held back
  bool despite_uncommitted = false;  // ignores only the pauses that end with a commit
  bool despite_leaving = false;      // a hand-over, stop or removal of the leader waits for it
  bool of_migrate = false;           // MIGRATE's own deletion, which its hold must not block
  bool of_arriving_slots = false;    // or two shards that send to each other would block each other
  bool before_serving = false;       // the record migrates data of an old format, in that format
};

struct TaskContext {
  [[nodiscard]] storage::Keyspace& keyspace() const { return changes.keyspace(); }
  [[nodiscard]] const RegionStatus& regions() const { return features.regions.status; }

  Host& host;
  const Options& options;
  const TurnClock& clock;
  RecordLog& log;
  KeyChanges& changes;
  Features& features;
  Publications& publications;
  Statistics& statistics;
  const ClusterHandle& cluster;
  HeapRoom& heap_room;
  TurnBudget budget;
  // True if this node leads, and may make a record now.
  const std::function<bool(WriteNeed)> may_write;
};

}  // namespace kvorum::server
