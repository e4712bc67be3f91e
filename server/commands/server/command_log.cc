// COMMANDLOG, and SLOWLOG, which shows one of its logs.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/stats/slow_log.h"

namespace kvorum::server {
namespace {

// Of the last argument; nullopt if it has replied with an error.
std::optional<Measure> read_log_type(CommandContext& context) {
  const std::string_view type = context.arguments.back();
  if (is_word(type, "slow")) return Measure::kMicroseconds;
  if (is_word(type, "large-request")) return Measure::kRequestBytes;
  if (is_word(type, "large-reply")) return Measure::kReplyBytes;
  context.reply.error("ERR type should be one of the following: slow, large-request, large-reply");
  return std::nullopt;
}

bool read_log_count(CommandContext& context, int64_t& count) {
  return read_integer_between(context, context.arguments[2], -1, INT64_MAX, count,
                              "ERR count should be greater than or equal to -1");
}

void reply_log_entries(CommandContext& context, Measure measure, int64_t count) {
  const auto& entries = context.node.slow_log().entries(measure);
  const size_t shown =
      count < 0 ? entries.size() : std::min(entries.size(), static_cast<size_t>(count));
  context.reply.array(shown);
  for (size_t i = 0; i < shown; ++i) {
    const SlowLog::Entry& entry = entries[i];
    context.reply.array(6);
    context.reply.integer(entry.id);
    context.reply.integer(entry.time_s);
    context.reply.integer(entry.value);
    context.reply.array(entry.arguments.size());
    for (const std::string& argument : entry.arguments) context.reply.bulk(argument);
    context.reply.bulk(entry.address);
    context.reply.bulk(entry.name);
  }
}

void reply_log_length(CommandContext& context, Measure measure) {
  context.reply.integer(static_cast<int64_t>(context.node.slow_log().entries(measure).size()));
}

void reset_log(CommandContext& context, Measure measure) {
  context.node.slow_log().reset(measure);
  context.reply.ok();
}

}  // namespace

// COMMANDLOG GET count SLOW|LARGE-REQUEST|LARGE-REPLY
void commandlog_get_command(CommandContext& context) {
  int64_t count = 0;
  if (!read_log_count(context, count)) return;
  if (const auto measure = read_log_type(context)) reply_log_entries(context, *measure, count);
}

// COMMANDLOG LEN SLOW|LARGE-REQUEST|LARGE-REPLY
void commandlog_len_command(CommandContext& context) {
  if (const auto measure = read_log_type(context)) reply_log_length(context, *measure);
}

// COMMANDLOG RESET SLOW|LARGE-REQUEST|LARGE-REPLY
void commandlog_reset_command(CommandContext& context) {
  if (const auto measure = read_log_type(context)) reset_log(context, *measure);
}

// SLOWLOG GET [count]
void slowlog_get_command(CommandContext& context) {
  int64_t count = 10;
  if (context.arguments.size() > 3) {
    reply_subcommand_syntax(context);
  } else if (context.arguments.size() == 2 || read_log_count(context, count)) {
    reply_log_entries(context, Measure::kMicroseconds, count);
  }
}

// SLOWLOG LEN
void slowlog_len_command(CommandContext& context) {
  reply_log_length(context, Measure::kMicroseconds);
}

// SLOWLOG RESET
void slowlog_reset_command(CommandContext& context) { reset_log(context, Measure::kMicroseconds); }

}  // namespace kvorum::server
