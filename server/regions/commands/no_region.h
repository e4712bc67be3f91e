// Error replies for region commands that this cluster or node cannot serve.
#pragma once

#include <string>

#include "base/text.h"
#include "server/regions/core/regions.h"

namespace kvorum::server {

// Replies with an error and returns true if this cluster is not a region.
[[nodiscard]] inline bool refuse_without_regions(CommandContext& context) {
  const Regions& regions = regions_of(context.node);
  if (regions.table() != nullptr) return false;
  const std::string obstacle = regions.has_left()
                                   ? "it has left, and ignores region-join until REGION JOIN"
                                   : regions.obstacle_to_joining();
  context.reply.error(base::concat(
      "ERR this cluster is not a region: ",
      obstacle.empty()
          ? "send REGION CREATE to make it the first one, or set region-join to join others"
          : obstacle));
  return true;
}

// Replies with an error and returns null, unless this node leads a region that serves keys.
[[nodiscard]] inline RegionLeader* serving_leader(CommandContext& context) {
  if (refuse_without_regions(context)) return nullptr;
  Regions& regions = regions_of(context.node);
  const std::string_view refusal = regions.refusals().of_all_keys();
  if (refusal.empty() && regions.leader() != nullptr && context.node.log().leading())
    return regions.leader();
  context.reply.error(refusal.empty() ? "TRYAGAIN This node does not lead its region" : refusal);
  return nullptr;
}

}  // namespace kvorum::server
