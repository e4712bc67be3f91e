// DEBUG, where the option enable-debug-command allows it.
#include <algorithm>
#include <charconv>
#include <cmath>

#include "absl/strings/str_format.h"
#include "server/commands/command_help.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {
namespace {

bool allowed(const CommandContext& context) {
  const std::string& who = context.node.options().values().enable_debug_command;
  return who == "yes" || (who == "local" && context.session.connection.loopback);
}

// Executes no commands for that time, as if the server slept, and then replies.
void debug_sleep(CommandContext& context) {
  const std::string_view text = context.arguments[2];
  double seconds = 0;  // as in Redis, also for a text that is not a number
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  constexpr double kLongestSeconds = 3600;
  seconds = std::isfinite(seconds) ? std::clamp(seconds, 0.0, kLongestSeconds) : 0;
  Node& node = context.node;
  const int64_t now_us = node.clock().monotonic_us();
  const int64_t until_us = now_us + static_cast<int64_t>(seconds * 1e6);
  if (until_us == now_us || context.session.inside.any()) {
    context.reply.ok();
    return;
  }
  node.client_pause().pause(ClientPause::Mode::kAll, now_us, until_us);
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us = until_us;
  blocked->unblockable = false;
  blocked->try_finish = [](Session&) { return false; };
  blocked->on_timeout = [](Session& session) { session.writer().ok(); };
  node.waits().block(context.session, std::move(blocked));
}

// For HELP only: Redis shows no subcommands of DEBUG either.
constexpr Command kSubcommands[] = {
    {.name = "debug|digest", .summary = "A checksum of all data, the same on nodes that agree"},
    {.name = "debug|help", .summary = "What the subcommands do"},
    {.name = "debug|sleep",
     .arguments = "seconds<double>",
     .summary = "Hold every client so long"}};

}  // namespace

// DEBUG SLEEP seconds | DIGEST | HELP
void debug_command(CommandContext& context) {
  const resp::Arguments& arguments = context.arguments;
  if (!allowed(context)) {
    context.reply.error(
        "ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", "
        "you can run it from a local connection, otherwise you need to set this option in the "
        "configuration file, and then restart the server.");
  } else if (is_word(arguments[1], "sleep") && arguments.size() == 3) {
    debug_sleep(context);
  } else if (is_word(arguments[1], "digest") && arguments.size() == 2) {
    if (!context.node.role().holds_data) return context.reply.error(kWitnessHasNoKeys);
    context.reply.simple_string(absl::StrFormat("%040x", context.node.keyspace().digest()));
  } else if (is_word(arguments[1], "help") && arguments.size() == 2) {
    reply_help(context, "debug", kSubcommands);
  } else {
    reply_subcommand_syntax(context);
  }
}

}  // namespace kvorum::server
