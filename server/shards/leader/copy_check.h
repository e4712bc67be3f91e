// A shard whose nodes all have other addresses than its map says has moved, or is a copy. A copy
// would take its original's place at the other shards, and send its own clients to them. So it
// stops if a node with a leader still answers at an old address. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "server/cluster/links/start_probe.h"
#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

class CopyCheck {
 public:
  explicit CopyCheck(const LeaderParts& parts) : parts_(parts) {}

  // False: no other shard may be dialled yet.
  bool tick();

 private:
  [[nodiscard]] bool has_new_addresses(const storage::Shard& stored) const;
  // REQUIRES: all have answered.
  void judge();

  const LeaderParts& parts_;
  std::map<std::string, StartProbe::Answer> answers_;  // by old address
  int rounds_ = 0;
  int64_t next_round_us_ = 0;
  bool passed_ = false;
};

}  // namespace kvorum::server
