// INCREX: counts within bounds, and changes the expiry in the same step.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string/number.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Entry;
using storage::ExpiryMs;

namespace {

// The two kinds of numbers that INCREX counts with. `Sum` holds any sum or difference of two.
struct IntegerCounting {
  using Number = int64_t;
  __extension__ using Sum = __int128;
  static constexpr CollectionEvent kEvent = CollectionEvent::kStringIncrement;
  static constexpr std::string_view kIsNone = " is not an integer or out of range";
  static constexpr std::string_view kStepTooLarge = "ERR applied increment would overflow";

  static bool parse(std::string_view text, Number& number) { return parse_integer(text, number); }
  static bool fits(Sum sum) { return sum >= INT64_MIN && sum <= INT64_MAX; }
  static std::string print(Number number) { return std::to_string(number); }
  static void answer(resp::ReplyWriter& reply, Number number) { reply.integer(number); }
};

struct RealCounting {
  using Number = long double;
  using Sum = long double;  // may be infinite
  static constexpr CollectionEvent kEvent = CollectionEvent::kStringIncrementFloat;
  static constexpr std::string_view kIsNone = " is not a valid float";
  static constexpr std::string_view kStepTooLarge = "ERR applied increment would be Infinity";

  static bool parse(std::string_view text, Number& number) {
    return parse_long_double(text, number);
  }
  static bool fits(Sum sum) { return std::isfinite(sum); }
  static std::string print(Number number) { return text_for_people(number); }
  static void answer(resp::ReplyWriter& reply, Number number) { reply.printed_real(print(number)); }
};

// `name`: what the error calls the number. Without a text, it stays as it is.
template <class Counting>
bool read_named_number(CommandContext& context, std::string_view name,
                       std::optional<std::string_view> text, typename Counting::Number& number) {
  return !text || Counting::parse(*text, number) ||
         fail_with(context, base::concat("ERR ", name, Counting::kIsNone));
}

struct IncrexOptions {
  std::optional<int64_t> by_integer;
  std::optional<long double> by_real;
  std::optional<std::string_view> lowest, highest;  // their kind is known only at the end
  bool saturate = false;
  bool persist = false;
  bool only_first_expiry = false;  // ENX
  ExpiryForm form = ExpiryForm::kNone;
  std::string_view expiry;
};

// An option of one word. False if it is none, or may not follow the others.
bool accept_increx_flag(std::string_view word, IncrexOptions& options) {
  if (is_word(word, "SATURATE")) return !std::exchange(options.saturate, true);
  if (options.persist || options.only_first_expiry) return false;
  if (is_word(word, "ENX")) return options.only_first_expiry = true;
  return is_word(word, "PERSIST") && options.form == ExpiryForm::kNone && (options.persist = true);
}

bool read_increx_option(CommandContext& context, std::string_view word, std::string_view operand,
                        IncrexOptions& options) {
  const bool has_step = options.by_integer || options.by_real;
  if (is_word(word, "BYINT") && !has_step) {
    return read_named_number<IntegerCounting>(context, "Increment", operand,
                                              options.by_integer.emplace());
  }
  if (is_word(word, "BYFLOAT") && !has_step) {
    long double& step = options.by_real.emplace();
    return read_named_number<RealCounting>(context, "Increment", operand, step) &&
           (std::isfinite(step) || fail_with(context, "ERR BYFLOAT increment cannot be Infinity"));
  }
  const ExpiryForm form = expiry_form(word);
  if (is_word(word, "LBOUND") && !options.lowest) {
    options.lowest = operand;
  } else if (is_word(word, "UBOUND") && !options.highest) {
    options.highest = operand;
  } else if (form != ExpiryForm::kNone && options.form == ExpiryForm::kNone && !options.persist) {
    options.form = form;
    options.expiry = operand;
  } else {
    return fail_with(context, kSyntaxError);
  }
  return true;
}

bool read_increx_options(CommandContext& context, IncrexOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 2; i < arguments.size(); ++i) {
    if (accept_increx_flag(arguments[i], options)) continue;
    if (++i == arguments.size()) return fail_with(context, kSyntaxError);
    if (!read_increx_option(context, arguments[i - 1], arguments[i], options)) return false;
  }
  return true;
}

