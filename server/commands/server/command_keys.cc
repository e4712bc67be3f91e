// COMMAND GETKEYS and GETKEYSANDFLAGS.
#include <algorithm>
#include <utility>
#include <vector>

#include "server/commands/command_docs.h"
#include "server/commands/server/handlers.h"
#include "server/commands/string/condition.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/key_places.h"
#include "server/engine/dispatch/renamed_commands.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/node.h"

namespace kvorum::server {
namespace {

// Those of one KeySpec.
struct FoundKeys {
  std::vector<std::string_view> keys, flags;
};

size_t count_of(const std::vector<FoundKeys>& found) {
  size_t count = 0;
  for (const FoundKeys& each : found) count += each.keys.size();
  return count;
}

bool has_word(resp::Arguments arguments, std::string_view word) {
  return std::any_of(arguments.begin(), arguments.end(),
                     [word](std::string_view each) { return is_word(each, word); });
}

// What SET, DELEX and BITFIELD do with a key depends on their options.
std::vector<std::string_view> flags_of(const Command& command, const KeySpec& spec,
                                       resp::Arguments arguments) {
  std::vector<std::string_view> flags = spec.flags;
  if (std::erase(flags, "variable_flags") == 0) return flags;
  const resp::Arguments options = arguments.subspan(2);
  const bool compares = std::any_of(options.begin(), options.end(), [](std::string_view word) {
    return value_test(word) != ValueTest::kNone;
  });
  if (command.group == "bitmap") {
    const bool writes = has_word(options, "SET") || has_word(options, "INCRBY");
    if (!writes) flags = {"RO", "access"};
  } else if (flags.back() == "delete") {
    if (!compares) flags = {"RM", "delete"};
  } else if (!has_word(options, "GET")) {
    flags = {compares ? "RW" : "OW", "update"};
  }
  return flags;
}

// The keys of a whole command. False if it has replied with an error.
bool find_keys(CommandContext& context, resp::Arguments arguments, std::vector<FoundKeys>& found) {
  const CommandNames& names = command_names_of(context.node.options().values(), context.session);
  const Command* command = find_command(table_name(names, arguments[0]));
  if (command != nullptr && (command->flags & command_flag::kGivesRequestId) &&
      arguments.size() > kOnceWords) {
    arguments = arguments.subspan(kOnceWords);
    command = find_command(table_name(names, arguments[0]));
  }
  if (command != nullptr && !command->subcommands.empty() && arguments.size() > 1) {
    command = find_subcommand(*command, arguments[1]);
  }
  if (command == nullptr) return fail_with(context, "ERR Invalid command specified");
  const auto specs = key_specs(command->keys);
  if (std::all_of(specs.begin(), specs.end(), [](const KeySpec& spec) {
        return std::find(spec.flags.begin(), spec.flags.end(), "not_key") != spec.flags.end();
      })) {
    return fail_with(context, "ERR The command has no key arguments");
  }
  if (!arity_fits(*command, arguments.size())) {
    return fail_with(context, "ERR Invalid number of arguments specified for command");
  }
  for (const KeySpec& spec : specs) {
    std::vector<std::string_view> keys;
    const bool optional =
        spec.first == 0 || (!spec.keyword.empty() && command->keys.streams_from == 0);
    for_each_key_place(command->name, command->keys, spec, arguments, [&](size_t index) {
      keys.push_back(arguments[index]);
      return !optional;  // of a repeated option, Redis names the first key
    });
    if (keys.empty() && !optional && !(command->flags & command_flag::kNoMandatoryKeys)) {
      return fail_with(context, "ERR Invalid arguments specified for command");
    }
    if (!keys.empty()) found.push_back({std::move(keys), flags_of(*command, spec, arguments)});
  }
  return true;
}

}  // namespace

// COMMAND GETKEYS command [argument ...]
void command_getkeys_command(CommandContext& context) {
  std::vector<FoundKeys> found;
  if (!find_keys(context, context.arguments.subspan(2), found)) return;
  context.reply.array(count_of(found));
  for (const FoundKeys& each : found) {
    for (const std::string_view key : each.keys) context.reply.bulk(key);
  }
}

// COMMAND GETKEYSANDFLAGS command [argument ...]
void command_getkeysandflags_command(CommandContext& context) {
  std::vector<FoundKeys> found;
  if (!find_keys(context, context.arguments.subspan(2), found)) return;
  context.reply.array(count_of(found));
  for (const FoundKeys& each : found) {
    for (const std::string_view key : each.keys) {
      context.reply.array(2);
      context.reply.bulk(key);
      context.reply.set(each.flags.size());
      for (const std::string_view flag : each.flags) context.reply.simple_string(flag);
    }
  }
}

}  // namespace kvorum::server
