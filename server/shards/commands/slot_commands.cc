// CLUSTER SLOT-STATS, with the one figure that Redis has by default, and the slots for CLUSTERSCAN.
#include <algorithm>
#include <vector>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

struct SlotQuery {
  storage::SlotRange range{0, storage::kHashSlots - 1};
  size_t limit = storage::kHashSlots;
  bool by_keys = false, ascending = false;
};

bool read_slot_order(CommandContext& context, SlotQuery& query) {
  const resp::Arguments words = context.arguments;
  if (!is_word(words[3], "KEY-COUNT"))
    return fail_with(context, "ERR Unrecognized sort metric for ORDERBY.");
  query = {.limit = 16, .by_keys = true};
  for (size_t i = 4; i < words.size(); ++i) {
    if (is_word(words[i], "ASC") || is_word(words[i], "DESC")) {
      query.ascending = is_word(words[i], "ASC");
    } else if (is_word(words[i], "LIMIT") && ++i < words.size()) {
      query.limit = base::parse_integer<size_t>(words[i]).value_or(0);
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return (query.limit >= 1 && query.limit <= storage::kHashSlots) ||
         fail_with(context,
                   "ERR Limit has to lie in between 1 and 16384 (maximum number of slots).");
}

bool read_slot_query(CommandContext& context, SlotQuery& query) {
  const resp::Arguments words = context.arguments;
  if (is_word(words[2], "ORDERBY")) return read_slot_order(context, query);
  if (!is_word(words[2], "SLOTSRANGE") || words.size() != 5)
    return fail_with(context, kSyntaxError);
  auto& [first, last] = query.range;
  first = base::parse_integer<size_t>(words[3]).value_or(SIZE_MAX);
  last = base::parse_integer<size_t>(words[4]).value_or(SIZE_MAX);
  if (std::max(first, last) >= storage::kHashSlots)
    return fail_with(context, "ERR Invalid or out of range slot");
  return first <= last ||
         fail_with(context, base::concat("ERR Start slot number ", first,
                                         " is greater than end slot number ", last));
}

}  // namespace

// CLUSTER SLOT-STATS SLOTSRANGE first last | ORDERBY KEY-COUNT [LIMIT count] [ASC|DESC]
void cluster_slot_stats_command(CommandContext& context) {
  SlotQuery query;
  if (!emulates_redis_cluster(context) || !read_slot_query(context, query)) return;
  const ShardState& state = shards_of(context.node).state();
  const auto& keys = context.node.keyspace().table(context.session.database)->keys_by_slot();
  std::vector<size_t> slots;
  for (size_t slot = query.range.first; slot <= query.range.last; ++slot) {
    if (state.map() == nullptr || state.owns(slot)) slots.push_back(slot);
  }
  if (query.by_keys)
    std::ranges::stable_sort(
        slots, {}, [&](size_t slot) { return int64_t{keys[slot]} * (query.ascending ? 1 : -1); });
  slots.resize(std::min(slots.size(), query.limit));
  context.reply.array(slots.size());
  for (const size_t slot : slots) {
    context.reply.array(2);
    context.reply.integer(static_cast<int64_t>(slot));
    context.reply.map(1);
    context.reply.bulk("key-count");
    context.reply.integer(keys[slot]);
  }
}

SlotRun own_slots_from(Node& node, size_t first) {
  if (!node.shard_status().has_map) return {storage::kHashSlots - 1};
  const storage::ShardMap& map = *shards_of(node).state().map();
  SlotRun run{first};
  for (const auto& [slots, owner] : map.ranges) {
    if (slots.last < first) continue;
    if (owner.shard != map.self) break;
    run = {slots.last, run.epochs + owner.epoch * (slots.last + 1 - std::max(slots.first, first))};
  }
  return run;
}

}  // namespace kvorum::server
