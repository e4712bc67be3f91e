// The clusters that a command for shards lists, as they report themselves. Every call blocks.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/shards/slot_set.h"
#include "tools/ctl/node_client.h"
#include "tools/ctl/options.h"
#include "tools/ctl/procedure.h"

namespace kvorum::ctl {

// The cluster of one LIST.
struct WantedShard {
  NodeClient node;
  std::string state = {}, id = {};  // empty: it is not a shard
  ShardList known = {};             // its SHARD LIST

  [[nodiscard]] bool is_shard() const { return !state.empty(); }
  // REQUIRES: is_shard().
  [[nodiscard]] const ListedShard& self() const {
    return *std::ranges::find(known, id, &ListedShard::id);
  }
  [[nodiscard]] bool has_joined(const WantedShard& first) const {
    return state == "serving" && std::ranges::count(first.known, id, &ListedShard::id) > 0;
  }
};
using WantedShards = std::vector<WantedShard>;  // the first takes the commands for all

[[nodiscard]] absl::StatusOr<WantedShard> reach_shard(const Options& options,
                                                      const PeerList& nodes);
// Reaches the clusters anew for each attempt. kAborted ends the attempts.
[[nodiscard]] absl::Status keep_trying_shards(
    Procedure& run, absl::FunctionRef<absl::Status(WantedShards&)> attempt);

// Asks, without a change, whether `asked` could be one of several shards, and can link to `other`
// with its shard-secret. REQUIRES: `asked` follows no source.
[[nodiscard]] absl::Status check_can_link(WantedShard& asked, const WantedShard& other);
// `keyspace` is the INFO keyspace of `address`.
[[nodiscard]] absl::Status check_only_database_0(const std::string& address,
                                                 const resp::Reply& keyspace);
// Makes a refusal end the attempts.
[[nodiscard]] absl::Status as_final(const absl::Status& status);

// Whether a node that failed with `status` may be taken for stopped.
[[nodiscard]] bool counts_as_stopped(const Options& options, const absl::Status& status);

// Reads the ranges among the words of `text`, as SHARD LIST and CLUSTER NODES write them.
[[nodiscard]] storage::SlotSet parse_slots(std::string_view text);
// Appends SLOTS and the ranges, for SHARD CREATE.
void add_slots_clause(const storage::SlotSet& slots, Command& command);

}  // namespace kvorum::ctl
