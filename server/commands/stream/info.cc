// XINFO.
#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/idempotence.h"
#include "server/commands/stream/progress.h"
#include "server/engine/replies/map_fields.h"

namespace kvorum::server {

using resp::ReplyWriter;
using storage::StreamConsumer;

namespace {

// Null after replying with an error.
const Stream* find_xinfo_stream(CommandContext& context) {
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[2], Lookup::kRead, stream)) return nullptr;
  if (stream == nullptr) context.reply.error(kNoSuchKey);
  return stream;
}

void xinfo_pair(ReplyWriter& reply, std::string_view name, uint64_t number) {
  reply_field(reply, name, static_cast<int64_t>(number));
}

void xinfo_pair(ReplyWriter& reply, std::string_view name, StreamId id) {
  reply.bulk(name);
  reply_stream_id(reply, id);
}

// Thirteen pairs.
void xinfo_head(CommandContext& context, const Stream& stream) {
  ReplyWriter& reply = context.reply;
  const storage::StreamHead& head = stream.head();
  const uint64_t nodes = stream.nodes().size() + (head.open_node.entries == 0 ? 0 : 1);
  xinfo_pair(reply, "length", stream.length());
  xinfo_pair(reply, "radix-tree-keys", nodes);
  xinfo_pair(reply, "radix-tree-nodes",
             nodes + 1);  // there is no such tree: the least it could have
  xinfo_pair(reply, "last-generated-id", head.last_id);
  xinfo_pair(reply, "max-deleted-entry-id", head.max_deleted_id);
  xinfo_pair(reply, "entries-added", head.entries_added);
  xinfo_pair(reply, "recorded-first-entry-id", StreamProgress(stream).first_id());
  const StreamTokens tokens(context, &stream);
  xinfo_pair(reply, "idmp-duration", tokens.state().duration_s);
  xinfo_pair(reply, "idmp-maxsize", tokens.state().max_tokens);
  xinfo_pair(reply, "pids-tracked", tokens.count_producers());
  xinfo_pair(reply, "iids-tracked", tokens.count());
  xinfo_pair(reply, "iids-added", tokens.state().tokens_added);
  xinfo_pair(reply, "iids-duplicates", tokens.state().duplicates);
}

// Three pairs.
void xinfo_progress(ReplyWriter& reply, const Stream& stream, const StreamGroup& group) {
  xinfo_pair(reply, "last-delivered-id", group.last_id);
  reply.bulk("entries-read");
  const bool known = group.entries_read != storage::kUnknownEntriesRead;
  known ? reply.integer(static_cast<int64_t>(group.entries_read)) : reply.null();
  reply.bulk("lag");
  const std::optional<int64_t> lag = StreamProgress(stream).lag(group);
  lag ? reply.integer(*lag) : reply.null();
}

// One pair.
void xinfo_pending(ReplyWriter& reply, const storage::StreamRange<StreamPending>& all,
                   uint64_t count, bool with_consumer) {
  reply.bulk("pending");
  const auto shown = all.first(count);
  reply.array(shown.size());
  for (const StreamPending& pending : shown) {
    reply.array(with_consumer ? 4 : 3);
    reply_stream_id(reply, pending.id);
    if (with_consumer) reply.bulk(pending.consumer);
    reply.integer(static_cast<int64_t>(pending.delivered_ms));
    reply.integer(static_cast<int64_t>(pending.deliveries));
  }
  base::keep_alive();
}

void xinfo_full_group(ReplyWriter& reply, const Stream& stream, const StreamGroup& group,
                      uint64_t count) {
  reply.map(8);
  reply_field(reply, "name", group.name);
  xinfo_progress(reply, stream, group);
  const auto pending = stream.pending(group.name);
  xinfo_pair(reply, "pel-count", pending.size());
  xinfo_pair(reply, "nacked-count", stream.released(group.name).size());
  xinfo_pending(reply, pending, count, /*with_consumer=*/true);
  reply.bulk("consumers");
  const auto consumers = stream.consumers(group.name);
  reply.array(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    reply.map(5);
    reply_field(reply, "name", consumer.name);
    xinfo_pair(reply, "seen-time", consumer.seen_ms);
    xinfo_pair(reply, "active-time", consumer.active_ms);  // never: -1
    const auto owned = stream.pending_of(group.name, consumer.name);
    xinfo_pair(reply, "pel-count", owned.size());
    xinfo_pending(reply, owned, count,
                  /*with_consumer=*/false);
  }
}

void xinfo_full(CommandContext& context, const Stream& stream, uint64_t count) {
  ReplyWriter& reply = context.reply;
  reply.map(15);
  xinfo_head(context, stream);
  reply.bulk("entries");
  reply_entries(reply, stream.entries().first(count));
  reply.bulk("groups");
  reply.array(stream.groups().size());
  for (const StreamGroup& group : stream.groups()) xinfo_full_group(reply, stream, group, count);
}

void xinfo_brief(CommandContext& context, const Stream& stream) {
  ReplyWriter& reply = context.reply;
  reply.map(16);
  xinfo_head(context, stream);
  xinfo_pair(reply, "groups", stream.groups().size());
  const auto entries = stream.entries();
  reply.bulk("first-entry");
  entries.empty() ? reply.null() : reply_entry(reply, entries.front());
  reply.bulk("last-entry");
  entries.empty() ? reply.null() : reply_entry(reply, entries.back());
}

}  // namespace

// XINFO STREAM key [FULL [COUNT count]]
void xinfo_stream_command(CommandContext& context) {
  const Stream* stream = find_xinfo_stream(context);
  if (stream == nullptr) return;
  const resp::Arguments options = context.arguments.subspan(3);
  if (options.empty()) return xinfo_brief(context, *stream);
  const bool counted = options.size() == 3 && is_word(options[1], "COUNT");
  if (!is_word(options[0], "FULL") || (options.size() > 1 && !counted)) {
    return reply_subcommand_syntax(context);
  }
  int64_t count = -1;
  if (counted && !read_integer(context, options[2], count)) return;
  if (count < 0) count = 10;
  xinfo_full(context, *stream, count == 0 ? UINT64_MAX : static_cast<uint64_t>(count));
}

// XINFO GROUPS key
void xinfo_groups_command(CommandContext& context) {
  const Stream* stream = find_xinfo_stream(context);
  if (stream == nullptr) return;
  ReplyWriter& reply = context.reply;
  reply.array(stream->groups().size());
  for (const StreamGroup& group : stream->groups()) {
    reply.map(6);
    reply_field(reply, "name", group.name);
    xinfo_pair(reply, "consumers", stream->consumers(group.name).size());
    xinfo_pair(reply, "pending", stream->pending(group.name).size());
    xinfo_progress(reply, *stream, group);
  }
}

// XINFO CONSUMERS key group
void xinfo_consumers_command(CommandContext& context) {
  const Stream* stream = find_xinfo_stream(context);
  if (stream == nullptr) return;
  const std::string_view group = context.arguments[3];
  if (!stream->find_group(group)) return reply_no_such_group(context);
  ReplyWriter& reply = context.reply;
  const auto consumers = stream->consumers(group);
  reply.array(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    reply.map(4);
    reply_field(reply, "name", consumer.name);
    xinfo_pair(reply, "pending", stream->pending_of(group, consumer.name).size());
    xinfo_pair(reply, "idle", static_cast<uint64_t>(idle_ms(context, consumer.seen_ms)));
    reply.bulk("inactive");
    const bool was_active = consumer.active_ms != storage::kNeverActive;
    reply.integer(was_active ? idle_ms(context, consumer.active_ms) : -1);
  }
}

}  // namespace kvorum::server
