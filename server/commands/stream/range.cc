// XLEN, XRANGE and XREVRANGE.
#include <algorithm>

#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"

namespace kvorum::server {

namespace {

void reply_stream_range(CommandContext& context, bool reversed) {
  const resp::Arguments arguments = context.arguments;
  StreamId first;
  StreamId last;
  if (!read_first_id(context, arguments[reversed ? 3 : 2], first)) return;
  if (!read_last_id(context, arguments[reversed ? 2 : 3], last)) return;
  int64_t count = INT64_MAX;
  for (size_t at = 4; at < arguments.size(); at += 2) {
    if (at + 1 == arguments.size() || !is_word(arguments[at], "COUNT")) {
      return context.reply.error(kSyntaxError);
    }
    if (!read_integer(context, arguments[at + 1], count)) return;
  }
  const Stream* stream = nullptr;
  if (!find_stream(context, arguments[1], Lookup::kRead, stream)) return;
  if (stream == nullptr) return context.reply.array(0);
  if (count <= 0) return context.reply.null_array();
  const auto entries = stream->entries(first, last);
  const uint64_t shown = std::min(entries.size(), static_cast<uint64_t>(count));
  if (!reversed) return reply_entries(context.reply, entries.first(shown));
  context.reply.array(shown);
  entries.visit_backwards(shown,
                          [&](const StreamEntry& entry) { reply_entry(context.reply, entry); });
}

}  // namespace

// XLEN key
void xlen_command(CommandContext& context) {
  const Stream* stream = nullptr;
  if (!find_stream(context, context.arguments[1], Lookup::kRead, stream)) return;
  context.reply.integer(stream == nullptr ? 0 : static_cast<int64_t>(stream->length()));
}

// XRANGE key start end [COUNT count]
void xrange_command(CommandContext& context) { reply_stream_range(context, false); }

// XREVRANGE key end start [COUNT count]
void xrevrange_command(CommandContext& context) { reply_stream_range(context, true); }

}  // namespace kvorum::server