// 0: there is none.
bool read_increx_expiry(CommandContext& context, const IncrexOptions& options,
                        ExpiryMs& expiry_ms) {
  if (options.form != ExpiryForm::kNone) {
    return read_expiry(context, options.expiry, options.form, expiry_ms);
  }
  return !options.only_first_expiry || fail_with(context, "ERR ENX flag requires an expiration");
}

// The expiry is an effect of its own, from which the other nodes make its event.
template <class Counting>
void store_counted(CommandContext& context, const Entry* entry, typename Counting::Number result,
                   typename Counting::Number added, const IncrexOptions& options,
                   ExpiryMs expiry_ms) {
  const std::string_view key = context.arguments[1];
  const bool had_expiry = entry != nullptr && entry->expiry_ms() != 0;
  const bool expires = expiry_ms != 0 && !(options.only_first_expiry && had_expiry);
  if (expires && expiry_ms <= context.node.clock().due_ms()) {
    if (entry != nullptr) delete_key(context, key);
    return;
  }
  if (context.keys.shared()) {  // then it counts in integers
    add_to_shared_number(context, entry, static_cast<int64_t>(added));
  } else {
    store_number(context, entry, Counting::print(result), Counting::kEvent);
  }
  if (expires || (options.persist && had_expiry)) {
    change_key_expiry(context, key, expiry_ms);
  } else if (options.persist) {
    share_persist_without_expiry(context, key);
  }
}

template <class Counting>
void count_within_bounds(CommandContext& context, const IncrexOptions& options,
                         typename Counting::Number step) {
  using Number = typename Counting::Number;
  using Sum = typename Counting::Sum;
  Number lowest = std::numeric_limits<Number>::lowest();
  Number highest = std::numeric_limits<Number>::max();
  if (!read_named_number<Counting>(context, "LBOUND", options.lowest, lowest)) return;
  if (!read_named_number<Counting>(context, "UBOUND", options.highest, highest)) return;
  if (lowest > highest) return context.reply.error("ERR LBOUND can't be greater than UBOUND");
  ExpiryMs expiry_ms = 0;
  if (!read_increx_expiry(context, options, expiry_ms)) return;

  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, storage::ValueType::kString)) return;
  Number old = 0;
  if (entry != nullptr && !read_named_number<Counting>(context, "value", entry->string(), old)) {
    return;
  }
  if (!Counting::fits(old)) return context.reply.error("ERR value cannot be Infinity");

  const Sum sum = Sum{old} + step;
  const Sum bounded = std::clamp<Sum>(sum, lowest, highest);
  const bool counts = options.saturate || (bounded == sum && Counting::fits(sum));
  const Sum result = counts ? bounded : old;
  if (!Counting::fits(result - old)) return context.reply.error(Counting::kStepTooLarge);
  if (counts) {
    store_counted<Counting>(context, entry, static_cast<Number>(result),
                            static_cast<Number>(result - old), options, expiry_ms);
  }
  context.reply.array(2);
  Counting::answer(context.reply, static_cast<Number>(result));
  Counting::answer(context.reply, static_cast<Number>(result - old));
}

}  // namespace

// INCREX key [BYFLOAT float | BYINT integer] [SATURATE] [LBOUND lowest] [UBOUND highest]
//     [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds |
//     PERSIST] [ENX]
// Answers the value afterwards and what was added: 0 if the sum is out of bounds and not saturated.
void increx_command(CommandContext& context) {
  IncrexOptions options;
  if (!read_increx_options(context, options)) return;
  if (options.by_real && context.keys.shared()) {
    return context.keys.refuse(
        "ERR 'increx' with BYFLOAT is not possible in a shared database: use a database that has a "
        "home region");
  }
  if (options.by_real) return count_within_bounds<RealCounting>(context, options, *options.by_real);
  count_within_bounds<IntegerCounting>(context, options, options.by_integer.value_or(1));
}

}  // namespace kvorum::server
