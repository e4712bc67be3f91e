// XINFO.
#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/progress.h"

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
  reply.bulk(name);
  reply.integer(static_cast<int64_t>(number));
}

void xinfo_pair(ReplyWriter& reply, std::string_view name, StreamId id) {
  reply.bulk(name);
  reply_stream_id(reply, id);
}

void xinfo_pair(ReplyWriter& reply, std::string_view name, std::string_view text) {
  reply.bulk(name);
  reply.bulk(text);
}

// Seven pairs.
void xinfo_head(ReplyWriter& reply, const Stream& stream) {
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

// Two pairs.
void xinfo_pending(ReplyWriter& reply, const storage::StreamRange<StreamPending>& all,
                   uint64_t count, bool with_consumer) {
  xinfo_pair(reply, "pel-count", all.size());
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
  reply.map(7);
  xinfo_pair(reply, "name", group.name);
  xinfo_progress(reply, stream, group);
  xinfo_pending(reply, stream.pending(group.name), count, /*with_consumer=*/true);
  reply.bulk("consumers");
  const auto consumers = stream.consumers(group.name);
  reply.array(consumers.size());
  for (const StreamConsumer& consumer : consumers) {
    reply.map(4);
    xinfo_pair(reply, "name", consumer.name);
    xinfo_pair(reply, "seen-time", consumer.seen_ms);
    xinfo_pending(reply, stream.pending_of(group.name, consumer.name), count,
                  /*with_consumer=*/false);
  }
}

void xinfo_full(ReplyWriter& reply, const Stream& stream, uint64_t count) {
  reply.map(9);
  xinfo_head(reply, stream);
  reply.bulk("entries");
  reply_entries(reply, stream.entries().first(count));
  reply.bulk("groups");
  reply.array(stream.groups().size());
  for (const StreamGroup& group : stream.groups()) xinfo_full_group(reply, stream, group, count);
}

void xinfo_brief(ReplyWriter& reply, const Stream& stream) {
  reply.map(10);
  xinfo_head(reply, stream);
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
  if (options.empty()) return xinfo_brief(context.reply, *stream);
  const bool counted = options.size() == 3 && is_word(options[1], "COUNT");
  if (!is_word(options[0], "FULL") || (options.size() > 1 && !counted)) {
    return reply_subcommand_syntax(context);
  }
  int64_t count = -1;
  if (counted && !read_integer(context, options[2], count)) return;
  if (count < 0) count = 10;
  xinfo_full(context.reply, *stream, count == 0 ? UINT64_MAX : static_cast<uint64_t>(count));
}

// XINFO GROUPS key
void xinfo_groups_command(CommandContext& context) {
  const Stream* stream = find_xinfo_stream(context);
  if (stream == nullptr) return;
  ReplyWriter& reply = context.reply;
  reply.array(stream->groups().size());
  for (const StreamGroup& group : stream->groups()) {
    reply.map(6);
    xinfo_pair(reply, "name", group.name);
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
    reply.map(3);
    xinfo_pair(reply, "name", consumer.name);
    xinfo_pair(reply, "pending", stream->pending_of(group, consumer.name).size());
    xinfo_pair(reply, "idle", static_cast<uint64_t>(idle_ms(context, consumer.seen_ms)));
  }
}

}  // namespace kvorum::server
