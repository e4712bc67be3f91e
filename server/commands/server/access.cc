// ACL. There is one user, who may do everything.
#include <algorithm>
#include <vector>

#include "base/text.h"
#include "server/commands/command_docs.h"
#include "server/commands/command_help.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"

namespace kvorum::server {

// ACL CAT [category]
void acl_cat_command(CommandContext& context) {
  if (context.arguments.size() == 2) {
    context.reply.array(all_categories().size());
    for (const std::string_view category : all_categories()) context.reply.bulk(category);
    return;
  }
  const std::string_view wanted = context.arguments[2];
  if (context.arguments.size() > 3) {
    reply_subcommand_syntax(context);
    return;
  }
  const auto known = all_categories();
  if (std::find(known.begin(), known.end(), base::lower(wanted)) == known.end()) {
    context.reply.error(base::concat("ERR Unknown category '", wanted, "'"));
    return;
  }
  const size_t mark = context.reply.begin_array();
  size_t count = 0;
  const auto add = [&](const Command& command) {
    if (!has_category(command, wanted)) return;
    context.reply.bulk(command.name);
    ++count;
  };
  for (const Command* command : all_commands()) {
    add(*command);
    for (const Command& subcommand : command->subcommands) add(subcommand);
  }
  context.reply.end_array(mark, count);
}

// ACL USERS
void acl_users_command(CommandContext& context) {
  context.reply.array(1);
  context.reply.bulk("default");
}

// ACL WHOAMI
void acl_whoami_command(CommandContext& context) { context.reply.bulk("default"); }

}  // namespace kvorum::server
