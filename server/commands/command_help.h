// The HELP of containers: their subcommands' arguments and summaries.
#pragma once

#include <span>
#include <string_view>

#include "server/engine/command/command.h"

namespace kvorum::server {

// The handler of every "… HELP".
void help_command(CommandContext& context);

// Its row: help_row("client|help", "connection", "5.0.0").
constexpr Command help_row(std::string_view name, std::string_view group, std::string_view since,
                           std::string_view own_categories = {}) {
  return {.name = name,
          .arity = 2,
          .flags = CommandKind::kFixed | command_flag::kLoading | command_flag::kStale,
          .handler = help_command,
          .group = group,
          .since = since,
          .summary = "What the subcommands do",
          .own_categories = own_categories};
}

// A line for each subcommand's syntax, and below it what it does.
void reply_help(CommandContext& context, std::string_view container,
                std::span<const Command> subcommands);

}  // namespace kvorum::server
