// A shard whose nodes all have other addresses than its map says has moved, or is a copy. A copy
// would take its original's place at the other shards, and send its own clients to them. So it
// stops if the original answers at the old address. Belongs to the loop.
#pragma once

#include "server/cluster/links/start_probe.h"
#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

class CopyCheck {
 public:
  explicit CopyCheck(const LeaderParts& parts) : parts_(parts) {}

  // False: no other shard may be dialled yet.
  bool tick();

 private:
  // This node's address in the map, if `peers` has none of the map's. Otherwise empty.
  [[nodiscard]] std::string former_address(const storage::ShardMap& map) const;

  const LeaderParts& parts_;
  StartProbe::Answer found_;
  bool passed_ = false;
};

}  // namespace kvorum::server
