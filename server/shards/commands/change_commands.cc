// SHARD CREATE, ADD, DETACH and ATTACH: they change the map, at the leader.
#include <utility>

#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/outcome_reply.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

bool read_shard_address(CommandContext& context, std::string_view text, EnrolmentRequest& request) {
  constexpr size_t kMaxAddressBytes = 255;
  // An entry of the option peers begins with an id, and has commas between its addresses.
  if (text.size() > kMaxAddressBytes || !split_address(text) ||
      text.find_first_of("=/,") != std::string_view::npos) {
    return fail_with(context, base::concat("ERR '", text.substr(0, kMaxAddressBytes),
                                           "' is not an address of the form host:port"));
  }
  if (request.listed.size() == storage::kMaxShards)
    return fail_with(context,
                     base::concat("ERR a deployment has at most ", storage::kMaxShards, " shards"));
  request.listed.push_back({std::string(text)});
  return true;
}

// Takes the pairs of numbers up to the next address off `words`.
bool read_slot_ranges(CommandContext& context, resp::Arguments& words, storage::SlotSet& slots) {
  const auto slot_at = [&](size_t i) {
    return base::parse_integer<size_t>(i < words.size() ? words[i] : "").value_or(SIZE_MAX);
  };
  base::LongLoop loop;
  do {
    const storage::SlotRange range{slot_at(0), slot_at(1)};
    if (range.first > range.last || range.last >= storage::kHashSlots) {
      return fail_with(context,
                       "ERR SLOTS takes pairs of a first and a last slot, from 0 to 16383");
    }
    add_slots(range, slots);
    words = words.subspan(2);
    loop.step();
  } while (!words.empty() && words.front().find(':') == std::string_view::npos &&
           !is_word(words.front(), "DROPKEYS"));
  return true;
}

// The work goes on if the client leaves.
void enrol(CommandContext& context, EnrolmentRequest request) {
  Shards& shards = shards_of(context.node);
  const bool of_several = request.adds || request.listed.size() > 1;
  if (const std::string why = shards.state().obstacle(of_several); !why.empty()) {
    return context.reply.error(base::concat(
        "ERR this cluster cannot be ", of_several ? "one of several shards: " : "a shard: ", why));
  }
  if (shards.leader()->enrols())
    return context.reply.error("TRYAGAIN Another SHARD CREATE or SHARD ADD is running");
  reply_when_ended(context, request.outcome, /*has_rows=*/false);
  shards.leader()->enrol(std::move(request));
}

}  // namespace

// SHARD CREATE [address [SLOTS first last [first last ...] [DROPKEYS]] ...]
void shard_create_command(CommandContext& context) {
  EnrolmentRequest request;
  for (resp::Arguments words = context.arguments.subspan(2); !words.empty();) {
    if (!read_shard_address(context, words.front(), request)) return;
    const bool has_slots = words.size() > 1 && is_word(words[1], "SLOTS");
    words = words.subspan(has_slots ? 2 : 1);
    if (has_slots && !read_slot_ranges(context, words, request.listed.back().slots)) return;
    if (!has_slots || words.empty() || !is_word(words.front(), "DROPKEYS")) continue;
    request.listed.back().drops_keys = true;
    words = words.subspan(1);
  }
  if (request.listed.empty()) request.listed.push_back({std::string(kThisCluster)});
  enrol(context, std::move(request));
}

// SHARD ADD address
void shard_add_command(CommandContext& context) {
  EnrolmentRequest request{.adds = true};
  if (read_shard_address(context, context.arguments[2], request))
    enrol(context, std::move(request));
}

// SHARD DETACH
void shard_detach_command(CommandContext& context) {
  ShardState& state = shards_of(context.node).state();
  if (state.map() == nullptr) return context.reply.error("ERR this cluster is not a shard");
  // A stopped shard has no part in its deployment any more.
  if (storage::ShardMap map = *state.map(); !map.stopped()) {
    map.stage = storage::ShardStage::kDetached;
    cancel_moves(shards_of(context.node).now_s(), map);
    state.store(map.shards.size() > 1 ? std::optional(map) : std::nullopt);
  }
  context.reply.ok();
}

// SHARD ATTACH
void shard_attach_command(CommandContext& context) {
  ShardState& state = shards_of(context.node).state();
  if (state.map() == nullptr || state.map()->stopped())
    return context.reply.error("ERR this cluster is stopped or not a shard: see SHARD CREATE");
  storage::ShardMap map = *state.map();
  map.stage = storage::ShardStage::kServing;
  state.store(map);
  context.reply.ok();
}

// REPLCONF SHARD
void shard_link_command(CommandContext& context) {
  shards_of(context.node).connections().handle(context);
}

}  // namespace kvorum::server
