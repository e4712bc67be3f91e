#include "server/shell/http/sample_shards.h"

#include <algorithm>
#include <string>

namespace kvorum::server {

void sample_shards(const DeploymentOverview& deployment, Sample& out) {
  const ShardOverview& own = deployment.shards[deployment.self];
  out.add("kvorum_shard_info", 1, "The shard that this node belongs to.",
          {{"id", own.id}, {"state", std::string(deployment.state)}});
  out.add("kvorum_shard_slots", own.slots.count(), "Slots that this shard owns.");
  for (const ShardOverview& other : deployment.shards) {
    if (deployment.state != "serving" || (other.link != "up" && other.link != "down")) continue;
    out.add("kvorum_shard_link_up", other.link == "up",
            "1 if there is a link to the other shard's leader.", {{"other", other.id}});
  }
  out.add("kvorum_shard_hidden_keys", deployment.hidden_keys,
          "Keys of slots that are arriving or have left.");
  out.add("kvorum_shard_slots_in_transit", deployment.slots_in_transit,
          "Slots that are being handed over, from or to this shard.");
  out.add("kvorum_shard_moves", deployment.unfinished_moves, "This shard's unfinished moves.");
  out.add("kvorum_shard_failed_moves",
          std::ranges::count(own.moves, "failed", &MoveOverview::state),
          "Moves that it has given up within the last hour.");
  int64_t failures = 0;
  for (const MoveOverview& move : own.moves) failures += move.state == "failed" ? 0 : move.failures;
  out.add("kvorum_shard_move_failures", failures, "Failed attempts of its present move.");
  if (!deployment.copied_bytes.has_value()) return;
  out.add("kvorum_shard_move_copied_bytes", *deployment.copied_bytes,
          "What the receiver has confirmed of the present attempt.");
}

}  // namespace kvorum::server
