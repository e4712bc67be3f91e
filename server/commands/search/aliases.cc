// Commands that give an index further names. An alias is a field of storage::kIndexesKey too, so no
// index can have the same name.
#include <string_view>
#include <vector>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/system_keys.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"

namespace kvorum::server {

// FT.ALIASADD alias index, FT.ALIASUPDATE alias index
void ft_aliasadd_command(CommandContext& context) {
  const std::string_view alias = context.arguments[1];
  const search::NamedIndex* const named = find_index(context, 2);
  if (named == nullptr || named->name != context.arguments[2])
    return context.reply.error("Unknown index name (or name is an alias itself)");
  if (!check_index_rights(context, named->definition, kReadsKey)) return;
  const search::NamedIndex* const before = find_index(context);
  if (before != nullptr) {
    if (before->name == alias)
      return context.reply.error("Alias conflicts with an existing index name");
    if (context.command.name == "ft._aliasaddifnx") return context.reply.ok();
    if (context.command.name == "ft.aliasadd") return context.reply.error("Alias already exists");
    if (!check_index_rights(context, before->definition, kReadsKey)) return;
  } else if (context.node.index_upkeep().indexes().aliases().size() >= search::kMaxAliases) {
    return context.reply.error(
        base::concat("ERR there can be at most ", search::kMaxAliases, " aliases"));
  }
  if (alias.size() > search::kMaxDefinitionBytes)
    return context.reply.error("ERR an alias is limited to 1 MiB");
  put_system_field(context, storage::kIndexesKey, alias, search::encode_alias(named->name));
  context.reply.ok();
}

// FT.ALIASDEL alias
void ft_aliasdel_command(CommandContext& context) {
  const search::NamedIndex* const named = find_index(context);
  if (named == nullptr || named->name == context.arguments[1]) {
    if (context.command.name == "ft._aliasdelifx") return context.reply.ok();
    return context.reply.error("Alias does not exist");
  }
  if (!check_index_rights(context, named->definition, kReadsKey)) return;
  take_system_field(context.keys, storage::kIndexesKey, context.arguments[1]);
  context.reply.ok();
}

// FT.ALIASLIST index
void ft_aliaslist_command(CommandContext& context) {
  const search::NamedIndex* const named = find_index(context);
  if (named == nullptr || named->name != context.arguments[1])
    return context.reply.error(
        base::concat(search::excerpt(context.arguments[1]), ": no such index"));
  if (!check_index_rights(context, named->definition, kReadsKey)) return;
  std::vector<std::string_view> found;
  for (const auto& [alias, index] : context.node.index_upkeep().indexes().aliases()) {
    if (index == named->name) found.push_back(alias);
  }
  context.reply.set(found.size());
  for (const std::string_view alias : found) context.reply.bulk(alias);
}

}  // namespace kvorum::server
