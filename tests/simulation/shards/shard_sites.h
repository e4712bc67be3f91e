// Shards are simulated in the world of regions, with its sites, network and faults. Only the
// options of the nodes differ.
#pragma once

#include <string>

#include "server/shards/commands/handlers.h"
#include "server/shards/core/shards.h"
#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

// Clients use the hash tags {0}, {1} and so on.
inline constexpr size_t kTags = 12;

inline size_t slot_of_tag(size_t tag) { return storage::hash_slot(std::to_string(tag)); }

// Call it before the site starts.
inline void configure_as_shard(Site& site) {
  site.adjust = [index = site.index()](server::Options& options) {
    options.region_name = options.region_secret = "";
    options.region_sources = options.region_join = {};
    options.region_read_quorum = options.region_write_quorum = "1";
    options.shard_secret = "what the shards prove to each other";
    options.shard_timeout_ms = options.region_timeout_ms;
    if (options.peers.empty()) options.peers = {"1=" + address_of(endpoint_of(index, 1))};
  };
}

// Null if the node is down, or has none.
inline const storage::ShardMap* shard_map_at(SimulatedNode& machine) {
  return machine.loaded() ? server::shards_of(*machine.node()).state().map() : nullptr;
}

inline SimulatedNode& any_node_of(Federation& federation, Random& random) {
  return federation.site(random.below(federation.sites().size())).any_node(random);
}

}  // namespace kvorum::simulation
