#include "server/shards/leader/copy_check.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

bool CopyCheck::has_new_addresses(const storage::Shard& stored) const {
  const auto peers = parse_peers(parts_.context.task.options.peers);
  const auto is_stored = [&](const PeerAddress& peer) {
    return stored.has_member_at(peer.address);
  };
  return peers.ok() && !peers->empty() && std::ranges::none_of(*peers, is_stored);
}

bool CopyCheck::tick() {
  const storage::ShardMap* const map = parts_.serving_map();
  if (map == nullptr) return true;
  const storage::Shard& stored = map->shards[map->self];
  passed_ = passed_ || !has_new_addresses(stored);
  if (passed_) {
    // Otherwise nodes that are later started at the old addresses would pass for the original.
    parts_.keeper.store_own_addresses();
    return true;
  }
  if (answers_.empty()) {
    if (parts_.context.task.clock.monotonic_us() < next_round_us_) return false;
    for (const storage::ShardMember& member : stored.members)
      answers_[member.address] = parts_.context.ask_start(member.address);
  }
  const auto has_come = [](const auto& each) { return each.second->has_value(); };
  if (std::ranges::all_of(answers_, has_come) && parts_.keeper.may_change()) judge();
  return passed_;
}

void CopyCheck::judge() {
  // The original may be restarting, or electing a leader.
  constexpr int kMostRounds = 5;
  constexpr int64_t kRoundUs = 1'000'000;
  std::string original;
  for (const auto& [address, answer] : std::exchange(answers_, {})) {
    const StartProbe::Found found = answer->value_or(StartProbe::Found());
    if (found.start == 0) continue;
    passed_ |= parts_.context.is_own_process(found.start);  // the addresses are only spelt anew
    if (found.has_leader) original = address;
  }
  passed_ |= original.empty() && ++rounds_ == kMostRounds;
  next_round_us_ = parts_.context.task.clock.monotonic_us() + kRoundUs;
  if (passed_ || original.empty()) return;
  parts_.context.task.host.log(
      LogLevel::kError,
      base::concat("this shard is a copy, and serves no keys: its original runs at ", original,
                   ". To use the copies as a separate deployment, send them SHARD CREATE with "
                   "their own addresses"));
  parts_.keeper.change(
      [](storage::ShardMap& map) { map.stage = storage::ShardStage::kSuperseded; });
}

}  // namespace kvorum::server
