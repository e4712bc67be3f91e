// The commands of Valkey's atomic slot migration, with its replies. They run at the leader.
#include <algorithm>
#include <string>

#include "absl/strings/str_format.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/map_fields.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/overview.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

using storage::Move;
using storage::ShardMap;

// Takes `SLOTSRANGE first last [first last ...] NODE` off `words`, and leaves at least one.
bool read_slots_to_move(CommandContext& context, resp::Arguments& words, storage::SlotSet& slots) {
  // valkey-cli 9.1 sends a zero byte after the word.
  if (!is_word(words[0].substr(0, words[0].find('\0')), "SLOTSRANGE"))
    return fail_with(context, kSyntaxError);
  for (words = words.subspan(1); words.size() >= 2 && !is_word(words[0], "NODE");
       words = words.subspan(2)) {
    const size_t first = base::parse_integer<size_t>(words[0]).value_or(SIZE_MAX);
    const size_t last = base::parse_integer<size_t>(words[1]).value_or(SIZE_MAX);
    if (std::max(first, last) >= storage::kHashSlots)
      return fail_with(context, "ERR Invalid or out of range slot");
    if (first > last) {
      return fail_with(context, base::concat("ERR Start slot number ", first,
                                             " is greater than end slot number ", last, "."));
    }
    for (size_t slot = first; slot <= last; slots.set(slot++)) {
      if (slots[slot])
        return fail_with(context, base::concat("ERR Slot range ", first, "-", last,
                                               " overlaps with a previous range."));
    }
  }
  if (words.size() < 2 || slots.none()) return fail_with(context, kSyntaxError);
  words = words.subspan(1);
  return true;
}

// Any node stands for its shard, as the leader may have changed since the client looked.
std::optional<uint16_t> shard_with_node(const std::vector<ShownShard>& shards,
                                        std::string_view name) {
  for (size_t i = 0; i < shards.size(); ++i) {
    if (std::ranges::count(shards[i].nodes, name, &ShownNode::name) > 0)
      return static_cast<uint16_t>(i);
  }
  return std::nullopt;
}

struct ShownMove {
  const Move& move;
  const ShownShard &sender, &receiver;
  std::string_view operation, state;
  uint64_t unconfirmed_bytes = 0;
};

void write_move(resp::ReplyWriter& reply, const ShownMove& shown) {
  const Move& move = shown.move;
  std::string ranges;
  for (const auto [first, last] : storage::ranges_of(move.slots))
    ranges += base::concat(ranges.empty() ? "" : " ", first, "-", last);
  reply.map(12);
  reply_field(reply, "name", absl::StrFormat("%.24s%016x", shown.sender.name, move.number));
  reply_field(reply, "operation", shown.operation);
  reply_field(reply, "slot_ranges", ranges);
  reply_field(reply, "target_node", shown.receiver.nodes.front().name);
  reply_field(reply, "source_node", shown.sender.nodes.front().name);
  reply_field(reply, "create_time", static_cast<int64_t>(move.created_s));
  reply_field(reply, "last_update_time", static_cast<int64_t>(move.updated_s));
  reply_field(reply, "last_ack_time", static_cast<int64_t>(move.updated_s));
  reply_field(reply, "state", shown.state);
  reply_field(reply, "message", move.message);
  reply_field(reply, "cow_size", int64_t{0});
  reply_field(reply, "remaining_repl_size", static_cast<int64_t>(shown.unconfirmed_bytes));
}

// Only the sender stores a move's number and times. Without a link to it they are 0.
Move senders_move(const storage::Arrival& arrival, const ShardMap& map, ShardLeader* leader) {
  const ShardLink* const from =
      leader == nullptr ? nullptr
                        : leader->links().to_shard(map.shards[arrival.sender].id, map.deployment);
  const ShardMap theirs = from == nullptr ? ShardMap() : from->status.map.value_or(ShardMap());
  const Move* const move = theirs.current_move();
  return move != nullptr && move->slots == arrival.slots ? *move : Move{.slots = arrival.slots};
}

}  // namespace

// CLUSTER MIGRATESLOTS SLOTSRANGE first last [first last ...] NODE node-id [SLOTSRANGE ...]
void cluster_migrateslots_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  Shards& shards = shards_of(context.node);
  if (shards.state().map() == nullptr || !shards.state().map()->serves_with_others())
    return context.reply.error(
        "ERR this cluster does not serve among several shards: see SHARD CREATE and SHARD ADD");
  const std::vector<ShownShard> shown = shown_shards(context);
  if (shown.empty()) return;
  ShardMap map = *shards.state().map();
  for (resp::Arguments words = context.arguments.subspan(2); !words.empty();
       words = words.subspan(1)) {
    storage::SlotSet slots;
    if (!read_slots_to_move(context, words, slots)) return;
    const std::optional<uint16_t> receiver = shard_with_node(shown, words[0]);
    const std::string obstacle = receiver.has_value()
                                     ? queue_move(slots, *receiver, shards.now_s(), map)
                                     : base::concat("Unknown node name: ", words[0].substr(0, 128));
    if (!obstacle.empty()) return context.reply.error(base::concat("ERR ", obstacle));
    base::keep_alive();
  }
  shards.state().store(map);
  context.reply.ok();
}

// CLUSTER CANCELSLOTMIGRATIONS
void cluster_cancelslotmigrations_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  Shards& shards = shards_of(context.node);
  ShardMap map = shards.state().map() != nullptr ? *shards.state().map() : ShardMap();
  if (!map.serves_with_others() || map.current_move() == nullptr)
    return context.reply.error("ERR No migrations ongoing");
  if (cancel_moves(shards.now_s(), map) == 0)
    return context.reply.error("ERR too late to cancel: the slots are released to the receiver");
  shards.state().store(map);
  context.reply.ok();
}

// CLUSTER GETSLOTMIGRATIONS
void cluster_getslotmigrations_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  Shards& shards = shards_of(context.node);
  if (shards.state().map() == nullptr) return context.reply.array(0);
  const std::vector<ShownShard> shown = shown_shards(context);
  if (shown.empty()) return;
  const ShardMap& map = *shards.state().map();
  ShardLeader* const leader = shards.leader();
  const IncomingCopy* const incoming = leader != nullptr ? leader->incoming() : nullptr;
  const std::optional<storage::Arrival> arrival =
      incoming != nullptr ? incoming->arrival() : map.arrival;
  context.reply.array(map.moves.size() + (arrival.has_value() ? 1 : 0));
  for (auto move = map.moves.rbegin(); move != map.moves.rend(); ++move) {
    ShownMove each{*move, shown[map.self], shown[move->receiver], "EXPORT",
                   move_state_word(move->state)};
    if (move->state == storage::MoveState::kCopying && leader != nullptr &&
        leader->outgoing() != nullptr) {
      each.state = leader->outgoing()->stage_word();
      each.unconfirmed_bytes = leader->outgoing()->unconfirmed_bytes();
    }
    write_move(context.reply, each);
  }
  if (!arrival.has_value()) return;
  write_move(context.reply, {senders_move(*arrival, map, leader), shown[arrival->sender],
                             shown[map.self], "IMPORT", incoming != nullptr ? "copying" : "ready"});
}

}  // namespace kvorum::server
