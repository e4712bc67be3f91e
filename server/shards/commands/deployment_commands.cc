// SHARD REBALANCE, DRAIN, STOP, REMOVE, BACKUP and ALIGN: any shard takes them for all.
#include <algorithm>
#include <utility>

#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/outcome_reply.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

using RequestKind = DeploymentRequest::Kind;

// Null if it has replied with an error.
const storage::ShardMap* map_of_deployment(CommandContext& context) {
  const storage::ShardMap* const map = shards_of(context.node).state().map();
  if (map != nullptr && map->stage == storage::ShardStage::kServing) return map;
  context.reply.error("ERR this cluster is detached, stopped or not a shard: see SHARD CREATE");
  return nullptr;
}

// Each by its id, or the address of any member. False if it has replied with an error.
bool read_named_shards(CommandContext& context, resp::Arguments names, DeploymentRequest& request) {
  if (names.empty() || names.size() > storage::kMaxShards) return fail_with(context, kSyntaxError);
  const storage::ShardMap* const map = map_of_deployment(context);
  if (map == nullptr) return false;
  const std::vector<ShownShard> shards = shown_shards(context);
  if (shards.empty()) return false;
  for (const std::string_view name : names) {
    const std::optional<HostAndPort> address = split_address(name);
    const auto is_there = [&](const ShownNode& node) {
      return address.has_value() && node.address.host == address->host &&
             node.address.port == address->port;
    };
    const storage::Shard* found = nullptr;
    for (size_t i = 0; i < shards.size(); ++i) {
      const bool matches = shards[i].name == name || std::ranges::any_of(shards[i].nodes, is_there);
      // A new shard may have the address of a removed one.
      if (matches && (found == nullptr || !shards[i].gone)) found = &map->shards[i];
    }
    if (found == nullptr)
      return fail_with(context, base::concat("ERR no shard has the id or address '",
                                             name.substr(0, 255), "': see SHARD LIST"));
    request.named.push_back(found->id);
  }
  return true;
}

// The work goes on if the client leaves.
void run_at_all_shards(CommandContext& context, DeploymentRequest request) {
  if (map_of_deployment(context) == nullptr) return;
  const bool has_rows = request.kind == RequestKind::kMove || request.kind == RequestKind::kBackUp;
  reply_when_ended(context, request.outcome, has_rows);
  shards_of(context.node).leader()->start_command(std::move(request));
}

}  // namespace

// SHARD REBALANCE [DRYRUN]
void shard_rebalance_command(CommandContext& context) {
  const bool dry_run = is_word(context.arguments.back(), "DRYRUN");
  if (context.arguments.size() != (dry_run ? 3u : 2u)) return context.reply.error(kSyntaxError);
  run_at_all_shards(context, {.dry_run = dry_run});
}

// SHARD DRAIN shard [shard ...] [DRYRUN]
void shard_drain_command(CommandContext& context) {
  DeploymentRequest request{.dry_run = is_word(context.arguments.back(), "DRYRUN")};
  const resp::Arguments names =
      context.arguments.subspan(2, context.arguments.size() - (request.dry_run ? 3 : 2));
  if (read_named_shards(context, names, request)) run_at_all_shards(context, std::move(request));
}

// SHARD ALIGN [INDEXES]
void shard_align_command(CommandContext& context) {
  const bool only_indexes =
      context.arguments.size() == 3 && is_word(context.arguments[2], "INDEXES");
  if (context.arguments.size() > 2 && !only_indexes) return context.reply.error(kSyntaxError);
  const storage::ShardMap* const map = map_of_deployment(context);
  if (map == nullptr) return;
  if (map->shards[map->self].removed())
    return context.reply.error("ERR send SHARD ALIGN to a shard that stays");
  run_at_all_shards(context, {.kind = RequestKind::kAlign, .only_indexes = only_indexes});
}

// SHARD STOP
void shard_stop_command(CommandContext& context) {
  run_at_all_shards(context, {.kind = RequestKind::kStop});
}

// SHARD BACKUP path
void shard_backup_command(CommandContext& context) {
  const std::string_view path = context.arguments[2];
  if (!is_shard_backup_path(path))
    return context.reply.error(
        "ERR SHARD BACKUP needs an absolute path, of a directory on each leader's machine");
  run_at_all_shards(context, {.kind = RequestKind::kBackUp, .path = std::string(path)});
}

// SHARD REMOVE shard [shard ...]
void shard_remove_command(CommandContext& context) {
  DeploymentRequest request{.kind = RequestKind::kRemove};
  if (!read_named_shards(context, context.arguments.subspan(2), request)) return;
  const storage::ShardMap& map = *shards_of(context.node).state().map();
  const storage::Shard& self = map.shards[map.self];
  if (self.removed() || std::ranges::count(request.named, self.id) > 0)
    return context.reply.error("ERR send SHARD REMOVE to a shard that stays");
  run_at_all_shards(context, std::move(request));
}

}  // namespace kvorum::server
