// Commands that answer whole strings. GET is a hot path: one lookup, at most one copy.
#include "base/flatten.h"
#include "server/commands/long_reply.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string/options.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/expiry_time.h"
#include "server/engine/keys/key_prefetch.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {

using storage::Entry;
using storage::ExpiryMs;
using storage::ValueType;

namespace {

void reply_value(CommandContext& context, const Entry& entry) {
  static_assert(SharedOutput::kLeastReplyBytes > storage::kMaxInlineValueBytes);
  const std::string_view value = entry.string();
  if (value.size() < SharedOutput::kLeastReplyBytes || !context.session.may_share_reply()) {
    return context.reply.bulk(value);
  }
  context.reply.begin_bulk(value.size());
  context.session.output.append_shared(
      context.node.gates().shared().share(value, entry.share_string()));
  context.reply.end_bulk();
}

// Replies with the string at the key, nil or an error. Returns null unless there is a string.
const Entry* reply_string(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (entry == nullptr) {
    context.reply.null();
    return nullptr;
  }
  if (refuse_other_type(context, entry, ValueType::kString)) return nullptr;
  reply_value(context, *entry);
  return entry;
}

}  // namespace

// GET key
KVORUM_FLATTEN void get_command(CommandContext& context) { reply_string(context); }

// GETDEL key
void getdel_command(CommandContext& context) {
  // Unlike DEL, it spares a value that is on its way from another region: nobody has read that.
  if (reply_string(context) != nullptr) delete_key(context, context.arguments[1]);
}

// GETEX key [EX seconds | PX milliseconds | EXAT unix-time-seconds |
//     PXAT unix-time-milliseconds | PERSIST]
void getex_command(CommandContext& context) {
  StringOptions options;
  if (!read_string_options(context, 2, OptionsOf::kGetEx, options)) return;
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (entry == nullptr) return context.reply.null();
  if (refuse_other_type(context, entry, ValueType::kString)) return;

  // An invalid expiry is an error only if the key exists.
  ExpiryMs expiry_ms = 0;
  const bool expires = options.form != ExpiryForm::kNone;
  if (expires && !read_expiry(context, options.expiry, options.form, expiry_ms)) return;
  const bool had_expiry = entry->expiry_ms() != 0;
  reply_value(context, *entry);
  if (expires && expiry_ms <= context.node.clock().due_ms()) {
    delete_key(context, context.arguments[1]);
  } else if (expires || (options.persist && had_expiry)) {
    change_key_expiry(context, context.arguments[1], expiry_ms);
  } else if (options.persist) {
    share_persist_without_expiry(context, context.arguments[1]);
  }
}

// MGET key [key ...]
void mget_command(CommandContext& context) {
  const resp::Arguments keys = context.arguments.subspan(1);
  context.reply.array(keys.size());
  LongReply reply(context);
  KeyPrefetch prefetch(context.keys.keyspace(), context.session.database, keys);
  for (std::string_view key : keys) {
    prefetch.step();
    if (!reply.make_room()) return;
    const Entry* entry = context.keys.lookup(key, Lookup::kRead);
    if (entry == nullptr || entry->type() != ValueType::kString) {
      context.reply.null();
    } else {
      context.reply.bulk(entry->string());
    }
  }
}

}  // namespace kvorum::server
