// Commands that store whole strings. SET without options is a hot path: it allocates nothing and
// looks nothing up that the change itself does not look up.
#include <climits>
#include <optional>

#include "base/long_work.h"
#include "server/commands/logged_events.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string/options.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/keys/key_prefetch.h"
#include "server/engine/node.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::ExpiryMs;
using storage::ValueType;

namespace {

void store(CommandContext& context, std::string_view key, std::string_view value,
           ExpiryMs expiry_ms) {
  context.keys.change(Effect{.kind = EffectKind::kSet,
                             .database = context.session.database,
                             .key = key,
                             .value = value,
                             .expiry_ms = expiry_ms});
}

void notify_stored(CommandContext& context, std::string_view key, HeldType before) {
  Publications& events = context.node.publications();
  if (!events.wants_events()) return;
  if (!before) events.notify('n', "new", key, context.session.database);
  notify_overwritten(events, before, ValueType::kString, key, context.session.database);
  events.notify('$', "set", key, context.session.database);
}

// Stores the value, without expiry, whatever the key held. Only keyspace events tell whether the
// key is new or had expired, and only an LFU policy counts the use: otherwise it is not looked up.
void replace(CommandContext& context, std::string_view key, std::string_view value) {
  if (!context.keys.looks_up_before_set()) [[likely]] {
    store(context, key, value, 0);
    return;
  }
  const HeldType before = held_type(context.keys.lookup(key, Lookup::kWrite));
  store(context, key, value, 0);
  notify_stored(context, key, before);
}

// The key may have had this very expiry, so only the event tells this from KEEPTTL.
void store_expiring(CommandContext& context, std::string_view key, std::string_view value,
                    ExpiryMs expiry_ms, HeldType before) {
  context.keys.change(
      Effect{.kind = EffectKind::kSet,
             .database = context.session.database,
             .event = logged_string_event(context, storage::CollectionEvent::kStringSetAndExpire),
             .key = key,
             .value = value,
             .expiry_ms = expiry_ms});
  notify_stored(context, key, before);
  context.keys.notify('g', "expire", key, context.session.database);
}

void store_with_expiry(CommandContext& context, ExpiryForm form) {
  const std::string_view key = context.arguments[1];
  ExpiryMs expiry_ms = 0;
  if (!read_expiry(context, context.arguments[2], form, expiry_ms)) return;
  const HeldType before = held_type(context.keys.lookup(key, Lookup::kWrite));
  store_expiring(context, key, context.arguments[3], expiry_ms, before);
  context.reply.ok();
}

// Reads the options from the argument `first` on, and the expiry in them; 0: there is none.
bool read_store_options(CommandContext& context, size_t first, OptionsOf command,
                        StringOptions& options, ExpiryMs& expiry_ms) {
  return read_string_options(context, first, command, options) &&
         (options.form == ExpiryForm::kNone ||
          read_expiry(context, options.expiry, options.form, expiry_ms));
}

// `entry`: what the key holds, a string if its value is tested; null: nothing.
bool may_store(const StringOptions& options, const Entry* entry) {
  const ValueCondition& condition = options.condition;
  if (condition.test == ValueTest::kNone) {
    return entry == nullptr ? !options.only_if_present : !options.only_if_absent;
  }
  return entry == nullptr ? condition.met_without_key() : condition.met_by(entry->string());
}

// Other regions keep the expiry that the key has there. With the one that it has here in the
// effect, the record needs the value only once.
void store_keeping_shared_expiry(CommandContext& context, std::string_view key,
                                 std::string_view value, ExpiryMs kept_ms) {
  context.keys.change_shared({.kind = storage::ChangeKind::kKeepExpiry,
                              .effect = {.kind = EffectKind::kSet,
                                         .database = context.session.database,
                                         .event = storage::CollectionEvent::kStringSet,
                                         .key = key,
                                         .value = value,
                                         .expiry_ms = kept_ms}});
}

// `expiry_ms` 0: the value gets none, or that of `entry` if `keep_expiry`.
void store_over(CommandContext& context, std::string_view key, std::string_view value,
                const Entry* entry, ExpiryMs expiry_ms, bool keep_expiry) {
  const HeldType before = held_type(entry);
  if (expiry_ms != 0) return store_expiring(context, key, value, expiry_ms, before);
  const ExpiryMs kept_ms = keep_expiry && entry != nullptr ? entry->expiry_ms() : 0;
  if (keep_expiry && context.keys.shared()) {
    store_keeping_shared_expiry(context, key, value, kept_ms);
  } else {
    store(context, key, value, kept_ms);
  }
  notify_stored(context, key, before);
}

void set_with_options(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  StringOptions options;
  ExpiryMs expiry_ms = 0;
  if (!read_store_options(context, 3, OptionsOf::kSet, options, expiry_ms)) return;

  const Entry* entry = context.keys.lookup(key, options.get ? Lookup::kRead : Lookup::kWrite);
  if (entry != nullptr && (options.get || options.condition.test != ValueTest::kNone)) {
    if (refuse_other_type(context, entry, ValueType::kString)) return;
    if (refuse_bad_digest(context, options.condition)) return;
  }
  if (options.get) entry == nullptr ? context.reply.null() : context.reply.bulk(entry->string());
  const bool stores = may_store(options, entry);
  if (stores) store_over(context, key, context.arguments[2], entry, expiry_ms, options.keep_expiry);
  if (!options.get) stores ? context.reply.ok() : context.reply.null();
}

}  // namespace

