// Commands that create, alter, drop and list indexes. They change storage::kIndexesKey, which
// each node's indexes then follow.
#include <string>
#include <tuple>
#include <vector>

#include "base/text.h"
#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/search/indexed_keys.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"

namespace kvorum::server {
namespace {

std::string obstacle_to_indexes(CommandContext& context) {
  Node& node = context.node;
  if (context.session.database != storage::kIndexedDatabase)
    return "Cannot create index on db != 0";
  if (node.region_status().active) return std::string(kNoIndexesInRegions);
  return {};
}

bool check_features(CommandContext& context, const search::Definition& definition) {
  return definition.feature_of_version_17.empty() ||
         check_format_version(context, definition.feature_of_version_17);
}

void store_definition(CommandContext& context, std::string_view name, resp::Arguments arguments,
                      const search::Definition& definition) {
  const std::string stored = search::encode_definition(arguments);
  put_system_field(context, storage::kIndexesKey, name, stored);
  if (!definition.skips_initial_scan || definition.least_stamp != storage::Hlc{0}) return;
  // The record's stamp was not known before this point.
  const storage::Hlc stamp = context.node.log().builder().stamp().hlc;
  put_system_field(context, storage::kIndexesKey, name, search::with_least_stamp(stored, stamp));
}

}  // namespace

// FT.CREATE index [ON HASH | JSON] [PREFIX count prefix ...] [option ...] SCHEMA field ...
void ft_create_command(CommandContext& context) {
  if (const std::string obstacle = obstacle_to_indexes(context); !obstacle.empty())
    return context.reply.error(obstacle);
  const std::string_view name = context.arguments[1];
  if (find_index(context) != nullptr) {
    if (context.command.name == "ft._createifnx") return context.reply.ok();
    return context.reply.error("Index already exists");
  }
  const resp::Arguments arguments = context.arguments.subspan(2);
  const absl::StatusOr<search::Definition> definition = search::parse_definition(name, arguments);
  if (!definition.ok()) return context.reply.error(base::view(definition.status().message()));
  if (!check_index_rights(context, definition, kReadsKey)) return;
  if (!check_features(context, *definition)) return;
  // All keys of a record have one stamp, so those before the index could not be told from the rest.
  if (definition->skips_initial_scan && context.session.inside.any() &&
      context.node.log().record_open() && !context.node.clock().replays()) {
    return context.reply.error(
        "ERR SKIPINITIALSCAN must come before the other writes of a transaction or script");
  }
  if (context.node.index_upkeep().indexes().all().size() >= search::kMaxIndexes)
    return context.reply.error(
        base::concat("ERR there can be at most ", search::kMaxIndexes, " indexes"));
  store_definition(context, name, arguments, *definition);
  // So an index of few keys is ready with the reply. An import has no use for it.
  if (!context.node.clock().replays()) std::ignore = find_index(context);
  context.reply.ok();
}

// FT.ALTER index [SKIPINITIALSCAN] SCHEMA ADD field ...
void ft_alter_command(CommandContext& context) {
  const search::NamedIndex* const named = find_index(context);
  if (named == nullptr) return context.reply.error("Unknown index name");
  if (!check_index_rights(context, named->definition, kReadsKey)) return;
  search::ArgumentReader in(context.arguments.subspan(2));
  // As in Redis, without SKIPINITIALSCAN the index gets the keys that it skipped at its creation.
  const bool ends_skipping = !in.accept("SKIPINITIALSCAN") && named->definition.ok() &&
                             named->definition->least_stamp > search::kFirstStamp;
  if (!in.accept("SCHEMA")) in.fail("ALTER must be followed by SCHEMA");
  if (!in.accept("ADD")) in.fail("Unknown action passed to ALTER SCHEMA");
  if (in.left() == 0) in.fail("No fields provided");
  if (!in.status().ok()) return context.reply.error(base::view(in.status().message()));
  const absl::StatusOr<std::string> altered = search::with_more_fields(
      named->name,
      ends_skipping ? search::with_least_stamp(named->stored, search::kFirstStamp) : named->stored,
      context.arguments.last(in.left()));
  if (altered.ok()) {
    if (!check_features(context, *search::decode_definition(named->name, *altered))) return;
    put_system_field(context, storage::kIndexesKey, named->name, *altered);
    if (!context.node.clock().replays()) std::ignore = find_index(context);
  } else if (context.command.name == "ft.alter" ||
             !base::view(altered.status().message()).starts_with("Duplicate field")) {
    return context.reply.error(base::view(altered.status().message()));
  }
  context.reply.ok();
}

std::optional<bool> drops_keys(const CommandContext& context) {
  const bool by_default = context.command.name == "ft.drop";
  // redis-py up to 5.3 sends an empty argument where it means none.
  const std::string_view option = context.arguments.size() == 3 ? context.arguments[2] : "";
  if (option.empty()) return by_default;
  if (is_word(option, by_default ? "KEEPDOCS" : "DD")) return !by_default;
  // Redis replicates the deletions separately.
  return is_word(option, "_FORCEKEEPDOCS") ? std::optional(false) : std::nullopt;
}

// FT.DROPINDEX index [DD], FT.DROP index [KEEPDOCS]
void ft_dropindex_command(CommandContext& context) {
  if (context.arguments.size() > 3) return reply_wrong_arity(context);
  const search::NamedIndex* const named = find_index(context);
  if (named == nullptr) {
    if (context.command.name == "ft._dropindexifx") return context.reply.ok();
    return context.reply.error("Unknown Index name");  // Redis OM compares the whole text
  }
  const std::optional<bool> option = drops_keys(context);
  if (!option.has_value()) {
    return context.reply.error(
        base::concat("Unknown argument `", search::excerpt(context.arguments[2]), "`"));
  }
  const bool with_keys = *option;
  if (!check_index_rights(context, named->definition, with_keys ? kReadsAndWritesKey : kReadsKey))
    return;
  if (with_keys) {
    if (!check_index_definition(context, *named)) return;
    delete_indexed_keys(context, *named);
    if (context.keys.refused()) return context.reply.error(kNoRoomToWork);
  }
  const search::RowRange synonyms = defaults_for(context, *named).synonyms.range();
  take_system_members(context.keys, storage::kSynonymsKey, synonyms.rank, synonyms.count);
  std::vector<std::string> names = {named->name};
  for (const auto& [alias, index] : context.node.index_upkeep().indexes().aliases()) {
    if (index == named->name) names.push_back(alias);
  }
  for (const std::string& name : names) take_system_field(context.keys, storage::kIndexesKey, name);
  context.reply.ok();
}

// FT._LIST
void ft_list_command(CommandContext& context) {
  if (context.arguments.size() > 2) return reply_wrong_arity(context);
  context.node.index_upkeep().refresh();
  const search::Indexes::ByName& all = context.node.index_upkeep().indexes().all();
  context.reply.set(all.size());
  for (const auto& [name, named] : all) reply_index_text(context.reply, name);
}

}  // namespace kvorum::server
