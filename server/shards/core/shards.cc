#include "server/shards/core/shards.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/links/link_setting.h"
#include "server/shards/state/slot_rules.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {

namespace {

constexpr size_t kKeysCountedPerTick = 4096;

bool is_flush(const Command& command) {
  return command.name == "flushall" || command.name == "flushdb";
}

// Among several shards it would wait for the others, which a script or transaction cannot.
bool asks_all_shards(const Command& command) {
  return reads_index(command) || changes_search_settings(command);
}

bool asks_all_shards_in_transaction(const Session& session, const Command& command) {
  return (command.flags & command_flag::kExec) &&
         std::ranges::any_of(
             session.multi.queued, asks_all_shards,
             [](const QueuedCommand& each) -> const Command& { return *each.command; });
}

// A flush waits too: it must not delete arriving keys, and skipping them would let them survive it.
// So does a change of an index, as FT.DROPINDEX deletes keys. A search's part waits only for as
// long as the slots are expected.
bool meets_arrival(const storage::ShardMap& map, const ShardStatus& status, const Session& session,
                   const Command& command, std::optional<size_t> slot) {
  if (!map.arrival.has_value()) return false;
  if (session.proxy.part != nullptr) return status.awaits_slots || !reads_index(command);
  if (is_flush(command) || (slot.has_value() && map.arrival->slots[*slot])) return true;
  return (command.flags & command_flag::kExec) &&
         std::ranges::any_of(session.multi.queued,
                             [](const QueuedCommand& each) { return is_flush(*each.command); });
}

// Null if it is this shard's, or nobody's.
const storage::Shard* other_shard_with_cursor(const storage::ShardMap& map, std::string_view word) {
  const uint64_t cursor = base::parse_integer<uint64_t>(word).value_or(0);
  const auto has_it = [&](const storage::Shard& each) {
    return cursor_at_shard(cursor, each.id) == cursor;
  };
  const auto found = std::ranges::find_if(map.shards, has_it);
  return found == map.shards.end() || has_it(map.shards[map.self]) ? nullptr : &*found;
}

// Clients expect an IPv6 address without brackets.
std::string redirection_to(size_t slot, const storage::Shard& shard) {
  const HostAndPort leader = split_address(shard.leader_address()).value_or(HostAndPort());
  return base::concat(slot, " ", leader.host, ":", leader.port);
}

}  // namespace

Shards::Shards(ShardContext context)
    : context_(std::move(context)),
      connections_(LeaderConnections::make({kShardLinks, context_.task.host, context_.task.options,
                                            context_.task.clock, connection_events()})) {}

LeaderConnections::Events Shards::connection_events() {
  return {.opened =
              [this](std::shared_ptr<LinkChannel> channel) {
                if (leader() == nullptr) return channel->close(0);
                leader_->links().add(std::move(channel));
              },
          .received =
              [this](LinkChannel& channel, const std::string& message) {
                ++counters_.received_messages;
                counters_.received_bytes += message.size();
                if (leader() != nullptr) leader_->received(channel, message);
              },
          .closed =
              [this](LinkChannel& channel, std::string_view) {
                if (leader_ != nullptr) leader_->links().remove(channel);
              },
          .wanted =
              [this](std::string_view name) { return leader_ == nullptr || leader_->wanted(name); },
          .takes_part = [] { return true; },
          .leader_address = [this] { return context_.cluster.leader_address(); },
          .answered =
              [this](const std::string& address, std::string_view name, std::string_view leader) {
                if (leader_ != nullptr) leader_->node_answered(address, name, leader);
              }};
}

ShardLeader* Shards::leader() {
  if (leader_ != nullptr && !leader_->is_current()) {
    if (leader_->incoming() != nullptr) leader_->incoming()->leadership_ends();
    leader_->hand_over().relay_ends();
    former_ = std::move(leader_);
  }
  if (leader_ == nullptr && context_.cluster.leads())
    leader_ =
        std::make_unique<ShardLeader>(context_, state_, *connections_, counters_, kept_messages_);
  return leader_.get();
}

