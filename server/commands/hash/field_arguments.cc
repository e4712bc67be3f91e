#include "server/commands/hash/field_arguments.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"
#include "server/engine/node.h"
#include "storage/values/field_expiry.h"

namespace kvorum::server {

namespace {

constexpr std::string_view kFieldsTwice = "ERR FIELDS keyword specified multiple times";
constexpr std::string_view kFieldsMissing = "ERR missing FIELDS argument";

bool refuse_field_option(CommandContext& context, std::string_view word) {
  const size_t shown = std::min<size_t>(word.find('\0'), 1024);
  return fail_with(context, base::concat("ERR unknown argument: ", word.substr(0, shown)));
}

// The result is never 0, which would mean no expiry: 1 is as much in the past.
bool read_field_expiry(CommandContext& context, std::string_view text, ExpiryForm form,
                       storage::ExpiryMs& expiry_ms) {
  int64_t time = 0;
  if (!read_integer(context, text, time)) return false;
  if (time < 0) return fail_with(context, "ERR invalid expire time, must be >= 0");
  const bool seconds = form == ExpiryForm::kSeconds || form == ExpiryForm::kUnixSeconds;
  const bool from_now = form == ExpiryForm::kSeconds || form == ExpiryForm::kMilliseconds;
  const int64_t unit_ms = seconds ? kMillisecondsPerSecond : 1;
  const int64_t begin_ms = from_now ? context.node.clock().now_ms() : 0;
  if (time > (storage::kLatestFieldExpiryMs - begin_ms) / unit_ms) {
    reply_invalid_expiry(context);
    return false;
  }
  expiry_ms = std::max<int64_t>(1, begin_ms + time * unit_ms);
  return true;
}

std::string_view take_field_word(resp::Arguments& rest) {
  const std::string_view word = rest.front();
  rest = rest.subspan(1);
  return word;
}

// Takes numfields and so many fields, of `width` arguments each. REQUIRES: `rest` is not empty.
bool take_counted_fields(CommandContext& context, resp::Arguments& rest, size_t width,
                         std::string_view bad_count, resp::Arguments& fields) {
  int64_t count = 0;
  if (!read_integer_between(context, take_field_word(rest), 1, INT_MAX, count, bad_count)) {
    return false;
  }
  const size_t size = static_cast<size_t>(count) * width;
  if (size > rest.size()) return fail_with(context, "ERR wrong number of arguments");
  fields = rest.first(size);
  rest = rest.subspan(size);
  return true;
}

std::optional<FieldCondition> field_condition(std::string_view word) {
  if (is_word(word, "NX")) return FieldCondition::kWithout;
  if (is_word(word, "XX")) return FieldCondition::kWith;
  if (is_word(word, "GT")) return FieldCondition::kLater;
  if (is_word(word, "LT")) return FieldCondition::kSooner;
  return std::nullopt;
}

// Takes one option of HGETEX or HSETEX, with what belongs to it.
bool take_field_option(CommandContext& context, bool sets, resp::Arguments& rest,
                       FieldOptions& options) {
  const std::string_view word = take_field_word(rest);
  if (is_word(word, "FIELDS")) {
    if (!options.fields.empty()) return fail_with(context, kFieldsTwice);
    if (rest.empty()) {
      reply_wrong_arity(context);
      return false;
    }
    return take_counted_fields(context, rest, sets ? 2 : 1, "ERR invalid number of fields",
                               options.fields);
  }
  if (sets && (is_word(word, "FXX") || is_word(word, "FNX"))) {
    if (options.must_exist.has_value()) {
      return fail_with(context, "ERR Only one of FXX or FNX arguments can be specified");
    }
    options.must_exist = is_word(word, "FXX");
    return true;
  }
  if (sets && (is_word(word, "XX") || is_word(word, "NX"))) {
    const bool exists = is_word(word, "XX");
    if (options.key_must_exist == !exists) return fail_with(context, kSyntaxError);
    options.key_must_exist = exists;
    return true;
  }
  const std::string_view timeless = sets ? "KEEPTTL" : "PERSIST";
  const ExpiryForm form = expiry_form(word);
  if (form == ExpiryForm::kNone && !is_word(word, timeless)) {
    return refuse_field_option(context, word);
  }
  if (options.expiry_ms.has_value() || options.persist || options.keep_expiry) {
    return fail_with(context, base::concat("ERR Only one of EX, PX, EXAT, PXAT or ", timeless,
                                           " arguments can be specified"));
  }
  if (form == ExpiryForm::kNone) {
    (sets ? options.keep_expiry : options.persist) = true;
    return true;
  }
  if (rest.empty()) return fail_with(context, "ERR missing expire time");
  return read_field_expiry(context, take_field_word(rest), form, options.expiry_ms.emplace());
}

}  // namespace

bool read_field_names(CommandContext& context, resp::Arguments& names) {
  if (!is_word(context.arguments[2], "FIELDS")) {
    return fail_with(context,
                     "ERR Mandatory argument FIELDS is missing or not at the right position");
  }
  int64_t count = 0;
  if (!read_integer_between(context, context.arguments[3], 1, INT64_MAX, count,
                            "ERR Number of fields must be a positive integer")) {
    return false;
  }
  names = context.arguments.subspan(4);
  return count == std::ssize(names) ||
         fail_with(context, "ERR The `numfields` parameter must match the number of arguments");
}

bool read_field_expire_arguments(CommandContext& context, ExpiryForm form,
                                 FieldExpireArguments& result) {
  if (!read_field_expiry(context, context.arguments[2], form, result.expiry_ms)) return false;
  bool conflict = false;
  for (resp::Arguments rest = context.arguments.subspan(3); !rest.empty();) {
    const std::string_view word = take_field_word(rest);
    if (const auto condition = field_condition(word)) {
      conflict |= result.condition != FieldCondition::kAlways && result.condition != *condition;
      result.condition = *condition;
      continue;
    }
    if (!is_word(word, "FIELDS")) return refuse_field_option(context, word);
    if (!result.names.empty()) return fail_with(context, kFieldsTwice);
    if (rest.size() < 2) {
      return fail_with(context, "ERR FIELDS requires at least numfields and one field argument");
    }
    if (!take_counted_fields(context, rest, 1, "ERR Parameter `numFields` should be greater than 0",
                             result.names)) {
      return false;
    }
  }
  if (result.names.empty()) return fail_with(context, kFieldsMissing);
  return !conflict || fail_with(context, "ERR Multiple condition flags specified");
}

bool read_field_options(CommandContext& context, bool sets, FieldOptions& options) {
  for (resp::Arguments rest = context.arguments.subspan(2); !rest.empty();) {
    if (!take_field_option(context, sets, rest, options)) return false;
  }
  return !options.fields.empty() || fail_with(context, kFieldsMissing);
}

}  // namespace kvorum::server
