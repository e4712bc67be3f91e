// Commands on whole databases.
#include "server/commands/generic/handlers.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "server/engine/flush_mode.h"
#include "server/engine/node.h"
#include "server/engine/usable_databases.h"
#include "storage/keyspace/indexes_key.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

namespace {

// Drops whole tables. Their memory is freed later, in slices, even with SYNC.
void flush(CommandContext& context, int database) {
  if (!has_valid_flush_mode(context.arguments, 1)) return context.reply.error(kSyntaxError);
  context.keys.change(Effect{.kind = EffectKind::kFlush, .database = database});
  // As in Redis, the search indexes go too.
  if (database == storage::kIndexedDatabase || database == storage::kAllDatabases) {
    for (const std::string_view key : storage::kSearchKeys) delete_system_key(context.keys, key);
  }
  context.reply.ok();
}

}  // namespace

// SELECT index
void select_command(CommandContext& context) {
  if (!read_database(context, context.arguments[1], context.session.database)) return;
  context.reply.ok();
}

// SWAPDB index1 index2
void swapdb_command(CommandContext& context) {
  // Redis reads both before it looks whether there are such databases.
  int64_t first = 0, second = 0;
  if (!read_integer_between(context, context.arguments[1], INT_MIN, INT_MAX, first,
                            "ERR invalid first DB index") ||
      !read_integer_between(context, context.arguments[2], INT_MIN, INT_MAX, second,
                            "ERR invalid second DB index")) {
    return;
  }
  for (const int64_t database : {first, second}) {
    if (database < 0 || database >= usable_databases(context.node.tasks(), context.session))
      return context.reply.error(refusal_of_database(context.node, context.session, database));
  }
  if (first != second) {
    context.keys.change(Effect{.kind = EffectKind::kSwapDatabases,
                               .database = static_cast<int>(first),
                               .other_database = static_cast<int>(second)});
  }
  context.reply.ok();
}

// FLUSHDB [ASYNC | SYNC]
void flushdb_command(CommandContext& context) { flush(context, context.session.database); }

// FLUSHALL [ASYNC | SYNC]
void flushall_command(CommandContext& context) { flush(context, storage::kAllDatabases); }

// DBSIZE
void dbsize_command(CommandContext& context) {
  context.reply.integer(
      static_cast<int64_t>(context.keys.changes().visible_keys(context.session.database)));
}

}  // namespace kvorum::server
