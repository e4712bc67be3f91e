// Commands on the time at which keys expire. Expiries are logged as results: a Unix time in
// milliseconds, or a delete where that time is past.
#include <algorithm>
#include <limits>

#include "base/text.h"
#include "server/commands/generic/handlers.h"
#include "server/commands/observe.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::Entry;
using storage::ExpiryMs;

namespace {

struct ExpireConditions {
  bool only_without = false;  // NX
  bool only_with = false;     // XX
  bool only_later = false;    // GT
  bool only_earlier = false;  // LT

  // `current` 0: the key does not expire, which is later than any time.
  bool allow(ExpiryMs current, ExpiryMs wanted) const {
    const bool expires = current != 0;
    if (only_without && expires) return false;
    if (only_with && !expires) return false;
    if (only_later && (!expires || wanted <= current)) return false;
    return !(only_earlier && expires && wanted >= current);
  }
};

bool read_conditions(CommandContext& context, ExpireConditions& conditions) {
  for (std::string_view word : context.arguments.subspan(3)) {
    if (is_word(word, "NX")) {
      conditions.only_without = true;
    } else if (is_word(word, "XX")) {
      conditions.only_with = true;
    } else if (is_word(word, "GT")) {
      conditions.only_later = true;
    } else if (is_word(word, "LT")) {
      conditions.only_earlier = true;
    } else {
      return fail_with(context,
                       base::concat("ERR Unsupported option ", word.substr(0, word.find('\0'))));
    }
  }
  if (conditions.only_without &&
      (conditions.only_with || conditions.only_later || conditions.only_earlier)) {
    return fail_with(context,
                     "ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (conditions.only_later && conditions.only_earlier) {
    return fail_with(context, "ERR GT and LT options at the same time are not compatible");
  }
  return true;
}

// The time an EXPIRE-like command names. It may be past, even before 1970.
bool read_time(CommandContext& context, int64_t scale, int64_t base, ExpiryMs& time_ms) {
  constexpr int64_t kMaximum = std::numeric_limits<int64_t>::max();
  constexpr int64_t kMinimum = std::numeric_limits<int64_t>::min();
  int64_t value = 0;
  if (!read_integer(context, context.arguments[2], value)) return false;
  if (value > kMaximum / scale || value < kMinimum / scale || value * scale > kMaximum - base) {
    reply_invalid_expiry(context);
    return false;
  }
  time_ms = value * scale + base;
  return true;
}

void expire(CommandContext& context, int64_t scale, int64_t base) {
  Node& node = context.node;
  const std::string_view key = context.arguments[1];
  ExpireConditions conditions;
  ExpiryMs time_ms = 0;
  if (!read_conditions(context, conditions)) return;
  if (!read_time(context, scale, base, time_ms)) return;
  const Entry* entry = node.keys().lookup(key, Lookup::kWrite);
  if (entry == nullptr || !conditions.allow(entry->expiry_ms(), time_ms)) {
    const bool unconditional = context.arguments.size() == 3;
    if (unconditional) share_expiry_of_missing(context, key, time_ms);
    context.reply.integer(0);
    return;
  }
  if (time_ms <= node.clock().due_ms()) {
    delete_key(context, key);
  } else {
    change_key_expiry(context, key, time_ms);
  }
  context.reply.integer(1);
}

enum class TimeUnit : uint8_t { kSeconds, kMilliseconds };

// Answers the expiry counted from `base`, rounded to the unit; -1 without one, -2 without a key.
void reply_expiry(CommandContext& context, TimeUnit unit, int64_t base) {
  const Entry* entry = observe(context, context.arguments[1]);
  if (entry == nullptr) return context.reply.integer(-2);
  if (entry->expiry_ms() == 0) return context.reply.integer(-1);
  const int64_t time_ms = std::max<int64_t>(entry->expiry_ms() - base, 0);
  if (unit == TimeUnit::kMilliseconds) return context.reply.integer(time_ms);
  // To the nearest second. Adding half a second before the division could overflow.
  context.reply.integer(time_ms / kMillisecondsPerSecond +
                        (time_ms % kMillisecondsPerSecond >= kMillisecondsPerSecond / 2 ? 1 : 0));
}

}  // namespace

// EXPIRE key seconds [NX | XX | GT | LT]
void expire_command(CommandContext& context) {
  expire(context, kMillisecondsPerSecond, context.node.clock().now_ms());
}

// PEXPIRE key milliseconds [NX | XX | GT | LT]
void pexpire_command(CommandContext& context) { expire(context, 1, context.node.clock().now_ms()); }

// EXPIREAT key unix-time-seconds [NX | XX | GT | LT]
void expireat_command(CommandContext& context) { expire(context, kMillisecondsPerSecond, 0); }

// PEXPIREAT key unix-time-milliseconds [NX | XX | GT | LT]
void pexpireat_command(CommandContext& context) { expire(context, 1, 0); }

// TTL key
void ttl_command(CommandContext& context) {
  reply_expiry(context, TimeUnit::kSeconds, start_of_time_to_live(context));
}

// PTTL key
void pttl_command(CommandContext& context) {
  reply_expiry(context, TimeUnit::kMilliseconds, start_of_time_to_live(context));
}

// EXPIRETIME key
void expiretime_command(CommandContext& context) { reply_expiry(context, TimeUnit::kSeconds, 0); }

// PEXPIRETIME key
void pexpiretime_command(CommandContext& context) {
  reply_expiry(context, TimeUnit::kMilliseconds, 0);
}

// PERSIST key
void persist_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (entry == nullptr || entry->expiry_ms() == 0) {
    share_persist_without_expiry(context, key);
    context.reply.integer(0);
    return;
  }
  change_key_expiry(context, key, 0);
  context.reply.integer(1);
}

}  // namespace kvorum::server
