#include "server/shards/core/shards.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/session/command_traits.h"
#include "server/links/link_setting.h"
#include "server/shards/state/slot_rules.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {

namespace {

constexpr size_t kKeysCountedPerTick = 4096;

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
  if (leader_ != nullptr && !leader_->is_current()) leader_ = nullptr;
  if (leader_ == nullptr && context_.cluster.leads())
    leader_ = std::make_unique<ShardLeader>(context_, state_, *connections_, counters_);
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
  if (context_.status.guards) return false;  // it serves no keys: guard() refuses later
  SlotOfCall call = slot_of_call(context_.commands, session, {command, arguments});
  if (call.refusal) {
    refusal = std::move(call.refusal);
  } else if (!call.slot.has_value() || state_.owns(*call.slot)) {
    return false;
  } else if (session.inside.script) {
    refusal.reason = "ERR Script attempted to access a non local key in a cluster node";
  } else {
    // Clients expect an IPv6 address without brackets.
    const HostAndPort owner =
        split_address(newest(state_.map()->owner_of(*call.slot)).leader_address())
            .value_or(HostAndPort());
    refusal = {RefusalKind::kMoved, base::concat(*call.slot, " ", owner.host, ":", owner.port)};
  }
  return true;
}

Refusal Shards::guard(const Session& session, const Command& command, resp::Arguments arguments) {
  if (const std::string_view error = state_.key_refusal(); !error.empty())
    return other_refusal(is_about_data(session, command) ? error : "");
  if (state_.map() != nullptr && !has_one_plain_key(session, command) &&
      slot_of_call(context_.commands, session, {command, arguments}).refusal) {
    ++counters_.would_refuse;
  }
  return {};
}

void Shards::pass_on(std::string_view channel, std::string_view message, const MessageId& id,
                     storage::Lsn gate) {
  if (leader() != nullptr) leader_->relay().pass_on(channel, message, id, gate);
}

// --- Time.

bool Shards::tick() {
  const bool in_use = context_.status.has_map || context_.status.guards ||
                      (leader_ != nullptr && leader_->enrols());
  if (!in_use || !context_.cluster.started()) {
    leader_ = nullptr;
    connections_->tick({}, /*leads=*/false, {});
    return false;
  }
  if (name_.empty()) name_ = storage::hex(context_.cluster.identity().incarnation);
  state_.refresh();
  context_.task.keyspace().table(0)->count_by_slot(kKeysCountedPerTick);
  if (leader() == nullptr) {
    connections_->tick(name_, /*leads=*/false, {});
    return false;
  }
  leader_->tick();
  report_stop();
  connections_->tick(name_, /*leads=*/true, leader_->addresses_to_dial());
  flushes_ = true;
  return false;
}

void Shards::report_stop() {
  const bool stopped = state_.map() != nullptr && state_.map()->stopped();
  if (std::exchange(reported_stop_, stopped) || !stopped) return;
  const std::string_view error = state_.key_refusal();
  context_.task.host.log(LogLevel::kError, base::concat("ALARM: this shard is stopped: ",
                                                        error.substr(error.find(' ') + 1)));
}

// Most turns send nothing, and must not cost more with more shards.
void Shards::end_turn() {
  if (leader_ == nullptr || leader() == nullptr) return;
  if (!leader_->relay().end_turn() && !flushes_) return;
  connections_->end_turn();
  flushes_ = std::ranges::any_of(leader_->links().all(), [](const ShardLink& each) {
    return each.channel->queued_bytes() > 0;
  });
}

}  // namespace kvorum::server
