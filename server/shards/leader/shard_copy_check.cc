#include "server/shards/leader/shard_copy_check.h"

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

bool ShardCopyCheck::has_new_addresses(const storage::Shard& stored) const {
  const auto peers = parse_peers(parts_.context.task.options.peers);
  const auto is_stored = [&](const PeerAddress& peer) {
    return stored.has_member_at(peer.address);
  };
  return peers.ok() && !peers->empty() && std::ranges::none_of(*peers, is_stored);
}

bool ShardCopyCheck::tick() {
  const storage::ShardMap* const map = parts_.serving_map();
  if (map == nullptr) return true;
  const storage::Shard& stored = map->shards[map->self];
  using Outcome = OriginalSearch::Outcome;
  if (!has_new_addresses(stored)) result_ = {Outcome::kMoved};
  if (result_.outcome == Outcome::kSearching) {
    std::vector<std::string> addresses;
    for (const storage::ShardMember& member : stored.members) addresses.push_back(member.address);
    result_ = search_.tick(addresses, parts_.context.task.clock.monotonic_us());
  }
  if (result_.outcome == Outcome::kSearching) return false;
  if (result_.outcome == Outcome::kMoved) {
    // Otherwise nodes that are later started at the old addresses would pass for the original.
    parts_.keeper.store_own_addresses();
    return true;
  }
  if (parts_.keeper.may_change()) stop_shard();
  return false;
}

void ShardCopyCheck::stop_shard() {
  parts_.context.task.host.log(
      LogLevel::kError,
      base::concat("this shard is a copy, and serves no keys: its original runs at ",
                   result_.address,
                   ". To use the copies as a separate deployment, send them SHARD CREATE with "
                   "their own addresses"));
  parts_.keeper.change(
      [](storage::ShardMap& map) { map.stage = storage::ShardStage::kSuperseded; });
}

}  // namespace kvorum::server
