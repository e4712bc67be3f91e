// Commands that count: the string is read as a number, and the sum is stored as text.
#include "server/commands/string/number.h"

#include <charconv>
#include <cmath>
#include <limits>
#include <string>

#include "server/commands/logged_events.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Entry;
using storage::ValueType;

namespace {

constexpr size_t kMaxIntegerDigits = 20;  // of -2^63, sign included

void add(CommandContext& context, int64_t increment) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  int64_t value = 0;
  if (entry != nullptr && !read_integer(context, entry->string(), value)) return;
  if (__builtin_add_overflow(value, increment, &value)) {
    context.reply.error("ERR increment or decrement would overflow");
    return;
  }
  if (context.keys.shared()) [[unlikely]] {
    add_to_shared_number(context, entry, increment);
    return context.reply.integer(value);
  }
  char digits[kMaxIntegerDigits];
  const char* end = std::to_chars(digits, digits + sizeof(digits), value).ptr;
  store_number(context, entry, {digits, static_cast<size_t>(end - digits)},
               CollectionEvent::kStringIncrement);
  context.reply.integer(value);
}

}  // namespace

void store_number(CommandContext& context, const Entry* entry, std::string_view text,
                  CollectionEvent event) {
  const std::string_view key = context.arguments[1];
  const bool created = entry == nullptr;
  context.keys.change({.kind = storage::EffectKind::kSet,
                       .database = context.session.database,
                       .event = logged_string_event(context, event),
                       .key = key,
                       .value = text,
                       .expiry_ms = created ? 0 : entry->expiry_ms()});
  if (context.node.publications().wants_events()) notify_string(context, key, created, event);
}

void add_to_shared_number(CommandContext& context, const Entry* entry, int64_t amount) {
  const std::string_view key = context.arguments[1];
  share_amount(context, key, amount);
  notify_string(context, key, entry == nullptr, CollectionEvent::kStringIncrement);
}

// INCR key
void incr_command(CommandContext& context) { add(context, 1); }

// DECR key
void decr_command(CommandContext& context) { add(context, -1); }

// INCRBY key increment
void incrby_command(CommandContext& context) {
  int64_t increment = 0;
  if (read_integer(context, context.arguments[2], increment)) add(context, increment);
}

// DECRBY key decrement
void decrby_command(CommandContext& context) {
  int64_t decrement = 0;
  if (!read_integer(context, context.arguments[2], decrement)) return;
  if (decrement == std::numeric_limits<int64_t>::min()) {
    context.reply.error("ERR decrement would overflow");
    return;
  }
  add(context, -decrement);
}

// INCRBYFLOAT key increment
void incrbyfloat_command(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  long double value = 0, increment = 0;
  if ((entry != nullptr && !parse_long_double(entry->string(), value)) ||
      !parse_long_double(context.arguments[2], increment)) {
    context.reply.error(kNotAFloat);
    return;
  }
  value += increment;
  if (!std::isfinite(value)) {
    context.reply.error("ERR increment would produce NaN or Infinity");
    return;
  }
  const std::string text = text_for_people(value);
  store_number(context, entry, text, CollectionEvent::kStringIncrementFloat);
  context.reply.bulk(text);
}

}  // namespace kvorum::server
