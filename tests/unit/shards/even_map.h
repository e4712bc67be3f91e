// A new deployment, as one of its shards sees it.
#pragma once

#include <string>
#include <vector>

#include "storage/shards/shard_plan.h"

namespace kvorum::storage {

inline ShardMap even_map(size_t shards, uint16_t self = 0) {
  std::vector<ListedCluster> listed;
  for (size_t i = 1; i <= shards; ++i) {
    listed.push_back(
        {.address = "h:1",
         .shard = {
             {static_cast<uint8_t>(i)}, Term{2}, 3, {{NodeId{4}, "h:" + std::to_string(i)}}}});
  }
  ShardMap map = plan_deployment(listed, {9}).value();
  map.self = self;
  return map;
}

}  // namespace kvorum::storage
