#include "server/shards/exchange/map_keeper.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/host/random_hex.h"
#include "storage/shards/shard_plan.h"
#include "storage/shards/slot_keys.h"

namespace kvorum::server {

using storage::Shard;
using storage::ShardMap;
using storage::ShardMember;
using storage::ShardStage;

namespace {

std::vector<storage::OwnedRange> own_ranges(const ShardMap& map) {
  std::vector<storage::OwnedRange> ranges = map.ranges;
  std::erase_if(ranges,
                [&](const storage::OwnedRange& each) { return each.owner.shard != map.self; });
  return ranges;
}

void describe_self(Shard now, ShardMap& map) {
  now.joined = true;
  now.removals = map.shards[map.self].removals;
  map.shards[map.self] = std::move(now);
}

// Each shard reports its own members. If all passed that on, a failover would cost n * n messages.
bool has_news(const std::optional<ShardMap>& before, const std::optional<ShardMap>& now) {
  if (!before.has_value() || !now.has_value()) return before.has_value() != now.has_value();
  return before->deployment != now->deployment || before->stage != now->stage ||
         !std::ranges::equal(before->shards, now->shards, {}, &Shard::removals, &Shard::removals) ||
         before->moves != now->moves || before->arrival != now->arrival ||
         before->drained != now->drained || own_ranges(*before) != own_ranges(*now);
}

// A restored shard inherits none: a trial restore must not stop the deployment of its backup.
std::vector<storage::RandomId> predecessors_after(const ShardMap* own) {
  if (own == nullptr || own->stage != ShardStage::kDetached || own->slots_of(own->self).none())
    return {};
  std::vector<storage::RandomId> all = own->predecessors;
  if (all.size() == storage::kMaxPredecessors) all.erase(all.begin());
  all.push_back(own->deployment);
  return all;
}

// A shard's own slots change only by the two steps of a move, and no epoch ever falls.
void check_changed_slots(const ShardMap& before, const ShardMap& now) {
  CHECK(moved_since(now, before).none());
  const storage::SlotSet had = before.slots_of(before.self), has = now.slots_of(now.self);
  if (const storage::SlotSet gained = has & ~had; gained.any())
    CHECK(before.arrival.has_value() && gained == before.arrival->slots);
  if (const storage::SlotSet lost = had & ~has; lost.any())
    CHECK(released_move(now) != nullptr && lost == released_move(now)->slots && now.hides_keys);
}

}  // namespace

bool MapKeeper::tick() {
  const ShardMap* const map = state_.map();
  if (map != nullptr && !map->stopped() && map->only_instance != state_.only_instance() &&
      may_change())
    log_map(*map);
  if (std::exchange(seen_changes_, state_.changes()) != state_.changes()) {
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

void MapKeeper::store_own_addresses() {
  if (!may_change() || context_.task.log.record_open()) return;
  const Shard& stored = state_.map()->shards[state_.map()->self];
  const auto is_stored = [&](const ShardMember& member) {
    return member.address.empty() || stored.has_member_at(member.address);
  };
  if (std::ranges::all_of(status_->sender.members, is_stored)) return;
  change([this](ShardMap& map) { describe_self(status_->sender, map); });
}

Shard MapKeeper::describe_cluster() const {
  const ClusterView& cluster = context_.cluster;
  const auto& followers = cluster.replica().progress();
  Shard shard{cluster.identity().incarnation, cluster.term()};
  for (const replication::Member& member : cluster.membership().members) {
    if (cluster.is_witness(member.id)) continue;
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
  CHECK(context_.cluster.leads() && !context_.task.log.record_open());
  map.only_instance = state_.only_instance();
  state_.store(std::move(map));
  context_.task.changes.seal();
}

void MapKeeper::change(absl::FunctionRef<void(ShardMap&)> edit) {
  ShardMap map = *state_.map();
  edit(map);
  const ShardMap& before = *state_.map();
  CHECK(map.deployment == before.deployment && map.self == before.self);
  CHECK(map.attempt >= before.attempt) << "the number of an attempt is given out only once";
  if (map.ranges != before.ranges) check_changed_slots(before, map);
  if (map != *state_.map()) log_map(std::move(map));
}

void MapKeeper::merge_status(const shard_link::Status& theirs, bool may_finish_move) {
  if (!theirs.map.has_value() || theirs.map->stopped()) return;
  // A map has its own shard's members as they were when it joined.
  ShardMap heard = *theirs.map;
  describe_self(theirs.sender, heard);
  const ShardMap* const own = state_.map();
  if (own == nullptr) {
    // Others redirect clients here. With keys of an early backup or an import, it would serve them.
    if (theirs.map->serves_with_others() && has_address_of_shard(heard) &&
        !context_.task.regions().active) {
      log_map({.deployment = random_id(context_.task.host),
               .stage = ShardStage::kLost,
               .shards = {describe_cluster()}});
    }
    return;
  }
  if (own->stage != ShardStage::kServing) return;
  if (own->deployment != heard.deployment) {
    ShardMap current = *own;
    describe_self(describe_cluster(), current);
    if (is_replaced(current, heard))
      change([](ShardMap& map) { map.stage = ShardStage::kSuperseded; });
    return;
  }
  // A detached shard counts too: a ready receiver has to learn how its move has ended.
  change([&](ShardMap& map) {
    merge_shard_map(heard, map);
    follow_moves(heard, context_.now_s(), map, may_finish_move);
  });
}

// Ignores shards without slots: no client is redirected to them.
bool MapKeeper::has_address_of_shard(const ShardMap& theirs) const {
  const Shard self = describe_cluster();
  const auto is_own = [&](const ShardMember& member) { return self.has_member_at(member.address); };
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
  if (of_several && offer.only_check) answer.obstacle = context_.settings->missing_secret_error();
  answer.is_temporary = !answer.obstacle.empty();
  if (answer.is_temporary) return answer;
  // The only shard owns all slots, and need not wait for its keys to be counted.
  const storage::SlotSet occupied = of_several ? state_.occupied_slots() : storage::SlotSet();
  answer.obstacle = obstacle_to_taking(offer.map, id, own, occupied);
  if (answer.obstacle.empty() && !offer.drops_keys) {
    if (const storage::SlotSet dropped = slots_to_drop(offer.map, id, own, occupied); dropped.any())
      answer.obstacle = base::concat("it has keys in ", storage::name_slots(dropped),
                                     ", which it would not own. Keys that DROPKEYS would delete: ",
                                     keys_in_slots(context_.task.keyspace(), dropped));
  }
  if (!answer.obstacle.empty() || offer.only_check) return answer;
  ShardMap map{.deployment = offer.map.deployment,
               .self = offer.map.index_of(id).value_or(0),
               .shards = offer.map.shards,
               .ranges = offer.map.ranges,
               .attempt = own != nullptr ? own->attempt : 0};
  map.hides_keys = (occupied & ~map.slots_of(map.self)).any();
  // Replacing another shard does not take a drain back.
  map.drained = own != nullptr && own->drained && own->stage == ShardStage::kDetached &&
                map.slots_of(map.self).none();
  if (context_.cluster.version() >= storage::kShardHistoryVersion)
    map.predecessors = predecessors_after(own);
  map.shards[map.self].joined = true;
  context_.task.host.log(LogLevel::kInfo, base::concat("this cluster is now a shard of deployment ",
                                                       storage::hex(map.deployment), ", with ",
                                                       map.slots_of(map.self).count(), " slots"));
  log_map(std::move(map));
  return answer;
}

void MapKeeper::add_shard(const Shard& shard) {
  change([&](ShardMap& map) {
    if (const std::optional<uint16_t> index = map.index_of(shard.id)) {
      if (map.shards[*index].removed()) ++map.shards[*index].removals;
      return;
    }
    describe_self(status()->sender, map);  // the only shard may have had no address
    map.shards.push_back(shard);
  });
}

}  // namespace kvorum::server
