// The parts of a ShardLeader that moves and the commands for all shards use. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/shards/exchange/map_keeper.h"
#include "server/shards/exchange/shard_links.h"

namespace kvorum::server {

// For how long a move works before clients are served again.
inline constexpr int64_t kMoveSliceUs = 2000;

struct LeaderParts {
  // Null unless this shard works together with others. Valid until the map changes.
  [[nodiscard]] const storage::ShardMap* serving_map() const {
    return state.map() != nullptr && state.map()->serves_with_others() ? state.map() : nullptr;
  }

  const ShardContext& context;
  const ShardState& state;
  MapKeeper& keeper;
  ShardLinks& links;
};

}  // namespace kvorum::server
