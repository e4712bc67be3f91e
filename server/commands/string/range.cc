// Commands on parts of strings.
#include <algorithm>

#include "server/commands/logged_events.h"
#include "server/commands/shared_writes.h"
#include "server/commands/string/handlers.h"
#include "server/commands/string_changes.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/node.h"
#include "storage/regions/change_values.h"

namespace kvorum::server {

using storage::CollectionEvent;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;
using storage::ValueType;

namespace {

// True, after replying with an error, if a string may not end at `offset` + `bytes`.
bool refuse_length(CommandContext& context, uint64_t offset, uint64_t bytes) {
  uint64_t limit = longest_string(context.node);
  if (context.keys.shared()) limit = std::min(limit, storage::kMaxSharedStringBytes);
  if (offset <= limit && bytes <= limit - offset) return false;
  context.reply.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
  return true;
}

// The bytes from `start` to `end`, both included and negative ones counted from the string's end.
std::string_view slice(std::string_view text, int64_t start, int64_t end) {
  const auto length = static_cast<int64_t>(text.size());
  if (start < 0 && end < 0 && start > end) return {};
  if (start < 0) start = std::max<int64_t>(start + length, 0);
  if (end < 0) end = std::max<int64_t>(end + length, 0);
  end = std::min(end, length - 1);
  if (start > end) return {};
  return text.substr(static_cast<size_t>(start), static_cast<size_t>(end - start + 1));
}

}  // namespace

// APPEND key value
void append_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const std::string_view bytes = context.arguments[2];
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  uint64_t length = bytes.size();
  const bool created = entry == nullptr;
  if (context.keys.shared()) [[unlikely]] {
    const size_t old_length = created ? 0 : entry->string().size();
    if (refuse_length(context, old_length, bytes.size())) return;
    length += old_length;
    share_string_change(context, storage::ChangeKind::kAppend, key, bytes,
                        CollectionEvent::kStringAppend);
  } else if (created) {
    // A first piece is a value like any other: it may be an integer to OBJECT ENCODING.
    context.keys.change(
        Effect{.kind = EffectKind::kSet,
               .database = context.session.database,
               .event = logged_string_event(context, CollectionEvent::kStringAppend),
               .key = key,
               .value = bytes});
  } else {
    const size_t old_length = entry->string().size();
    if (refuse_length(context, old_length, bytes.size())) return;
    length =
        splice_string(context, key, old_length, old_length, bytes, CollectionEvent::kStringAppend);
  }
  notify_string(context, key, created, CollectionEvent::kStringAppend);
  context.reply.integer(static_cast<int64_t>(length));
}

// STRLEN key
void strlen_command(CommandContext& context) {
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  context.reply.integer(entry == nullptr ? 0 : static_cast<int64_t>(entry->string().size()));
}

// SETRANGE key offset value
void setrange_command(CommandContext& context) {
  const std::string_view key = context.arguments[1];
  const std::string_view bytes = context.arguments[3];
  int64_t offset = 0;
  if (!read_integer(context, context.arguments[2], offset)) return;
  if (offset < 0) {
    context.reply.error("ERR offset is out of range");
    return;
  }
  const Entry* entry = context.keys.lookup(key, Lookup::kWrite);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  const bool created = entry == nullptr;
  uint64_t length = created ? 0 : entry->string().size();
  if (!bytes.empty()) {
    if (refuse_length(context, static_cast<uint64_t>(offset), bytes.size())) return;
    length = splice_string(context, key, length, static_cast<uint64_t>(offset), bytes,
                           CollectionEvent::kStringSetRange);
    notify_string(context, key, created, CollectionEvent::kStringSetRange);
  }
  context.reply.integer(static_cast<int64_t>(length));
}

// GETRANGE key start end
// SUBSTR key start end
void getrange_command(CommandContext& context) {
  int64_t start = 0, end = 0;
  if (!read_integer(context, context.arguments[2], start) ||
      !read_integer(context, context.arguments[3], end)) {
    return;
  }
  const Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (refuse_other_type(context, entry, ValueType::kString)) return;
  context.reply.bulk(entry == nullptr ? "" : slice(entry->string(), start, end));
}

}  // namespace kvorum::server