const storage::Shard& Shards::newest(const storage::Shard& stored) const {
  if (leader_ == nullptr || !context_.task.log.disk().full()) return stored;
  const ShardLink* const to = leader_->links().to_shard(stored.id, state_.map()->deployment);
  return to != nullptr && to->status.sender.term >= stored.term ? to->status.sender : stored;
}

// --- Commands.

bool Shards::is_misplaced(const Session& session, const Command& command, resp::Arguments arguments,
                          Refusal& refusal) const {
  if (has_one_plain_key(session, command) && state_.owns(storage::hash_slot(arguments[1])))
    return false;
  return check_all_keys(session, command, arguments, refusal);
}

[[gnu::noinline]] bool Shards::check_all_keys(const Session& session, const Command& command,
                                              resp::Arguments arguments, Refusal& refusal) const {
  if (context_.status.alone_or_stopped) return false;  // it serves no keys: guard() refuses later
  SlotOfCall call = slot_of_call(context_.commands, session, {command, arguments});
  const bool seeks_cursor =
      (command.flags & command_flag::kOfCursor) && !session.multi.open && !session.inside.any();
  const storage::Shard* const with_cursor =
      seeks_cursor ? other_shard_with_cursor(*state_.map(), arguments[3]) : nullptr;
  if (call.refusal) {
    refusal = std::move(call.refusal);
  } else if (with_cursor != nullptr) {
    // After -MOVED, clients would change their map of slots, and send it to any node again.
    refusal.reason = base::concat("ASK ", redirection_to(0, newest(*with_cursor)));
  } else if (meets_arrival(*state_.map(), context_.status, session, command, call.slot)) {
    refusal = {RefusalKind::kTryAgain,
               "Slots are moving to this shard, and the sender has not handed them over yet"};
  } else if (!call.slot.has_value() || state_.owns(*call.slot)) {
    return false;
  } else if (session.inside.script) {
    refusal.reason = "ERR Script attempted to access a non local key in a cluster node";
  } else {
    refusal = {RefusalKind::kMoved,
               redirection_to(*call.slot, newest(state_.map()->owner_of(*call.slot)))};
  }
  return true;
}

Refusal Shards::guard(const Session& session, const Command& command, resp::Arguments arguments) {
  // Also at a stopped shard: an operator has to know how many keys SHARD CREATE would delete.
  if (command.name == "cluster|countkeysinslot" &&
      (state_.map() != nullptr || state_.is_early_backup())) {
    return {};
  }
  if (const std::string_view error = state_.key_refusal(); !error.empty())
    return other_refusal(is_about_data(session, command) ? error : "");
  if (state_.map() != nullptr && !has_one_plain_key(session, command) &&
      (asks_all_shards_in_transaction(session, command) ||
       slot_of_call(context_.commands, session, {command, arguments}).refusal)) {
    ++counters_.would_refuse;
  }
  return {};
}

void Shards::pass_on(std::string_view channel, std::string_view message, const MessageId& id,
                     storage::Lsn gate) {
  if (leader() != nullptr) leader_->relay().pass_on(channel, message, id, gate);
}

std::shared_ptr<GatheredParts> Shards::gather(const Session& session, resp::Arguments arguments) {
  return leader() == nullptr ? nullptr : leader_->search().gather(session, arguments);
}

bool Shards::change_everywhere(const Session& session, resp::Arguments arguments,
                               std::function<void(std::string)> done) {
  if (leader() != nullptr) leader_->search().change_everywhere(session, arguments, std::move(done));
  return leader_ != nullptr;
}

// --- Time.

// The messages of its last turn still leave over its links.
void Shards::dismiss_former_leader() {
  if (leader_ != nullptr) leader();  // moves it to former_ if its leadership has ended
  if (former_ == nullptr) return;
  former_->relay().leadership_ends();
  connections_->end_turn();
  former_ = nullptr;
}

