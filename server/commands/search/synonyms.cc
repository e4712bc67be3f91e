// Commands for the synonyms of an index. They change only storage::kSynonymsKey.
#include "storage/search/synonyms.h"

#include <string_view>
#include <utility>

#include "server/commands/search/access.h"
#include "server/commands/search/handlers.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

// FT.SYNUPDATE index group [SKIPINITIALSCAN] word ...
void ft_synupdate_command(CommandContext& context) {
  const search::NamedIndex* const named = open_definition(context);
  if (named == nullptr || !check_format_version(context, "FT.SYNUPDATE")) return;
  // Queries are expanded, so there is no scan to skip.
  const resp::Arguments words =
      context.arguments.subspan(is_word(context.arguments[3], "SKIPINITIALSCAN") ? 4 : 3);
  const auto members =
      defaults_for(context, *named).synonyms.members_to_add(context.arguments[2], words);
  if (!members.ok()) return context.reply.error(base::view(members.status().message()));
  put_system_members(context, storage::kSynonymsKey, *members);
  context.reply.ok();
}

// FT.SYNDUMP index
void ft_syndump_command(CommandContext& context) {
  const search::NamedIndex* const named = open_definition(context);
  if (named == nullptr) return;
  resp::ReplyWriter& reply = context.reply;
  const size_t all = reply.begin_map();
  size_t words = 0, list = 0, groups = 0;
  std::string_view last_word;
  defaults_for(context, *named).synonyms.visit([&](std::string_view word, std::string_view group) {
    if (words == 0 || word != last_word) {
      if (words++ != 0) reply.end_array(list, std::exchange(groups, 0));
      reply.bulk(last_word = word);
      list = reply.begin_array();
    }
    reply.bulk(group);
    ++groups;
  });
  if (words != 0) reply.end_array(list, groups);
  reply.end_map(all, words);
}

}  // namespace kvorum::server
