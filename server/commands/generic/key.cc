// Commands on whole keys, whatever they hold.
#include "base/long_work.h"
#include "server/commands/generic/handlers.h"
#include "server/commands/observe.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string_changes.h"
#include "server/commands/value_names.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/keys/key_prefetch.h"
#include "server/engine/node.h"
#include "storage/values/type_table.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Entry;

namespace {

void rename(CommandContext& context, bool only_if_absent) {
  Node& node = context.node;
  const int database = context.session.database;
  const std::string_view from = context.arguments[1];
  const std::string_view to = context.arguments[2];
  const HeldType type = held_type(node.keys().lookup(from, Lookup::kWrite));
  if (!type) {
    context.reply.error(kNoSuchKey);
    return;
  }
  // A key renamed to itself stays as it is; for RENAMENX the new name counts as taken.
  const bool same = from == to;
  if (only_if_absent && (same || node.keys().lookup(to, Lookup::kWrite) != nullptr)) {
    context.reply.integer(0);
    return;
  }
  if (!same) {
    const HeldType before = held_type(node.keys().lookup(to, Lookup::kWrite));
    node.keys().change(
        Effect{.kind = EffectKind::kRename, .database = database, .key = from, .other_key = to});
    node.keys().notify('n', "new", to, database);
    node.keys().notify('g', "rename_from", from, database);
    node.keys().notify('g', "rename_to", to, database);
    notify_overwritten(node.publications(), before, *type, to, database);
  }
  only_if_absent ? context.reply.integer(1) : context.reply.ok();
}

struct CopyOptions {
  int database = 0;
  bool replace = false;
};

bool read_copy_options(CommandContext& context, CopyOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t i = 3; i < arguments.size(); ++i) {
    if (is_word(arguments[i], "REPLACE")) {
      options.replace = true;
    } else if (is_word(arguments[i], "DB") && i + 1 < arguments.size()) {
      if (!read_database(context, arguments[++i], options.database)) return false;
    } else {
      return fail_with(context, kSyntaxError);
    }
  }
  return true;
}

// Calls `found` with each key of the command, and replies how often it returned true.
template <typename Found>
void count_found_keys(CommandContext& context, Found found) {
  const resp::Arguments keys = context.arguments.subspan(1);
  int64_t count = 0;
  base::LongLoop loop;
  KeyPrefetch prefetch(context.keys.keyspace(), context.session.database, keys);
  for (const std::string_view key : keys) {
    loop.step();
    prefetch.step();
    if (found(key)) ++count;
  }
  context.reply.integer(count);
}

}  // namespace

// DEL key [key ...]
// UNLINK key [key ...]
void del_command(CommandContext& context) {
  count_found_keys(context, [&context](std::string_view key) {
    if (context.keys.lookup(key, Lookup::kWrite) == nullptr) {
      share_delete_of_missing(context, key);
      return false;
    }
    delete_key(context, key);
    return true;
  });
}

// EXISTS key [key ...]
void exists_command(CommandContext& context) {
  // A key named twice counts twice.
  count_found_keys(context,
                   [&context](std::string_view key) { return observe(context, key) != nullptr; });
}

// TOUCH key [key ...]
void touch_command(CommandContext& context) {
  count_found_keys(context, [&context](std::string_view key) {
    return context.keys.lookup(key, Lookup::kRead) != nullptr;
  });
}

// TYPE key
void type_command(CommandContext& context) {
  const Entry* entry = observe(context, context.arguments[1]);
  context.reply.simple_string(entry == nullptr ? "none" : type_name(entry->type()));
}

// RENAME key newkey
void rename_command(CommandContext& context) { rename(context, false); }

// RENAMENX key newkey
void renamenx_command(CommandContext& context) { rename(context, true); }

// COPY source destination [DB destination-db] [REPLACE]
void copy_command(CommandContext& context) {
  Node& node = context.node;
  const int database = context.session.database;
  const std::string_view from = context.arguments[1];
  const std::string_view to = context.arguments[2];
  CopyOptions options{.database = database};
  if (!read_copy_options(context, options)) return;
  if (options.database == database && from == to) {
    context.reply.error(kSameObject);
    return;
  }
  const Entry* source = node.keys().lookup(from, Lookup::kRead);
  const HeldType type = held_type(source);
  if (!type) return context.reply.integer(0);
  if (!node.keys().check_expiry_is_known(options.database, to)) return;
  const Entry* target = node.keys().lookup_in(options.database, to, Lookup::kWrite);
  const HeldType before = held_type(target);
  if (before && !options.replace) return context.reply.integer(0);
  Effect copy = {.kind = EffectKind::kCopy,
                 .database = database,
                 .other_database = options.database,
                 .key = from,
                 .other_key = to};
  // The effect then names the type, so that a replica is sent something other than COPY.
  if (!storage::type_row(*type).redis_can_copy) copy.type = *type;
  node.keys().change(copy);
  node.keys().notify('n', "new", to, options.database);
  node.keys().notify('g', "copy_to", to, options.database);
  notify_overwritten(node.publications(), before, *type, to, options.database);
  context.reply.integer(1);
}

// MOVE key db
void move_command(CommandContext& context) {
  Node& node = context.node;
  const int from = context.session.database;
  const std::string_view key = context.arguments[1];
  int to = 0;
  if (!read_database(context, context.arguments[2], to)) return;
  if (from == to) {
    context.reply.error(kSameObject);
    return;
  }
  if (node.keys().lookup(key, Lookup::kWrite) == nullptr) return context.reply.integer(0);
  if (!node.keys().check_expiry_is_known(to, key)) return;
  if (node.keys().lookup_in(to, key, Lookup::kWrite) != nullptr) {
    context.reply.integer(0);
    return;
  }
  node.keys().change(
      Effect{.kind = EffectKind::kMove, .database = from, .other_database = to, .key = key});
  node.keys().notify('n', "new", key, to);
  node.keys().notify('g', "move_from", key, from);
  node.keys().notify('g', "move_to", key, to);
  context.reply.integer(1);
}

}  // namespace kvorum::server
