#include "server/shards/leader/shard_leader.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/links/old_partner.h"

namespace kvorum::server {

namespace {

constexpr int64_t kFiguresIntervalUs = 1'000'000;

// For a cluster that answers in the place of a shard.
std::string_view describe_outsider(const shard_link::Status& status) {
  using storage::ShardStage;
  if (!status.map.has_value())
    return "has no map of shards: it was wiped, or SHARD CREATE or ADD has not finished";
  switch (status.map->stage) {
    case ShardStage::kServing:
      break;
    case ShardStage::kDetached:
      return "is detached";
    case ShardStage::kRestored:
      return "was restored from a backup, and is stopped";
    case ShardStage::kSuperseded:
    case ShardStage::kLost:
      return "has lost the shard's data, and is stopped";
  }
  return "is another shard, or one of another deployment";
}

// Links do not tell the format version, but older programs end some messages early.
std::string why_malformed() {
  return base::concat("it sends malformed messages. If its release is older, ",
                      how_to_upgrade_partner());
}

bool is_removed(const storage::ShardId& id, const storage::ShardMap* map) {
  const std::optional<uint16_t> index = map != nullptr ? map->index_of(id) : std::nullopt;
  return index.has_value() && map->shards[*index].removed();
}

}  // namespace

shard_link::Figures shard_figures_of(const KeyChanges& changes, const OutgoingCopy* outgoing) {
  shard_link::Figures figures{.memory_bytes = changes.keyspace().live_bytes()};
  for (const int database : changes.keyspace().databases())
    figures.keys += changes.visible_keys(database);
  if (outgoing != nullptr) outgoing->add_progress(figures);
  return figures;
}

ShardLeader::ShardLeader(const ShardContext& context, ShardState& state,
                         const LeaderConnections& connections, ShardCounters& counters,
                         std::optional<UnconfirmedMessages>& kept_messages)
    : context_(context),
      state_(state),
      connections_(connections),
      fence_(context.task.log),
      keeper_(context, state, counters.revision),
      inbox_(context, state, links_, counters.dropped_messages),
      relay_(context, state, links_, counters.dropped_messages),
      hand_over_(context, relay_, kept_messages) {}

void ShardLeader::enrol(EnrolmentRequest request) {
  const auto welcome = [this](const storage::ShardId& id, std::shared_ptr<ShardOutcome> outcome) {
    start_command(
        {.kind = DeploymentRequest::Kind::kWelcome, .named = {id}, .outcome = std::move(outcome)});
  };
  enrolment_ =
      std::make_unique<Enrolment>(Enrolment::Parts{context_.task, state_, keeper_, links_,
                                                   connections_, *context_.settings, welcome},
                                  std::move(request));
}

void ShardLeader::start_command(DeploymentRequest request) {
  const auto order_here = [this](const shard_link::Order& order) {
    orders_.take(order, [this](const shard_link::Answer& answer) {
      pass_answer(*keeper_.status(), answer);
    });
  };
  deployment_commands_.emplace_back(parts_, order_here, std::move(request));
}

void ShardLeader::pass_answer(const shard_link::Status& from, const shard_link::Answer& answer) {
  relay_.receive(from.sender.id, answer);
  if (enrols()) enrolment_->receive(from.sender.id, answer);
  for (DeploymentCommand& each : deployment_commands_) each.receive(from, answer);
}

bool ShardLeader::is_urgent() const {
  return has_heard_ || outgoing() != nullptr || incoming() != nullptr || !keeper_.settled();
}

bool ShardLeader::has_work() const {
  return (outgoing() != nullptr && outgoing()->has_work()) ||
         (incoming() != nullptr && incoming()->has_work());
}

// The end of a move tells this shard's nodes that their clients may hear of it. Those may then ask
// any shard.
bool ShardLeader::has_move_spread() {
  const storage::ShardMap* const map = parts_.serving_map();
  const storage::Move* const move = map != nullptr ? released_move(*map) : nullptr;
  if (move == nullptr) return false;
  return !context_.status.spreads_move ||
         std::ranges::all_of(links_.all(), [&](const ShardLink& each) {
           const std::optional<storage::ShardMap>& theirs = each.status.map;
           return !theirs.has_value() || !each.status.serves_in(map->deployment) ||
                  knows_release(*move, *theirs);
         });
}

void ShardLeader::confirm_release(ShardLink& to) const {
  const std::optional<storage::ShardMap>&theirs = to.status.map, &own = keeper_.status()->map;
  if (!theirs.has_value() || !own.has_value() || to.confirmed_attempt == theirs->attempt) return;
  const storage::Move* const move = released_move(*theirs);
  if (move == nullptr || !knows_release(*move, *own)) return;
  to.confirmed_attempt = theirs->attempt;
  to.told = false;
}

std::string ShardLeader::differences_of(const ShardLink& other) const {
  const SettingDigests own = context_.settings->digests(), &theirs = other.figures.settings;
  std::string words;
  for (size_t i = 0; i < own.size(); ++i) {
    if (!own[i].empty() && !theirs[i].empty() && own[i] != theirs[i])
      words += base::concat(words.empty() ? "" : " ", kSettingParts[i]);
  }
  return words;
}

void ShardLeader::advance() {
  has_heard_ = false;
  announce();
  const uint64_t changes = state_.changes();
  const bool had_spread = std::exchange(move_has_spread_, has_move_spread());
  for (ShardLink& each : links_.all()) {
    if (move_has_spread_ && !had_spread) each.merged = false;
    if (each.known() && (!each.merged || each.offer.has_value()) && keeper_.may_change())
      handle_status_and_offer(each);
  }
  receiver_.step();
  sender_.step();
  if (state_.changes() != changes) announce();  // asks for the sync in this turn
}

void ShardLeader::announce() {
  if (keeper_.tick()) {
    figures_due_us_ = 0;  // they may be of another move
    // Merge all statuses again: they may mean more to the new map.
    for (ShardLink& each : links_.all()) each.told = each.merged = false;
  }
  tell_status();
}

bool ShardLeader::tick() {
  const bool sweeps = sweeper_.tick(incoming() != nullptr ? &incoming()->arrival() : nullptr);
  advance();
  if (keeper_.may_change()) context_.settings->follow_new_password();
  orders_.tick();
  user_exchange_.tick();
  relay_.tick();
  search_.tick();
  deployment_commands_.remove_if([](DeploymentCommand& each) { return !each.tick(); });
  const bool enrolled = enrols();
  if (enrolled) enrolment_->tick();
  if (enrolled && enrolment_->ended()) enrolment_ = nullptr;
  const bool might_dial = std::exchange(may_dial_, copy_check_.tick());
  if (std::exchange(addresses_of_, state_.changes()) != state_.changes() || enrolled ||
      might_dial != may_dial_)
    choose_addresses();
  return sweeps || has_work();
}

bool ShardLeader::end_turn() {
  inbox_.end_turn();
  const bool has_sent_parts = search_.end_turn(), has_sent = relay_.end_turn();
  return hand_over_.end_turn() || has_sent || has_sent_parts;
}

void ShardLeader::handle_status_and_offer(ShardLink& from) {
  if (!std::exchange(from.merged, true)) keeper_.merge_status(from.status, move_has_spread_);
  const std::optional<shard_link::Offer> offer = std::exchange(from.offer, std::nullopt);
  if (!offer.has_value()) return;
  if (const auto answer = keeper_.answer_offer(*offer)) from.channel->send(encode(*answer));
}

void ShardLeader::tell_status() {
  if (keeper_.status() == nullptr) return;
  const shard_link::Figures before = figures_;
  if (const int64_t now_us = context_.task.clock.monotonic_us(); now_us >= figures_due_us_) {
    figures_due_us_ = now_us + kFiguresIntervalUs;
    figures_ = shard_figures_of(context_.task.changes, outgoing());
    figures_.settings = context_.settings->digests();
  }
  for (ShardLink& each : links_.all()) {
    confirm_release(each);
    if (!each.told) each.channel->send(encode(*keeper_.status()));
    if (!each.told || figures_ != before) each.channel->send(encode(figures_));
    each.told = true;
    if (!each.question.has_value() || !keeper_.settled()) continue;
    each.channel->send(encode(shard_link::Answer{each.question->number, {}}));
    each.question.reset();
  }
}

void ShardLeader::choose_addresses() {
  addresses_.clear();
  if (const storage::ShardMap* const map = state_.map();
      map != nullptr && map->serves_with_others() && may_dial_) {
    for (const storage::Shard& shard : map->shards) {
      if (&shard == &map->shards[map->self] || map->is_gone(shard)) continue;
      for (const storage::ShardMember& member : shard.members) addresses_.push_back(member.address);
    }
  }
  if (enrols()) enrolment_->add_addresses_to_dial(addresses_);
  std::erase(addresses_, "");
}

void ShardLeader::refuse_malformed(const ShardLink& from) {
  constexpr int64_t kPauseUs = 1'000'000;
  const std::shared_ptr<LinkChannel> channel = from.channel;
  if (from.known() && malformed_from_.size() < storage::kMaxShards &&
      malformed_from_.insert(from.status.sender.id).second) {
    context_.task.host.log(LogLevel::kWarning, base::concat("refused a shard's link from ",
                                                            from.status.sender.leader_address(),
                                                            ": ", why_malformed()));
  }
  channel->close(kPauseUs);
  links_.remove(*channel);
}

void ShardLeader::received(LinkChannel& channel, std::string_view bytes) {
  ShardLink* const from = links_.find(channel);
  std::optional<shard_link::Message> message = shard_link::decode(bytes);
  if (from == nullptr) return links_.remove(channel);
  if (!message.has_value()) return refuse_malformed(*from);
  if (auto* const status = std::get_if<shard_link::Status>(&*message)) {
    if (status->sender.id == context_.cluster.identity().incarnation) return links_.remove(channel);
    from->status = std::move(*status);
    from->merged = false;
    has_heard_ = true;
  } else if (const auto* const figures = std::get_if<shard_link::Figures>(&*message)) {
    from->figures = *figures;
    malformed_from_.erase(from->status.sender.id);
  } else if (auto* const offer = std::get_if<shard_link::Offer>(&*message)) {
    from->offer = std::move(*offer);
  } else if (const auto* const question = std::get_if<shard_link::Question>(&*message)) {
    inbox_.receive(*from, *question);
  } else if (const auto* const answer = std::get_if<shard_link::Answer>(&*message)) {
    if (from->known()) pass_answer(from->status, *answer);
  } else if (auto* const order = std::get_if<shard_link::Order>(&*message)) {
    if (is_removed(from->status.sender.id, state_.map())) {  // its settings may be old
      order->settings = {};
      order->indexes.clear();
    }
    orders_.take(std::move(*order), [this, to = from->channel](const shard_link::Answer& result) {
      // The asker needs the whole current map, and not every change causes a status.
      to->send(encode(*keeper_.status()));
      shard_link::Figures figures = figures_;
      figures.settings = context_.settings->digests();
      to->send(encode(figures));
      to->send(encode(result));
    });
  } else if (auto* const changed = std::get_if<shard_link::ChangedUsers>(&*message)) {
    user_exchange_.receive(*from, std::move(*changed));
  } else if (auto* const published = std::get_if<shard_link::Published>(&*message)) {
    inbox_.receive(*from, std::move(*published));
  } else if (const auto* const missed = std::get_if<shard_link::Missed>(&*message)) {
    inbox_.receive(*from, *missed);
  } else if (auto* const request = std::get_if<shard_link::PartRequest>(&*message)) {
    search_.receive(*from, std::move(*request));
  } else if (auto* const piece = std::get_if<shard_link::PartReply>(&*message)) {
    search_.receive(*from, std::move(*piece));
  } else if (const auto* const begin = std::get_if<shard_link::MoveBegin>(&*message)) {
    receiver_.receive(*from, *begin);
    has_heard_ = true;
  } else {
    if (sender_.copy() != nullptr) sender_.copy()->receive(channel, *message);
    if (receiver_.copy() != nullptr) receiver_.copy()->receive(channel, *std::move(message));
  }
}

// A command has to find out who answers at its addresses now.
bool ShardLeader::wanted(std::string_view name) const {
  const std::optional<storage::ShardId> id = base::parse_hex<storage::ShardId>(name);
  return enrols() || !id.has_value() || links_.to_cluster(*id) == nullptr;
}

void ShardLeader::node_answered(const std::string& address, std::string_view name,
                                std::string_view leader) {
  const std::optional<storage::ShardId> id = base::parse_hex<storage::ShardId>(name);
  if (enrols() && id.has_value()) enrolment_->node_answered(address, *id, leader);
}

std::string ShardLeader::why_no_link(const storage::Shard& shard) const {
  if (malformed_from_.contains(shard.id)) return why_malformed();
  const ShardLink* outsider = links_.to_cluster(shard.id);
  for (const storage::ShardMember& member : shard.members) {
    if (outsider == nullptr) outsider = links_.dialled_at(member.address);
  }
  if (outsider != nullptr)
    return base::concat("the cluster at its address ", describe_outsider(outsider->status));
  std::string reasons;
  for (const auto& [address, reason] : connections_.troubles()) {
    if (shard.has_member_at(address))
      reasons += base::concat(reasons.empty() ? "" : "; ", address, ": ", reason);
  }
  return reasons.empty() ? "it has no leader that answers" : reasons;
}

}  // namespace kvorum::server
