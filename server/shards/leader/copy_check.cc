#include "server/shards/leader/copy_check.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

std::string CopyCheck::former_address(const storage::ShardMap& map) const {
  const storage::Shard& stored = map.shards[map.self];
  const auto peers = parse_peers(parts_.context.task.options.peers);
  const auto is_stored = [&](const PeerAddress& peer) {
    return stored.has_member_at(peer.address);
  };
  if (!peers.ok() || peers->empty() || std::ranges::any_of(*peers, is_stored)) return {};
  const auto own = std::ranges::find(stored.members, parts_.context.cluster.identity().node,
                                     &storage::ShardMember::id);
  return own == stored.members.end() ? "" : own->address;
}

bool CopyCheck::tick() {
  const ShardContext& context = parts_.context;
  const storage::ShardMap* const map = parts_.state.map();
  if (map == nullptr || !map->serves_with_others()) return true;
  if (passed_) {
    // Or a copy that is later started at an old address would pass for the original.
    parts_.keeper.store_own_addresses();
    return true;
  }
  const std::string address = former_address(*map);
  if (address.empty()) return passed_ = true;
  if (found_ == nullptr) found_ = context.ask_start(address);
  if (!found_->has_value()) return false;
  if (**found_ == 0 || **found_ == context.own_start) return passed_ = true;
  if (!parts_.keeper.may_change()) return false;
  context.task.host.log(
      LogLevel::kError,
      base::concat("this shard is a copy, as its original runs at ", address,
                   ". It serves no keys until SHARD CREATE makes it part of another deployment"));
  parts_.keeper.change(
      [](storage::ShardMap& next) { next.stage = storage::ShardStage::kSuperseded; });
  found_ = nullptr;
  return false;
}

}  // namespace kvorum::server
