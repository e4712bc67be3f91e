// Among several shards, a command that changes an index, an alias, synonyms or a dictionary runs at
// all of them. A shard that has the change already says so, which makes a repetition safe.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/search/shard_parts.h"
#include "storage/search/errors.h"

namespace kvorum::server {
namespace {

// `named`: what argument 1 stands for.
bool has_change_already(const CommandContext& context, Handler handler,
                        const search::NamedIndex* named) {
  const resp::Arguments arguments = context.arguments;
  if (handler == ft_dropindex_command || handler == ft_aliasdel_command) return named == nullptr;
  if (named == nullptr) return false;
  if (handler == ft_aliasadd_command) return named->name == arguments[2];
  if (handler == ft_create_command) {
    return search::without_least_stamps(named->stored) ==
           search::without_least_stamps(search::encode_definition(arguments.subspan(2)));
  }
  if (handler != ft_alter_command) return false;
  const size_t first_field = is_word(arguments[2], "SKIPINITIALSCAN") ? 5 : 4;
  return first_field < arguments.size() &&
         named->stored.ends_with(search::encode_definition(arguments.subspan(first_field)));
}

void change_own_part(CommandContext& context, Handler handler) {
  ShardPart& part = *context.session.proxy.part;
  const search::NamedIndex* const named = find_index(context);
  const bool changes_index = handler == ft_dropindex_command || handler == ft_alter_command ||
                             handler == ft_synupdate_command;
  if (changes_index && named != nullptr && !part.index.empty() && named->name != part.index) {
    return context.reply.error(base::concat("ERR the alias '",
                                            search::excerpt(context.arguments[1]),
                                            "' names another index: repeat FT.ALIASUPDATE"));
  }
  if (has_change_already(context, handler, named)) part.outcome = PartOutcome::kWasDone;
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
