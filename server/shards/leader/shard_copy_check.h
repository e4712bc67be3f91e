// A shard whose nodes all have other addresses than its map says has moved, or is a copy. A copy
// would take its original's place at the other shards, and send its own clients to them. So it
// stops if a node with a leader still answers at an old address. Belongs to the loop.
#pragma once

#include "server/cluster/members/original_search.h"
#include "server/shards/moves/leader_parts.h"

namespace kvorum::server {

class ShardCopyCheck {
 public:
  explicit ShardCopyCheck(const LeaderParts& parts)
      : parts_(parts), search_(parts.context.make_original_search()) {}

  // False: no other shard may be dialled yet.
  bool tick();

 private:
  [[nodiscard]] bool has_new_addresses(const storage::Shard& stored) const;
  void stop_shard();

  const LeaderParts& parts_;
  OriginalSearch search_;
  OriginalSearch::Result result_;
};

}  // namespace kvorum::server
