#include "server/engine/arguments.h"

#include <limits>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/expiry_time.h"
#include "server/engine/node.h"
#include "server/engine/usable_databases.h"

namespace kvorum::server {

bool read_integer(CommandContext& context, std::string_view text, int64_t& value,
                  std::string_view error) {
  return parse_integer(text, value) || fail_with(context, error);
}

bool read_double(CommandContext& context, std::string_view text, double& value,
                 std::string_view error) {
  return parse_double(text, value) || fail_with(context, error);
}

bool read_integer_between(CommandContext& context, std::string_view text, int64_t minimum,
                          int64_t maximum, int64_t& value, std::string_view error) {
  if (!read_integer(context, text, value, error.empty() ? kNotAnInteger : error)) return false;
  if (value >= minimum && value <= maximum) return true;
  if (!error.empty()) return fail_with(context, error);
  return fail_with(context, base::concat("ERR value is out of range, value must between ", minimum,
                                         " and ", maximum));
}

bool read_database(CommandContext& context, std::string_view text, int& database,
                   std::string_view error) {
  int64_t value = 0;
  if (!read_integer_between(context, text, INT_MIN, INT_MAX, value, error)) return false;
  if (value < 0 || value >= usable_databases(context.node.tasks(), context.session)) {
    return fail_with(context, refusal_of_database(context.node, context.session, value));
  }
  database = static_cast<int>(value);
  return true;
}

bool read_timeout_ms(CommandContext& context, std::string_view text, int64_t& timeout_ms) {
  if (!read_integer(context, text, timeout_ms, "ERR timeout is not an integer or out of range")) {
    return false;
  }
  return timeout_ms >= 0 || fail_with(context, "ERR timeout is negative");
}

void reply_invalid_expiry(CommandContext& context) {
  context.reply.error(
      base::concat("ERR invalid expire time in '", context.command.name, "' command"));
}

void reply_wrong_arity(CommandContext& context) {
  context.reply.error(
      base::concat("ERR wrong number of arguments for '", context.command.name, "' command"));
}

ExpiryForm expiry_form(std::string_view word) {
  if (is_word(word, "EX")) return ExpiryForm::kSeconds;
  if (is_word(word, "PX")) return ExpiryForm::kMilliseconds;
  if (is_word(word, "EXAT")) return ExpiryForm::kUnixSeconds;
  if (is_word(word, "PXAT")) return ExpiryForm::kUnixMilliseconds;
  return ExpiryForm::kNone;
}

bool read_expiry(CommandContext& context, std::string_view text, ExpiryForm form,
                 storage::ExpiryMs& expiry_ms) {
  int64_t value = 0;
  if (!read_integer(context, text, value)) return false;
  const auto time_ms = expiry_time(value, form, context.node.clock().now_ms());
  if (!time_ms.has_value()) {
    reply_invalid_expiry(context);
    return false;
  }
  expiry_ms = *time_ms;
  return true;
}

void reply_subcommand_syntax(CommandContext& context) {
  constexpr size_t kShownBytes = 128;
  context.reply.error(base::concat("ERR unknown subcommand or wrong number of arguments for '",
                                   context.arguments[1].substr(0, kShownBytes), "'. Try ",
                                   base::upper(context.arguments[0].substr(0, kShownBytes)),
                                   " HELP."));
}

}  // namespace kvorum::server
