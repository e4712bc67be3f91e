// The commands on dictionaries of suggestions. Their errors are Redis's, also those without "ERR".
// Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/arguments.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/key_access.h"
#include "storage/types/suggestions/suggestions.h"

namespace kvorum::server {

// write.cc
void ft_sugadd_command(CommandContext& context);
void ft_sugdel_command(CommandContext& context);

// read.cc
void ft_sugget_command(CommandContext& context);
void ft_suglen_command(CommandContext& context);

// Those of the command's key, or null if it is missing. False after an error reply.
[[nodiscard]] inline bool find_suggestions(CommandContext& context, Lookup mode,
                                           const storage::Suggestions*& suggestions) {
  const storage::Entry* entry = context.keys.lookup(context.arguments[1], mode);
  if (refuse_other_type(context, entry, storage::ValueType::kSuggestions)) return false;
  suggestions = entry == nullptr ? nullptr : &entry->as<storage::Suggestions>();
  return true;
}

// The command's string or prefix. As in Redis, it ends at a zero byte.
[[nodiscard]] inline std::string_view suggestion_text(const CommandContext& context) {
  const std::string_view text = context.arguments[2];
  return text.substr(0, text.find('\0'));
}

}  // namespace kvorum::server