bool Shards::tick() {
  dismiss_former_leader();
  const bool in_use = context_.status.has_map || context_.status.alone_or_stopped ||
                      (leader_ != nullptr && leader_->enrols());
  if (!in_use || !context_.cluster.started()) {
    if (context_.cluster.started()) state_.note_early_backup();
    leader_ = nullptr;
    connections_->tick({}, /*leads=*/false, {});
    return false;
  }
  if (name_.empty()) name_ = storage::hex(context_.cluster.identity().incarnation);
  state_.refresh();
  state_.note_early_backup();
  report_alarms();
  const bool sent_away = std::exchange(sends_away_, context_.sends_clients_away());
  if (sends_away_ && !sent_away) context_.end_subscriptions(~storage::SlotSet());
  context_.task.keyspace().table(0)->count_by_slot(kKeysCountedPerTick);
  // Until its format is raised, a leader answers other shards as a follower does, so they retry.
  if (!context_.task.cluster.status.serves() || leader() == nullptr) {
    leader_ = nullptr;
    connections_->tick(name_, /*leads=*/false, {});
    return false;
  }
  const bool more = leader_->tick();
  tell_clients();
  connections_->tick(name_, /*leads=*/true, leader_->addresses_to_dial());
  has_unsent_messages_ = true;
  return more;
}

bool Shards::tick_wanted() const {
  return leader_ != nullptr && (leader_->has_work() || leader_->search().tick_wanted());
}

// At the leader, no command runs between a change of its slots and this.
void Shards::tell_clients() {
  const std::pair now(state_.changes(), context_.status.spreads_move);
  if (std::exchange(told_, now) == now) return;
  if (const storage::SlotSet departed = state_.take_departed(); departed.any()) {
    context_.on_slots_lost();
    untold_slots_ |= departed;
  }
  // A subscriber asks any node for the new owner, and only once.
  if (!context_.status.spreads_move && untold_slots_.any())
    context_.end_subscriptions(std::exchange(untold_slots_, {}));
  context_.wake_commands();
}

void Shards::report_alarms() {
  const bool no_secret = state_.map() != nullptr && state_.map()->serves_with_others() &&
                         context_.task.options.shard_secret.empty();
  if (!std::exchange(reported_no_secret_, no_secret) && no_secret) {
    context_.task.host.log(
        LogLevel::kError,
        "ALARM: this node has no shard-secret: as leader it cannot reach the other shards");
  }
  const bool stopped =
      context_.cluster.leads() && state_.map() != nullptr && state_.map()->stopped();
  if (std::exchange(reported_stop_, stopped) || !stopped) return;
  const std::string_view error = state_.key_refusal();
  context_.task.host.log(LogLevel::kError, base::concat("ALARM: this shard is stopped: ",
                                                        error.substr(error.find(' ') + 1)));
}

void Shards::update_holds() {
  context_.status.delays_leaving = leader_ != nullptr && leader_->hand_over().delays_leaving();
  const bool holds = leader_ != nullptr && leader_->hand_over().holds_publishers();
  if (std::exchange(context_.status.holds_publishers, holds) && !holds) context_.wake_commands();
}

// Most turns send nothing, and must not cost more with more shards.
void Shards::end_turn() {
  dismiss_former_leader();
  const bool leads = leader_ != nullptr;
  context_.status.has_parts_to_serve &= leads;
  if (leads && leader_->is_urgent()) {
    leader_->advance();
    has_unsent_messages_ = true;
  }
  tell_clients();
  const bool has_sent = leads && leader_->end_turn();
  update_holds();
  if (!leads || (!has_sent && !has_unsent_messages_)) return;
  connections_->end_turn();
  has_unsent_messages_ = std::ranges::any_of(leader_->links().all(), [](const ShardLink& each) {
    return each.channel->queued_bytes() > 0;
  });
}

}  // namespace kvorum::server
