#include "server/shards/leader/deployment_command.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/host/link_protocol.h"
#include "storage/shards/slot_balance.h"

namespace kvorum::server {

using shard_link::Order;

DeploymentCommand::DeploymentCommand(LeaderParts parts, OrderHere order_here,
                                     DeploymentRequest request)
    : parts_(parts), order_here_(std::move(order_here)), request_(std::move(request)) {
  for (const storage::Shard& shard : parts_.state.map()->shards) {
    if (takes_part(shard)) participants_.push_back({shard});
  }
  maps_.resize(participants_.size());
  using enum DeploymentRequest::Kind;
  has_begun_ = request_.kind == kWelcome;
  steps_ = request_.kind == kMove      ? move_slots()
           : request_.kind == kRemove  ? remove_shards()
           : request_.kind == kBackUp  ? back_up()
           : request_.only_indexes     ? send_settings(Order::Kind::kAlignIndexes)
           : request_.kind == kAlign   ? send_settings(Order::Kind::kAlign)
           : request_.kind == kWelcome ? send_settings(Order::Kind::kWelcome)
                                       : round(Order::Kind::kStop);
}

bool DeploymentCommand::takes_part(const storage::Shard& shard) const {
  const bool named = std::ranges::count(request_.named, shard.id) > 0;
  using enum DeploymentRequest::Kind;
  if (const storage::ShardMap& map = *parts_.state.map(); map.is_gone(shard)) {
    // A removed shard gets messages and can give orders while it runs, so it needs the current
    // users.
    return request_.kind == kAlign && parts_.links.to_shard(shard.id, map.deployment) != nullptr;
  }
  if (request_.kind == kRemove) return !named;  // it may be dead
  if (request_.kind == kAlign) return shard.id != self_;
  return named || request_.kind != kWelcome;
}

DeploymentCommand::~DeploymentCommand() {
  fail(has_begun_ ? "TIMEOUT" : "TRYAGAIN", "The leader has changed");
}

bool DeploymentCommand::tick() {
  if (!request_.outcome->ended && !steps_.advance()) request_.outcome->end();
  return !request_.outcome->ended;
}

void DeploymentCommand::fail(std::string_view code, std::string_view reason) {
  const std::string_view advice =
      request_.kind == DeploymentRequest::Kind::kBackUp
          ? ". What this command has written is incomplete: repeat it with a new path"
          : ". Some shards may have done their part: repeat the command to finish it";
  request_.outcome->end(base::concat(code, " ", reason, has_begun_ ? advice : ""));
}

base::Steps DeploymentCommand::move_slots() {
  co_await round(Order::Kind::kReport);
  const auto plan = plan_balance(maps_, request_.named);
  if (!plan.ok())
    co_return fail(absl::IsUnavailable(plan.status()) ? "TRYAGAIN" : "ERR",
                   base::view(plan.status().message()));
  for (const storage::PlannedMove& move : *plan) {
    Participant &sender = participants_[move.sender], &receiver = participants_[move.receiver];
    sender.moves.push_back({receiver.shard.id, move.slots});
    request_.outcome->rows.push_back({{"from", sender.shard.leader_address()},
                                      {"to", receiver.shard.leader_address()},
                                      {"slots", storage::slots_text(move.slots)}});
  }
  // A drained shard has to store that even if it has no slots.
  if (!request_.dry_run && (!plan->empty() || !request_.named.empty()))
    co_await round(Order::Kind::kMove);
}

// After OK the operator deletes these shards. So each other one has to confirm that it has stored
// the mark, and had not released slots to them before.
base::Steps DeploymentCommand::remove_shards() {
  co_await round(Order::Kind::kReport);
  if (const std::string why = obstacle_to_removing(); !why.empty()) co_return fail("ERR", why);
  if (parts_.serving_map() == nullptr || !parts_.keeper.may_change())
    co_return fail("TRYAGAIN", "This shard cannot change its map now");
  has_begun_ = true;
  mark_as_removed();
  // After the first round, this shard has synced and sent the mark. The second collects the maps
  // that the others have after receiving it.
  co_await round(Order::Kind::kReport);
  co_await round(Order::Kind::kReport);
  if (const std::string why = obstacle_to_removing(); !why.empty()) co_return fail("ERR", why);
  for (const storage::ShardMap& map : maps_) {
    for (const storage::Shard& shard : map.shards) {
      if (lacks_mark(shard)) co_return fail("ERR", "a shard has not stored the removal");
    }
  }
}

bool DeploymentCommand::lacks_mark(const storage::Shard& shard) const {
  return !shard.removed() && std::ranges::count(request_.named, shard.id) > 0;
}

void DeploymentCommand::mark_as_removed() {
  parts_.keeper.change([this](storage::ShardMap& map) {
    for (storage::Shard& shard : map.shards) {
      if (lacks_mark(shard)) ++shard.removals;
    }
  });
}

std::string DeploymentCommand::obstacle_to_removing() const {
  for (const storage::ShardMap& map : maps_) {
    // A shard that was not asked might be sending them slots.
    for (const storage::Shard& shard : map.shards) {
      const auto has_its_id = [&](const Participant& each) { return each.shard.id == shard.id; };
      if (!shard.removed() && !lacks_mark(shard) && std::ranges::none_of(participants_, has_its_id))
        return "a shard was added meanwhile";
    }
    for (const storage::ShardId& id : request_.named) {
      const std::optional<uint16_t> index = map.index_of(id);
      if (!index.has_value()) continue;
      const std::string shard = "the shard of " + map.shards[*index].leader_address();
      if (takes_part_in_move(*index, map))
        return shard + " takes part in a move: wait, or send SHARD STOP";
      if (const storage::SlotSet slots = map.slots_of(*index); slots.any())
        return base::concat(shard, " owns ", storage::name_slots(slots), ": see SHARD DRAIN");
    }
  }
  return {};
}

// The backups are of different moments, so a slot that moves could be in none of them.
base::Steps DeploymentCommand::back_up() {
  co_await round(Order::Kind::kReport);
  const std::vector<storage::ShardMap> before = maps_;
  if (std::ranges::any_of(before, &storage::ShardMap::current_move))
    co_return fail("TRYAGAIN", "Slots are moving: wait, or send SHARD STOP");
  co_await round(Order::Kind::kBackUp);
  for (const Participant& each : participants_) {
    request_.outcome->rows.push_back(
        {{"node", each.shard.leader_address()},
         {"directory", shard_backup_directory(request_.path, each.shard.id)}});
  }
  co_await round(Order::Kind::kReport);
  storage::SlotSet saved;
  for (size_t i = 0; i < before.size(); ++i) {
    if (before[i].attempt == maps_[i].attempt) saved |= before[i].slots_of(before[i].self);
  }
  if (!saved.all()) fail("ERR", "slots have begun to move meanwhile");
}

base::Steps DeploymentCommand::send_settings(Order::Kind kind) {
  if (kind == Order::Kind::kAlign && !parts_.context.settings->members_agree())
    co_return fail("TRYAGAIN",
                   "The nodes of this shard differ in requirepass, counting those that are down");
  if (kind != Order::Kind::kAlignIndexes) settings_ = parts_.context.settings->read();
  indexes_ = parts_.context.settings->read_indexes();
  if (indexes_.size() > kShardLinks.max_message_bytes / 2)
    co_return fail("ERR", "the indexes and dictionaries are too long to be copied to a shard");
  // No other shard may get a right that is then undone here.
  for (const storage::Lsn read_at = task_.log.last().lsn; task_.log.commit().lsn < read_at;)
    co_await std::suspend_always();
  co_await round(kind);
}

base::Steps DeploymentCommand::round(Order::Kind kind) {
  kind_ = kind;
  ++number_;
  has_begun_ |= kind != Order::Kind::kReport;
  for (Participant& each : participants_) {
    each.asked_over = nullptr;
    each.waits_since_us = task_.clock.patience_us();
    each.answered = false;
    if (each.shard.id == self_) order_here_(order_for(each));
  }
  while (!std::ranges::all_of(participants_, &Participant::answered)) {
    for (Participant& each : participants_) keep_asking(each);
    co_await std::suspend_always();
  }
}

Order DeploymentCommand::order_for(const Participant& each) const {
  const bool drains =
      kind_ == Order::Kind::kMove && std::ranges::count(request_.named, each.shard.id) > 0;
  return {number_, deployment_, kind_, request_.path, each.moves, drains, settings_, indexes_};
}

void DeploymentCommand::keep_asking(Participant& each) {
  if (each.answered) return;
  const ShardLink* const to = parts_.links.to_shard(each.shard.id, deployment_);
  if (to != nullptr &&
      (each.asked_over == nullptr || parts_.links.find_current(*each.asked_over) == nullptr)) {
    // A second backup would find the first one's directory.
    if (kind_ == Order::Kind::kBackUp && each.asked_over != nullptr)
      return fail("TIMEOUT",
                  base::concat("the link to ", each.shard.leader_address(), " was lost"));
    each.asked_over = to->channel;
    to->channel->send(encode(order_for(each)));
  }
  const int64_t now_us = task_.clock.patience_us();
  // A backup may take any time.
  if (kind_ == Order::Kind::kBackUp && (to != nullptr || each.shard.id == self_))
    each.waits_since_us = now_us;
  if (now_us - each.waits_since_us < 1000 * task_.options.shard_timeout_ms) return;
  fail(has_begun_ ? "TIMEOUT" : "ERR", base::concat("the shard of ", each.shard.leader_address(),
                                                    " does not answer: see SHARD LIST"));
}

void DeploymentCommand::receive(const shard_link::Status& from, const shard_link::Answer& answer) {
  for (size_t i = 0; i < participants_.size() && answer.number == number_; ++i) {
    Participant& each = participants_[i];
    if (each.shard.id != from.sender.id || each.answered) continue;
    if (!answer.obstacle.empty())
      return fail("ERR", base::concat("at the shard of ", from.sender.leader_address(), ": ",
                                      answer.obstacle));
    if (!from.map.has_value() || !from.serves_in(deployment_))
      return fail("ERR", base::concat("the shard of ", from.sender.leader_address(),
                                      " has left the deployment"));
    each.shard = from.sender;
    each.answered = true;
    maps_[i] = *from.map;
  }
}

}  // namespace kvorum::server
