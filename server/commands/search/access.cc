#include "server/commands/search/access.h"

#include <optional>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/index_rights.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/dispatch/waiting_for_parts.h"
#include "server/engine/node.h"
#include "server/engine/search/index_readiness.h"
#include "server/engine/search/index_upkeep.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/errors.h"

namespace kvorum::server {

using search::NamedIndex;

namespace {

std::vector<std::string> due_keys_of(CommandContext& context, const search::Index& index) {
  std::vector<std::string> keys;
  base::LongLoop loop;
  index.visit_expiring_keys([&](std::string_view key) {
    loop.step(4);
    const storage::Entry* entry = context.keys.keyspace().find(storage::kIndexedDatabase, key);
    if (entry == nullptr || !context.keys.expiry().anything_due(*entry)) return entry == nullptr;
    if (!context.node.shard_status().hides(storage::kIndexedDatabase, key)) keys.emplace_back(key);
    return true;
  });
  return keys;
}

NamedIndex* find_readable_index(CommandContext& context) {
  NamedIndex* const named = find_index(context);
  if (named == nullptr) {  // LangGraph looks for these words in lower case
    context.reply.error(base::concat(search::excerpt(context.arguments[1]), ": no such index"));
    return nullptr;
  }
  return check_index_rights(context, named->definition, kReadsKey) ? named : nullptr;
}

}  // namespace

SearchRole role_in_search(const CommandContext& context) {
  if (context.session.proxy.part != nullptr) return SearchRole::kPart;
  return merges_parts(context.node, context.session) ? SearchRole::kMerge : SearchRole::kWhole;
}

bool check_may_wait_for_shards(CommandContext& context) {
  return !context.session.inside.any() ||
         fail_with(context,
                   base::concat("ERR With several shards, ", base::upper(context.command.name),
                                " cannot run in a script or transaction"));
}

bool check_parts(CommandContext& context) {
  if (role_in_search(context) != SearchRole::kMerge) return true;
  if (!check_may_wait_for_shards(context)) return false;
  const GatheredParts* const parts = context.session.reads.parts.get();
  if (parts == nullptr)
    return fail_with(context, "CLUSTERDOWN This shard has no leader that could ask the others");
  const absl::Status status = parts->status();
  return status.ok() || fail_with(context, base::view(status.message()));
}

NamedIndex* find_index(CommandContext& context, size_t argument) {
  if (context.session.database != storage::kIndexedDatabase) return nullptr;
  return context.node.index_upkeep().open(context.arguments[argument]);
}

NamedIndex* open_for_query(CommandContext& context) {
  NamedIndex* const named = find_readable_index(context);
  if (named == nullptr || !check_index_stage(context, *named)) return nullptr;
  if (role_in_search(context) != SearchRole::kPart) ++named->uses;
  return named;
}

const NamedIndex* open_definition(CommandContext& context) {
  const NamedIndex* const named = find_readable_index(context);
  return named != nullptr && check_index_definition(context, *named) ? named : nullptr;
}

search::QueryDefaults defaults_for(CommandContext& context, const NamedIndex& named) {
  return context.node.index_upkeep().defaults_for(context.session, named);
}

search::WordLists all_dictionaries(CommandContext& context) {
  return {context.keys.keyspace(), storage::kDictionariesKey};
}

bool check_format_version(CommandContext& context, std::string_view feature) {
  return context.node.cluster_status().version >= storage::kSearchOptionsVersion ||
         fail_with(context, base::concat("ERR ", feature, " needs format version ",
                                         storage::kSearchOptionsVersion, ": see MEMBER UPGRADE"));
}

bool check_index_rights(CommandContext& context,
                        const absl::StatusOr<search::Definition>& definition, KeyUse use) {
  const std::optional<std::string> denied =
      denied_prefix(context.session, context.command, context.arguments[1], definition, use);
  if (!denied.has_value()) return true;
  // For ACL LOG. The error is Redis's for indexes.
  std::ignore = deny(context.node, context.session, context.command,
                     {Denial::Reason::kKey, base::concat(*denied, "*")});
  return fail_with(context,
                   "NOPERM User does not have the required permissions to query the index");
}

bool check_dictionary_rights(CommandContext& context, std::string_view name, KeyUse use) {
  if (may_use_dictionary(context.session, context.command, context.arguments[1], name, use))
    return true;
  std::ignore = deny(context.node, context.session, context.command,
                     {Denial::Reason::kKey, std::string(search::excerpt(name))});
  return fail_with(context, base::concat("NOPERM No permissions to access the dictionary '",
                                         search::excerpt(name), "'"));
}

bool check_index_definition(CommandContext& context, const NamedIndex& named) {
  if (!named.definition.ok()) {
    return fail_with(context, base::concat("ERR this version of kvorum cannot use the index: ",
                                           base::view(named.definition.status().message())));
  }
  return true;
}

bool check_index_stage(CommandContext& context, const NamedIndex& named) {
  if (!check_index_definition(context, named)) return false;
  if (named.stage == NamedIndex::Stage::kGivenUp)
    return fail_with(context, "OOM the index does not fit into this node's memory-limit");
  if (can_answer(named, context.command, context.arguments, defaults_for(context, named)))
    return true;
  // Clients retry after -LOADING, but a script or transaction may have written already.
  const std::string_view code = context.session.inside.any() ? "ERR" : "LOADING";
  const double progress = named.stage != NamedIndex::Stage::kReading
                              ? 0
                              : progress_of(named.index->size(), named.index->listed(), false);
  return fail_with(context, base::concat(code, " the index is being built: ",
                                         static_cast<int>(100 * progress), " % done"));
}

bool leave_out_expired(CommandContext& context, const NamedIndex& named, ShownValues* shown) {
  if (role_in_search(context) == SearchRole::kMerge) return true;
  const std::vector<std::string> keys = due_keys_of(context, *named.index);
  if (keys.empty()) return true;
  base::LongLoop loop;
  std::vector<std::string_view> hidden;
  for (const std::string& key : keys) {
    loop.step();
    if (context.keys.lookup_whole(key, Lookup::kPeek) !=
        context.keys.keyspace().find(storage::kIndexedDatabase, key)) {
      hidden.push_back(key);
    }
  }
  IndexUpkeep& upkeep = context.node.index_upkeep();
  upkeep.refresh();
  for (const std::string_view key : hidden) {
    loop.step(16);
    const storage::Entry* const visible = context.keys.lookup_whole(key, Lookup::kPeek);
    upkeep.indexes().override_until_refresh(key, visible);
    if (visible != nullptr && shown != nullptr) shown->push_back(visible);
  }
  return check_index_stage(context, named);
}

void reply_index_text(resp::ReplyWriter& reply, std::string_view text) {
  if (text.find_first_of("\r\n") != std::string_view::npos) return reply.bulk(text);
  reply.simple_string(text);
}

double progress_of(uint64_t keys, uint64_t unread_keys, bool is_ready) {
  return is_ready ? 1 : static_cast<double>(keys - unread_keys) / static_cast<double>(keys + 1);
}

}  // namespace kvorum::server
