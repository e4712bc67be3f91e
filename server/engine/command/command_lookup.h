// Finds a command's row in the command table, which is defined outside the engine.
#pragma once

#include <string>
#include <string_view>

#include "resp/parser.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// The error reply for an unknown command.
[[nodiscard]] std::string unknown_command(resp::Arguments arguments);

class CommandLookup {
 public:
  using Find = const Command* (*)(std::string_view name);

  explicit CommandLookup(Find find) : find_(find) {}

  // Case-insensitive; null if there is none.
  const Command* find(std::string_view name) const { return find_(name); }
  // The row of the command or subcommand, or null; `error` says what is wrong with it or its number
  // of arguments.
  const Command* resolve(const Session& session, resp::Arguments arguments,
                         std::string& error) const;

 private:
  const Find find_;
};

}  // namespace kvorum::server
