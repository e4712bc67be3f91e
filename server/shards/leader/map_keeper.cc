#include "server/shards/leader/map_keeper.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/shards/shard_plan.h"

namespace kvorum::server {

using storage::Shard;
using storage::ShardMap;
using storage::ShardMember;
using storage::ShardStage;

namespace {

// Each shard reports its own members. If all passed that on, a failover would cost n * n messages.
bool has_news(const std::optional<ShardMap>& before, const std::optional<ShardMap>& now) {
  if (!before.has_value() || !now.has_value()) return before.has_value() != now.has_value();
  return before->deployment != now->deployment || before->stage != now->stage ||
         before->shards.size() != now->shards.size() ||
         before->slots_of(before->self) != now->slots_of(now->self);
}

}  // namespace

storage::RandomId draw_deployment_id(Host& host) {
  storage::RandomId id;
  for (uint8_t& byte : id) byte = static_cast<uint8_t>(host.random() >> 32);
  return id;
}

bool MapKeeper::tick() {
  const ShardMap* const map = state_.map();
  if (map != nullptr && !map->stopped() && map->only_instance != state_.only_instance() &&
      may_change())
    log_map(*map);
  if (std::exchange(seen_changes_, state_.changes()) != state_.changes()) {
    context_.redirect_blocked();
    awaited_ = context_.task.log.last().lsn;
  }
  bool news = false;
  if (awaited_.has_value() && context_.make_durable(*awaited_)) {
    awaited_.reset();
    context_.cluster.tell_commit();  // clients may next ask a follower for the slots
    if (!status_.has_value()) status_.emplace();
    const std::optional<ShardMap> durable = map != nullptr ? std::optional(*map) : std::nullopt;
    news = has_news(std::exchange(status_->map, durable), durable);
  }
  if (!status_.has_value()) return false;
  Shard now = describe_cluster();
  if (now.members == status_->sender.members) return news;
  now.revision = ++revision_;
  status_->sender = std::move(now);
  return true;
}

Shard MapKeeper::describe_cluster() const {
  const ClusterView& cluster = context_.cluster;
  const auto& followers = cluster.replica().progress();
  Shard shard{cluster.identity().incarnation, cluster.term()};
  for (const replication::Member& member : cluster.membership().members) {
    const bool leads = member.id == cluster.identity().node;
    const auto follower = followers.find(member.id);
    const bool up = leads || (follower != followers.end() && follower->second.active);
    shard.members.insert(leads ? shard.members.begin() : shard.members.end(),
                         {member.id, state_.address_of(member), member.voter, up});
  }
  return shard;
}

bool MapKeeper::may_change() const {
  return status_.has_value() && context_.task.may_write({.despite_pause = true});
}

void MapKeeper::log_map(ShardMap map) {
  map.only_instance = state_.only_instance();
  state_.store(std::move(map));
  context_.task.changes.seal();
}

void MapKeeper::merge_status(const shard_link::Status& theirs) {
  if (!theirs.map.has_value() || !theirs.map->linked()) return;
  const ShardMap* const own = state_.map();
  if (own == nullptr) {
    // Others redirect clients here. With keys of an early backup or an import, it would serve them.
    if (has_address_of_shard(*theirs.map) && state_.obstacle(/*of_several=*/false).empty()) {
      log_map({.deployment = draw_deployment_id(context_.task.host),
               .stage = ShardStage::kLost,
               .shards = {describe_cluster()}});
    }
    return;
  }
  if (own->stage != ShardStage::kServing || own->deployment != theirs.map->deployment) return;
  ShardMap heard = *theirs.map, merged = *own;
  heard.shards[heard.self] = theirs.sender;
  heard.shards[heard.self].joined = true;
  merge_shard_map(heard, merged);
  if (merged != *own) log_map(std::move(merged));
}

// Ignores shards without slots: no client is redirected to them.
bool MapKeeper::has_address_of_shard(const ShardMap& theirs) const {
  const Shard self = describe_cluster();
  const auto is_own = [&](const ShardMember& member) {
    return std::ranges::count(self.members, member.address, &ShardMember::address) > 0;
  };
  return std::ranges::any_of(theirs.ranges, [&](const storage::OwnedRange& range) {
    const Shard& owner = theirs.shards[range.owner.shard];
    return owner.joined && std::ranges::any_of(owner.members, is_own);
  });
}

std::optional<shard_link::Answer> MapKeeper::answer_offer(const shard_link::Offer& offer) {
  const ShardMap* const own = state_.map();
  const storage::RandomId deployment = own != nullptr ? own->deployment : storage::RandomId();
  shard_link::Answer answer{offer.number, {}};
  if (own != nullptr && deployment == offer.map.deployment && own->stage == ShardStage::kServing)
    return answer;
  if (deployment != offer.replaces) return std::nullopt;
  const storage::ShardId& id = context_.cluster.identity().incarnation;
  const bool of_several = offer.map.shards.size() > 1;
  answer.obstacle = state_.obstacle(of_several);
  if (!answer.obstacle.empty()) return answer;
  // The only shard owns all slots, and need not wait for its keys to be counted.
  answer.obstacle = obstacle_to_taking(offer.map, id, own,
                                       of_several ? state_.occupied_slots() : storage::SlotSet());
  if (!answer.obstacle.empty() || offer.only_check) return answer;
  ShardMap map = offer.map;
  map.self = map.index_of(id).value_or(0);
  map.stage = ShardStage::kServing;
  map.shards[map.self].joined = true;
  context_.task.host.log(LogLevel::kInfo, base::concat("this cluster is now a shard of deployment ",
                                                       storage::hex(map.deployment), ", with ",
                                                       map.slots_of(map.self).count(), " slots"));
  log_map(std::move(map));
  return answer;
}

void MapKeeper::add_shard(const Shard& shard) {
  ShardMap map = *state_.map();
  if (map.index_of(shard.id).has_value()) return;
  map.shards[map.self] = status()->sender;  // the only shard may have had no address
  map.shards[map.self].joined = true;
  map.shards.push_back(shard);
  log_map(std::move(map));
}

}  // namespace kvorum::server