// SET key value [NX | XX | IFEQ value | IFNE value | IFDEQ digest | IFDNE digest] [GET]
//     [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds |
//     KEEPTTL]
void set_command(CommandContext& context) {
  if (context.arguments.size() > 3) return set_with_options(context);
  replace(context, context.arguments[1], context.arguments[2]);
  context.reply.ok();
}

// SETNX key value
void setnx_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  if (context.keys.lookup(key, Lookup::kWrite) != nullptr) {
    context.reply.integer(0);
    return;
  }
  store(context, key, context.arguments[2], 0);
  notify_stored(context, key, std::nullopt);
  context.reply.integer(1);
}

// SETEX key seconds value
void setex_command(CommandContext& context) { store_with_expiry(context, ExpiryForm::kSeconds); }

// PSETEX key milliseconds value
void psetex_command(CommandContext& context) {
  store_with_expiry(context, ExpiryForm::kMilliseconds);
}

// GETSET key value
void getset_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const Entry* entry = context.keys.lookup(key, Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  const HeldType before = held_type(entry);
  entry == nullptr ? context.reply.null() : context.reply.bulk(entry->string());
  store(context, key, context.arguments[2], 0);
  notify_stored(context, key, before);
}

// MSET key value [key value ...]
void mset_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() % 2 == 0) return reply_wrong_arity(context);
  KeyPrefetch prefetch(context.keys.keyspace(), context.session.database, arguments.subspan(1), 2);
  for (size_t i = 1; i < arguments.size(); i += 2) {
    prefetch.step();
    replace(context, arguments[i], arguments[i + 1]);
  }
  context.reply.ok();
}

// MSETNX key value [key value ...]
void msetnx_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  if (arguments.size() % 2 == 0) return reply_wrong_arity(context);
  base::LongLoop loop;
  for (size_t i = 1; i < arguments.size(); i += 2) {
    loop.step();
    if (context.keys.lookup(arguments[i], Lookup::kWrite) != nullptr) {
      context.reply.integer(0);
      return;
    }
  }
  for (size_t i = 1; i < arguments.size(); i += 2) replace(context, arguments[i], arguments[i + 1]);
  context.reply.integer(1);
}

// MSETEX numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds |
//     EXAT unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL]
void msetex_command(CommandContext& context) {
  const resp::Arguments arguments = context.arguments;
  int64_t count = 0;
  if (!read_integer_between(context, arguments[1], 1, INT_MAX, count,
                            "ERR invalid numkeys value")) {
    return;
  }
  const size_t end = 2 + 2 * static_cast<size_t>(count);
  if (end > arguments.size()) return context.reply.error("ERR wrong number of key-value pairs");
  StringOptions options;
  ExpiryMs expiry_ms = 0;
  if (!read_store_options(context, end, OptionsOf::kMsetEx, options, expiry_ms)) return;
  base::LongLoop loop;
  const bool conditional = options.only_if_absent || options.only_if_present;
  for (size_t i = 2; conditional && i < end; i += 2, loop.step()) {
    const Entry* entry = context.keys.lookup(arguments[i], Lookup::kWrite);
    if (!may_store(options, entry)) return context.reply.integer(0);
  }
  for (size_t i = 2; i < end && !context.keys.refused(); i += 2, loop.step()) {
    const Entry* entry = context.keys.lookup(arguments[i], Lookup::kWrite);
    store_over(context, arguments[i], arguments[i + 1], entry, expiry_ms, options.keep_expiry);
  }
  context.reply.integer(1);
}

}  // namespace kvorum::server
