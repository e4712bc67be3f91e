// COMMAND: the command table as clients see it.
#include <algorithm>
#include <vector>

#include "base/text.h"
#include "server/commands/command_docs.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/renamed_commands.h"
#include "server/engine/node.h"
#include "server/engine/options/glob.h"
#include "server/engine/options/redis_modules.h"

namespace kvorum::server {
namespace {

// As in Redis, a renamed command is listed under its old name: the new one may be a secret.
std::vector<const Command*> listed_commands(CommandContext& context) {
  const CommandNames& names = command_names_of(context.node.options().values(), context.session);
  std::vector<const Command*> commands;
  for (const Command* command : all_commands()) {
    if (has_a_name(names, command->name)) commands.push_back(command);
  }
  return commands;
}

// "get" or "config|get", by the client's name for the command.
const Command* command_asked_for(CommandContext& context, std::string_view name) {
  const size_t bar = std::min(name.find('|'), name.size());
  const CommandNames& names = command_names_of(context.node.options().values(), context.session);
  return find_full_command(base::concat(table_name(names, name.substr(0, bar)), name.substr(bar)));
}

void write_all(CommandContext& context) {
  const std::vector<const Command*> commands = listed_commands(context);
  context.reply.array(commands.size());
  for (const Command* command : commands) write_command_info(context.reply, *command);
}

enum class ListFilter : uint8_t { kNone, kModule, kCategory, kPattern };

bool passes(const Command& command, ListFilter filter, std::string_view value) {
  switch (filter) {
    case ListFilter::kNone:
      return true;
    case ListFilter::kModule: {
      const ModuleFeature* feature = find_module_feature(&ModuleFeature::listed_as, value);
      return feature != nullptr &&
             (feature->category == command.group || feature->category == command.own_categories);
    }
    case ListFilter::kCategory:
      return has_category(command, value);
    case ListFilter::kPattern:
      break;
  }
  return glob_matches(value, command.name, true);
}

}  // namespace

// COMMAND
void command_command(CommandContext& context) { write_all(context); }

// COMMAND COUNT
void command_count_command(CommandContext& context) {
  context.reply.integer(static_cast<int64_t>(listed_commands(context).size()));
}

// COMMAND DOCS [command-name [command-name ...]]
void command_docs_command(CommandContext& context) {
  if (context.arguments.size() == 2) {
    const std::vector<const Command*> commands = listed_commands(context);
    context.reply.map(commands.size());
    for (const Command* command : commands) {
      write_command_documentation(context.reply, *command);
    }
    return;
  }
  const size_t mark = context.reply.begin_map();
  size_t pairs = 0;
  for (const std::string_view name : context.arguments.subspan(2)) {
    if (!context.reply.has_room(0)) break;  // saves the time
    const Command* command = command_asked_for(context, name);
    if (command == nullptr) continue;
    write_command_documentation(context.reply, *command);
    ++pairs;
  }
  context.reply.end_map(mark, pairs);
}

// COMMAND INFO [command-name [command-name ...]]
void command_info_command(CommandContext& context) {
  if (context.arguments.size() == 2) {
    write_all(context);
    return;
  }
  context.reply.array(context.arguments.size() - 2);
  for (const std::string_view name : context.arguments.subspan(2)) {
    const Command* command = command_asked_for(context, name);
    if (command == nullptr) {
      context.reply.null();
    } else {
      write_command_info(context.reply, *command);
    }
  }
}

// COMMAND LIST [FILTERBY MODULE name|ACLCAT category|PATTERN pattern]
void command_list_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  ListFilter filter = ListFilter::kNone;
  std::string_view value;
  if (arguments.size() == 5 && is_word(arguments[2], "filterby")) {
    value = arguments[4];
    if (is_word(arguments[3], "module")) {
      filter = ListFilter::kModule;
    } else if (is_word(arguments[3], "aclcat")) {
      filter = ListFilter::kCategory;
    } else if (is_word(arguments[3], "pattern")) {
      filter = ListFilter::kPattern;
    }
  }
  if (arguments.size() > 2 && filter == ListFilter::kNone) {
    context.reply.error(kSyntaxError);
    return;
  }
  const size_t mark = context.reply.begin_array();
  size_t count = 0;
  const auto add = [&](const Command& command) {
    if (!passes(command, filter, value)) return;
    context.reply.bulk(command.name);
    ++count;
  };
  for (const Command* command : listed_commands(context)) {
    add(*command);
    for (const Command& subcommand : command->subcommands) add(subcommand);
  }
  context.reply.end_array(mark, count);
}

}  // namespace kvorum::server
