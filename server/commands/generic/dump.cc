// DUMP and RESTORE: a value out of the server and in again, in Redis's format (dump_payload.h).
#include "base/text.h"
#include "server/commands/collections.h"
#include "server/commands/generic/handlers.h"
#include "server/commands/logged_events.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string_changes.h"
#include "server/commands/type_versions.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/node.h"
#include "storage/rdb/dump_payload.h"
#include "storage/rdb/rdb_input.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::ExpiryMs;
using storage::RdbValue;
using storage::ValueType;

namespace {

constexpr int64_t kMaxFrequency = 255;

struct RestoreOptions {
  bool replace = false;
  bool absolute = false;  // the time to live is a Unix time
  int64_t idle_seconds = -1;
  int64_t frequency = -1;
};

bool read_restore_options(CommandContext& context, RestoreOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 4; i < arguments.size(); ++i) {
    const bool has_value = i + 1 < arguments.size();
    if (is_word(arguments[i], "REPLACE")) {
      options.replace = true;
    } else if (is_word(arguments[i], "ABSTTL")) {
      options.absolute = true;
    } else if (is_word(arguments[i], "IDLETIME") && has_value && options.frequency == -1) {
      if (!read_integer(context, arguments[++i], options.idle_seconds)) return false;
      if (options.idle_seconds >= 0) continue;
      context.reply.error("ERR Invalid IDLETIME value, must be >= 0");
      return false;
    } else if (is_word(arguments[i], "FREQ") && has_value && options.idle_seconds == -1) {
      if (!read_integer(context, arguments[++i], options.frequency)) return false;
      if (options.frequency >= 0 && options.frequency <= kMaxFrequency) continue;
      context.reply.error("ERR Invalid FREQ value, must be >= 0 and <= 255");
      return false;
    } else {
      context.reply.error(kSyntaxError);
      return false;
    }
  }
  return true;
}

// The time at which the restored key expires, 0 for never.
bool read_restore_expiry(CommandContext& context, bool absolute, ExpiryMs& expiry_ms) {
  if (!read_integer(context, context.arguments[2], expiry_ms)) return false;
  if (expiry_ms < 0) {
    context.reply.error("ERR Invalid TTL value, must be >= 0");
    return false;
  }
  // If the sum overflows, it is negative in Redis: the key counts as expired.
  if (expiry_ms != 0 && !absolute &&
      __builtin_add_overflow(expiry_ms, context.node.clock().now_ms(), &expiry_ms)) {
    expiry_ms = 1;
  }
  return true;
}

bool read_payload(CommandContext& context, RdbValue& value) {
  ++context.node.statistics().checked_dump_payloads;
  const absl::Status status =
      storage::load_dump(context.arguments[3], context.keys.room_in_record(), value);
  if (absl::IsInvalidArgument(status)) {
    context.reply.error("ERR DUMP payload version or checksum are wrong");
  } else if (absl::IsUnimplemented(status)) {
    context.reply.error(base::concat("ERR not supported: ", status.message()));
  } else if (base::view(status.message()).ends_with(storage::kRdbValueTooLarge)) {
    context.reply.error(kRecordTooLong);
  } else if (!status.ok()) {
    context.reply.error("ERR Bad data format");
  }
  return status.ok() && check_type_is_usable(context, value.type);
}

// If the restored key has expired already, only deletes the key that is there.
void restore_expired(CommandContext& context, bool present) {
  if (present) delete_key(context, context.arguments[1]);
}

// Whether Redis would choose its encoding for larger collections.
bool outgrows(const CommandContext& context, const RdbValue& value) {
  if (!is_collection(value.type)) return false;
  const storage::RowTail tail = storage::row_tail(value.type);
  EncodingLimits limits;
  uint64_t size = 0;
  base::LongLoop loop;
  for (const char* at = value.bytes.data(); at < value.bytes.data() + value.bytes.size(); ++size) {
    storage::Row row;
    at = storage::load_row(at, tail, row);
    limits.add(row, value.type);
    loop.step();
  }
  return limits.exceeded(context, value.type, size);
}

void restore_value(CommandContext& context, RdbValue& value, ExpiryMs expiry_ms) {
  const std::string_view key = context.arguments[1];
  const int database = context.session.database;
  const bool is_string = value.type == ValueType::kString;
  const bool outgrown = outgrows(context, value);
  if (drops_signs_of_zeros(value.type, outgrown)) {
    storage::clear_signs_of_zeros(value.bytes, 0);
  }
  context.keys.change(Effect{.kind = EffectKind::kSet,
                             .database = database,
                             .type = value.type,
                             .raw = outgrown,
                             .event = is_string
                                          ? logged_string_event(context, CollectionEvent::kRestore)
                                          : CollectionEvent::kRestore,
                             .key = key,
                             .value = value.bytes,
                             .expiry_ms = expiry_ms});
  context.keys.notify('n', "new", key, database);
  context.keys.notify('g', "restore", key, database);
}

// Of IDLETIME and FREQ, only the one that the policy keeps has an effect.
void restore_usage(CommandContext& context, const RestoreOptions& options) {
  const storage::Keyspace& keyspace = context.node.keyspace();
  const storage::AccessClock& clock = keyspace.access_clock();
  const Entry* entry = keyspace.find(context.session.database, context.arguments[1]);
  if (entry == nullptr) return;
  if (clock.counts_frequency()) {
    clock.set_frequency(*entry, options.frequency < 0 ? storage::AccessClock::kFirstFrequency
                                                      : static_cast<uint8_t>(options.frequency));
  } else if (options.idle_seconds > 0) {
    // The difference may wrap around: Entry::idle_seconds counts modulo its period.
    entry->touch(clock.seconds() - static_cast<uint64_t>(options.idle_seconds));
  }
}

}  // namespace

// DUMP key
void dump_command(CommandContext& context) {
  const Entry* entry = context.keys.lookup_whole(context.arguments[1], Lookup::kRead);
  if (entry == nullptr) {
    context.reply.null();
  } else if (!context.reply.has_room(
                 std::min<uint64_t>(entry->value_bytes(), entry->memory_bytes()))) {
    context.keys.refuse(kReplyTooLong);
  } else {
    context.reply.bulk(storage::dump_entry(*entry, context.keys.keyspace().hash_seed()));
  }
}

// RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]
void restore_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  RestoreOptions options;
  ExpiryMs expiry_ms = 0;
  RdbValue value;
  if (!read_restore_options(context, options)) return;
  const HeldType before = held_type(context.keys.lookup(key, Lookup::kWrite));
  if (before && !options.replace) {
    context.reply.error("BUSYKEY Target key name already exists.");
    return;
  }
  if (!read_restore_expiry(context, options.absolute, expiry_ms)) return;
  if (!read_payload(context, value)) return;

  if (expiry_ms != 0 && expiry_ms <= context.node.clock().due_ms()) {
    if (!before && options.replace) share_delete_of_missing(context, key);
    restore_expired(context, before.has_value());
  } else {
    restore_value(context, value, expiry_ms);
    notify_overwritten(context.node.publications(), before, value.type, key,
                       context.session.database);
    restore_usage(context, options);
  }
  context.reply.ok();
}

}  // namespace kvorum::server
