// For tests that go through the whole command table.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

inline std::vector<const Command*> runnable_commands() {
  std::vector<const Command*> commands;
  for (const Command* command : all_commands()) {
    if (command->handler != nullptr) commands.push_back(command);
    for (const Command& each : command->subcommands) commands.push_back(&each);
  }
  return commands;
}

// With the fewest arguments that it takes.
inline std::vector<std::string> call_of(const Command& command) {
  std::vector<std::string> words;
  for (const std::string_view word : base::split(command.name, "|")) words.emplace_back(word);
  words.resize(std::max(words.size(), static_cast<size_t>(std::abs(command.arity))), "1");
  return words;
}

}  // namespace kvorum::server
