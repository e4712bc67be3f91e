#include "server/engine/command/command_lookup.h"

#include <algorithm>

#include "base/flatten.h"
#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/options/redis_modules.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

namespace {

// The part of a client's text that Redis quotes in errors: 128 bytes, and nothing after a zero
// byte.
std::string_view quotable(std::string_view text, size_t limit = 128) {
  return text.substr(0, std::min(limit, text.find('\0')));
}

std::string unknown_subcommand(const Command& container, std::string_view name) {
  return base::concat("ERR unknown subcommand '", quotable(name), "'. Try ",
                      base::upper(container.name), " HELP.");
}

// The names in the table are in lower case.
KVORUM_FLATTEN bool has_this_name(const Command& command, std::string_view word) {
  return std::ranges::equal(command.name, word, {}, {}, [](char c) { return base::lower(c); });
}

}  // namespace

std::string unknown_command(resp::Arguments arguments) {
  constexpr size_t kShownBytes = 128;  // of the arguments together
  std::string error = base::concat("ERR unknown command '", quotable(arguments[0]),
                                   "', with args beginning with: ");
  const size_t begin = error.size();
  for (size_t i = 1; i < arguments.size() && error.size() - begin < kShownBytes; ++i) {
    error += base::concat("'", quotable(arguments[i], kShownBytes - (error.size() - begin)), "' ");
  }
  if (const ModuleFeature* feature = find_absent_feature(arguments[0]))
    error += base::concat("(kvorum has no ", feature->what, ")");
  if (base::equal_ignoring_case(arguments[0].substr(0, 3), "ft."))
    error += "(not supported by kvorum's search)";
  return error;
}

const Command* CommandLookup::resolve(const Session& session, resp::Arguments arguments,
                                      std::string& error) const {
  // A pipeline mostly repeats itself: compare with the last command before hashing.
  const Command* command = session.activity.last_command;
  if (command == nullptr || !has_this_name(*command, arguments[0])) {
    command = find_(arguments[0]);
  }
  if (command == nullptr) {
    error = unknown_command(arguments);
    return nullptr;
  }
  if (!command->subcommands.empty() && arguments.size() >= 2) {
    const Command* subcommand = find_subcommand(*command, arguments[1]);
    if (subcommand == nullptr) {
      error = unknown_subcommand(*command, arguments[1]);
      return nullptr;
    }
    command = subcommand;
  }
  if (!arity_fits(*command, arguments.size()) || command->handler == nullptr) {
    error = base::concat("ERR wrong number of arguments for '", command->name, "' command");
  }
  return command;
}

}  // namespace kvorum::server
