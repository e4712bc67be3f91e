// XACK and XPENDING.
#include <optional>
#include <vector>

#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"

namespace kvorum::server {

namespace {

struct PendingFilter {
  int64_t min_idle_ms = 0;
  StreamId first;
  StreamId last;
  int64_t count = 0;
  std::optional<std::string_view> consumer;
};

// [IDLE milliseconds] start end count [consumer]
bool read_pending_filter(CommandContext& context, PendingFilter& filter) {
  resp::Arguments rest = context.arguments.subspan(3);
  const bool too_long = rest.size() > 6;
  if (!too_long && rest.size() >= 3 && is_word(rest[0], "IDLE")) {
    if (!read_integer(context, rest[1], filter.min_idle_ms)) return false;
    rest = rest.subspan(2);
  }
  if (too_long || rest.size() < 3) return fail_with(context, kSyntaxError);
  if (rest.size() > 3) filter.consumer = rest[3];
  return read_integer(context, rest[2], filter.count) &&
         read_first_id(context, rest[0], filter.first) &&
         read_last_id(context, rest[1], filter.last);
}

void reply_pending_summary(resp::ReplyWriter& reply, const Stream& stream, std::string_view group) {
  const auto pending = stream.pending(group);
  reply.array(4);
  reply.integer(static_cast<int64_t>(pending.size()));
  if (pending.empty()) {
    reply.null();
    reply.null();
    return reply.null_array();
  }
  reply_stream_id(reply, pending.front().id);
  reply_stream_id(reply, pending.back().id);
  const size_t mark = reply.begin_array();
  size_t owners = 0;
  for (const storage::StreamConsumer& consumer : stream.consumers(group)) {
    const uint64_t owned = stream.pending_of(group, consumer.name).size();
    if (owned == 0) continue;
    ++owners;
    reply.array(2);
    reply.bulk(consumer.name);
    reply.bulk_integer(static_cast<int64_t>(owned));
  }
  reply.end_array(mark, owners);
}

}  // namespace

// XACK key group id [id ...]
void xack_command(CommandContext& context) {
  const std::string_view group = context.arguments[2];
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kRead, stream)) return;
  if (stream == nullptr || !stream->find_group(group)) return context.reply.integer(0);
  std::vector<StreamId> ids;
  if (!read_stream_ids(context, context.arguments.subspan(3), ids)) return;
  StreamEdit edit(context, context.arguments[1], stream);
  int64_t acknowledged = 0;
  base::LongLoop loop;
  for (const StreamId id : ids) {
    loop.step();
    if (!stream->find_pending(group, id)) continue;
    edit.take(storage::stream_name::pending(group, id));
    ++acknowledged;
  }
  edit.make(storage::CollectionEvent::kNone);
  context.reply.integer(acknowledged);
}

// XPENDING key group [[IDLE milliseconds] start end count [consumer]]
void xpending_command(CommandContext& context) {
  const bool summary = context.arguments.size() == 3;
  PendingFilter filter;
  if (!summary && !read_pending_filter(context, filter)) return;
  const Stream* stream = find_stream_with_group(context);
  if (stream == nullptr) return;
  const std::string_view group = context.arguments[2];
  resp::ReplyWriter& reply = context.reply;
  if (summary) return reply_pending_summary(reply, *stream, group);
  const auto range = filter.consumer
                         ? stream->pending_of(group, *filter.consumer, filter.first, filter.last)
                         : stream->pending(group, filter.first, filter.last);
  const size_t mark = reply.begin_array();
  int64_t shown = 0;
  for (const StreamPending& pending : range) {
    if (shown >= filter.count) break;
    if (!is_idle_for(context, pending, filter.min_idle_ms)) continue;
    ++shown;
    reply.array(4);
    reply_stream_id(reply, pending.id);
    reply.bulk(pending.consumer);
    reply.integer(pending.released != 0 ? -1 : idle_ms(context, pending.delivered_ms));
    reply.integer(static_cast<int64_t>(pending.deliveries));
  }
  reply.end_array(mark, static_cast<size_t>(shown));
}

}  // namespace kvorum::server
