// COMMAND GETKEYS and GETKEYSANDFLAGS.
#include <algorithm>
#include <vector>

#include "server/commands/command_docs.h"
#include "server/commands/server/handlers.h"
#include "server/commands/string/condition.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/renamed_commands.h"
#include "server/engine/request_ids.h"
#include "server/engine/session/command_traits.h"

namespace kvorum::server {
namespace {

struct FoundKey {
  std::string_view key;
  std::vector<std::string_view> flags;
};

bool has_word(resp::Arguments arguments, std::string_view word) {
  return std::any_of(arguments.begin(), arguments.end(),
                     [word](std::string_view each) { return is_word(each, word); });
}

// As Redis finds them: after the first STREAMS, even if that is the value of an option.
bool find_stream_keys(CommandContext& context, const KeySpec& spec, resp::Arguments arguments,
                      std::vector<FoundKey>& keys) {
  auto at = static_cast<size_t>(spec.first);
  while (at < arguments.size() && !is_word(arguments[at++], spec.keyword)) continue;
  for (const std::string_view key : arguments.subspan(at, (arguments.size() - at) / 2)) {
    keys.push_back({key, spec.flags});
  }
  if (keys.empty()) context.reply.error("ERR Invalid arguments specified for command");
  return !keys.empty();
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

// SORT … STORE destination: the last one counts. 0: there is none.
size_t find_destination(resp::Arguments arguments) {
  size_t found = 0;
  for (size_t i = 2; i + 1 < arguments.size(); ++i) {
    if (is_word(arguments[i], "STORE")) {
      found = i + 1;
    } else if (is_word(arguments[i], "BY") || is_word(arguments[i], "GET")) {
      i += 1;
    } else if (is_word(arguments[i], "LIMIT")) {
      i += 2;
    }
  }
  return found;
}

// The key behind an option. 0: there is none.
size_t find_optional_key(const KeySpec& spec, resp::Arguments arguments) {
  if (spec.keyword.empty()) return spec.flags.front() == "OW" ? find_destination(arguments) : 0;
  for (auto i = static_cast<size_t>(spec.first); i + 1 < arguments.size(); ++i) {
    if (is_word(arguments[i], spec.keyword)) return i + 1;
  }
  return 0;
}

// The keys of a whole command. False if it has replied with an error.
bool find_keys(CommandContext& context, resp::Arguments arguments, std::vector<FoundKey>& keys) {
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
  if (command == nullptr) {
    context.reply.error("ERR Invalid command specified");
    return false;
  }
  const auto specs = key_specs(command->keys);
  if (std::all_of(specs.begin(), specs.end(), [](const KeySpec& spec) {
        return std::find(spec.flags.begin(), spec.flags.end(), "not_key") != spec.flags.end();
      })) {
    context.reply.error("ERR The command has no key arguments");
    return false;
  }
  if (!arity_fits(*command, arguments.size())) {
    context.reply.error("ERR Invalid number of arguments specified for command");
    return false;
  }
  if (command->keys.streams_from != 0) return find_stream_keys(context, specs[0], arguments, keys);
  const auto count = static_cast<int>(arguments.size());
  for (const KeySpec& spec : specs) {
    if (spec.first == 0 || !spec.keyword.empty()) {
      const size_t destination = find_optional_key(spec, arguments);
      if (destination != 0) keys.push_back({arguments[destination], spec.flags});
      continue;
    }
    int first = spec.first;
    int last = spec.last < 0 ? count + spec.last : spec.first + spec.last;
    if (spec.counted) {
      last = first + count_keys(command->keys, arguments) * spec.step;
      if (last == first++ && !(command->flags & command_flag::kNoMandatoryKeys)) {
        context.reply.error("ERR Invalid arguments specified for command");
        return false;
      }
    }
    for (int i = first; i <= std::min(last, count - 1); i += spec.step) {
      keys.push_back({arguments[static_cast<size_t>(i)], flags_of(*command, spec, arguments)});
    }
  }
  return true;
}

}  // namespace

// COMMAND GETKEYS command [argument ...]
void command_getkeys_command(CommandContext& context) {
  std::vector<FoundKey> keys;
  if (!find_keys(context, context.arguments.subspan(2), keys)) return;
  context.reply.array(keys.size());
  for (const FoundKey& found : keys) context.reply.bulk(found.key);
}

// COMMAND GETKEYSANDFLAGS command [argument ...]
void command_getkeysandflags_command(CommandContext& context) {
  std::vector<FoundKey> keys;
  if (!find_keys(context, context.arguments.subspan(2), keys)) return;
  context.reply.array(keys.size());
  for (const FoundKey& found : keys) {
    context.reply.array(2);
    context.reply.bulk(found.key);
    context.reply.set(found.flags.size());
    for (const std::string_view flag : found.flags) context.reply.simple_string(flag);
  }
}

}  // namespace kvorum::server
