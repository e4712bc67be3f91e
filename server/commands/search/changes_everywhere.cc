// Among several shards, a command that changes an index, an alias, synonyms or a dictionary runs at
// all of them. A shard that has the change already says so, which makes a repetition safe.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/shard_parts.h"

namespace kvorum::server {
namespace {

// Without the stamp, which is each shard's own.
std::string_view shared_definition(std::string_view stored) {
  return search::split_least_stamp(stored).rest;
}

std::string encode_from(resp::Arguments arguments, size_t first) {
  return search::encode_definition(arguments.subspan(std::min(first, arguments.size())));
}

std::string fields_to_add(resp::Arguments arguments) {
  return encode_from(arguments, is_word(arguments[2], "SKIPINITIALSCAN") ? 5 : 4);
}

bool changes_existing_index(Handler handler) {
  return handler == ft_dropindex_command || handler == ft_alter_command ||
         handler == ft_synupdate_command;
}

// `named`, here and below: what argument 1 stands for.
bool has_change_already(resp::Arguments arguments, Handler handler,
                        const search::NamedIndex* named) {
  if (handler == ft_dropindex_command || handler == ft_aliasdel_command) return named == nullptr;
  if (named == nullptr) return false;
  if (handler == ft_aliasadd_command) return named->name == arguments[2];
  if (handler == ft_create_command) {
    return named->name == arguments[1] &&
           shared_definition(named->stored) == shared_definition(encode_from(arguments, 2));
  }
  return handler == ft_alter_command && named->stored.ends_with(fields_to_add(arguments));
}

// What has to be equal at all shards, whether they have the change already or not. Otherwise an
// alias or a name could stand for another index at one of them, whose keys FT.DROPINDEX would
// delete.
std::string target_of_change(CommandContext& context, Handler handler,
                             const search::NamedIndex* named) {
  if (handler == ft_aliasadd_command)
    return find_index(context, 2) == nullptr ? "missing" : "there";
  if (handler == ft_create_command) {
    if (named == nullptr) return std::string(shared_definition(encode_from(context.arguments, 2)));
    return std::string(named->name == context.arguments[1] ? shared_definition(named->stored)
                                                           : "alias");
  }
  if (!changes_existing_index(handler)) return {};
  const bool drops = handler == ft_dropindex_command, alters = handler == ft_alter_command;
  if (named == nullptr) return drops ? "" : "missing";
  std::string_view definition;
  if (alters || (drops && drops_keys(context).value_or(false)))
    definition = shared_definition(named->stored);
  if (alters && has_change_already(context.arguments, handler, named))
    definition.remove_suffix(std::min(definition.size(), fields_to_add(context.arguments).size()));
  return search::encode_definition(std::array{std::string_view(named->name), definition});
}

void change_own_part(CommandContext& context, Handler handler) {
  ShardPart& part = *context.session.proxy.part;
  const search::NamedIndex* const named = find_index(context);
  if (part.options.only_checks) {
    const bool deletes = handler == ft_dropindex_command && drops_keys(context).value_or(false);
    if (named == nullptr || !changes_existing_index(handler) ||
        check_index_rights(context, named->definition, deletes ? kReadsAndWritesKey : kReadsKey))
      context.reply.bulk(target_of_change(context, handler, named));
    return;
  }
  if (has_change_already(context.arguments, handler, named))
    part.outcome = PartOutcome::kAlreadyApplied;
  handler(context);
}

}  // namespace

void change_at_all_shards(CommandContext& context, Handler handler) {
  const SearchRole role = role_in_search(context);
  if (role == SearchRole::kWhole) return handler(context);
  if (!check_format_version(context, "an index among several shards")) return;
  if (role == SearchRole::kPart) return change_own_part(context, handler);
  if (!check_may_wait_for_shards(context)) return;
  const auto reply = std::make_shared<std::string>();
  if (!context.node.shards().change_everywhere(
          context.session, context.arguments,
          [reply](std::string encoded) { *reply = std::move(encoded); })) {
    return context.reply.error("TRYAGAIN This node is not the leader. Ask again.");
  }
  auto wait = std::make_unique<Blocked>();
  wait->unblockable = false;
  wait->try_finish = [reply](Session& session) {
    session.output.buffer() += *reply;
    return !reply->empty();
  };
  context.node.waits().block(context.session, std::move(wait));
}

}  // namespace kvorum::server
