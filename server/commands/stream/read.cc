// XREAD and XREADGROUP.
#include <algorithm>
#include <vector>

#include "server/commands/long_reply.h"
#include "server/commands/stream/consumers.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/progress.h"
#include "server/commands/stream/read_request.h"

namespace kvorum::server {

namespace {

// The reply: for each stream that has something, its key and its entries.
class ReplyByStream {
 public:
  ReplyByStream(resp::ReplyWriter& reply, const StreamReadRequest& request)
      : reply_(reply),
        as_map_(reply.protocol() == resp::Protocol::kResp3),
        single_(request.keys.size() == 1),
        each_(request.count),
        left_(request.max_count) {}

  [[nodiscard]] bool empty() const { return streams_ == 0; }
  // How many entries the next stream may give.
  [[nodiscard]] uint64_t room() const { return std::min(each_, left_); }
  // The entries follow.
  void add(std::string_view key, uint64_t entries) {
    left_ -= entries;
    if (single_) {
      as_map_ ? reply_.map(1) : reply_.array(1);
    } else if (streams_ == 0) {
      mark_ = as_map_ ? reply_.begin_map() : reply_.begin_array();
    }
    ++streams_;
    if (!as_map_) reply_.array(2);
    reply_.bulk(key);
  }
  // REQUIRES: !empty().
  void end() {
    if (!single_) as_map_ ? reply_.end_map(mark_, streams_) : reply_.end_array(mark_, streams_);
  }

 private:
  resp::ReplyWriter& reply_;
  const bool as_map_;
  const bool single_;
  const uint64_t each_;
  uint64_t left_;
  size_t mark_ = 0;
  size_t streams_ = 0;
};

const Stream* stream_to_read(CommandContext& context, const StreamReadRequest& request, size_t i) {
  return stream_of(
      context.keys.lookup(request.keys[i], request.woken ? Lookup::kWrite : Lookup::kRead));
}

// The first check spares an idle reader the search.
storage::StreamRange<StreamEntry> entries_after(const Stream& stream, StreamId id) {
  return id >= stream.head().last_id ? storage::StreamRange<StreamEntry>()
                                     : stream.entries(next_id(id));
}

struct ClaimableEntry {
  StreamPending pending;
  StreamEntry entry;
};

// Pending entries that have left the stream are passed over, and stay pending.
std::vector<ClaimableEntry> find_claimable(const CommandContext& context,
                                           const StreamReadRequest& request, const Stream& stream,
                                           uint64_t most) {
  std::vector<ClaimableEntry> found;
  if (!request.claim_idle_ms.has_value()) return found;
  // Mostly nothing is due, and this tells without passing over all that were trimmed away.
  const uint64_t now_ms = stream_time_ms(context);
  if (stream.next_claim(request.group, *request.claim_idle_ms, now_ms).due_ms > now_ms)
    return found;
  for (const StreamPending& pending : stream.pending_by_age(request.group)) {
    const auto idle = static_cast<uint64_t>(idle_ms(context, pending.delivered_ms));
    if (found.size() == most || idle < *request.claim_idle_ms) break;
    const auto entry = stream.find_entry(pending.id);
    if (entry && !context.keys.append(found, ClaimableEntry{pending, *entry})) return {};
  }
  return found;
}

// With CLAIM, each entry says how long it was idle, and how often it had been delivered.
void reply_claimed_entry(resp::ReplyWriter& reply, const StreamEntry& entry, int64_t idle,
                         uint64_t deliveries) {
  reply_entry(reply, entry, 2);
  reply.integer(idle);
  reply.integer(static_cast<int64_t>(deliveries));
}

void deliver_claimed(CommandContext& context, const StreamReadRequest& request,
                     const std::vector<ClaimableEntry>& claimed, StreamEdit& edit) {
  base::LongLoop loop;
  for (const auto& [pending, entry] : claimed) {
    reply_claimed_entry(context.reply, entry, idle_ms(context, pending.delivered_ms),
                        pending.deliveries);
    edit.put(StreamPending{request.group, entry.id, request.consumer, stream_time_ms(context),
                           one_more_delivery(pending.deliveries)});
    if (!edit.fits()) return;
    loop.step();
  }
}

void deliver_new(CommandContext& context, const StreamReadRequest& request, const Stream& stream,
                 const storage::StreamRange<StreamEntry>& entries, StreamEdit& edit) {
  StreamGroup group = *stream.find_group(request.group);
  const StreamProgress progress(stream);
  for (const StreamEntry& entry : entries) {
    request.claim_idle_ms ? reply_claimed_entry(context.reply, entry, 0, 0)
                          : reply_entry(context.reply, entry);
    progress.advance(group, entry.id);
    if (!request.acknowledges) continue;
    edit.put(StreamPending{request.group, entry.id, request.consumer, stream_time_ms(context), 1});
    if (!edit.fits()) return;
  }
  edit.put(group);
}

void deliver_again(CommandContext& context, const Stream& stream,
                   const storage::StreamRange<StreamPending>& history, StreamEdit& edit) {
  context.reply.array(history.size());
  for (StreamPending pending : history) {
    if (const auto entry = stream.find_entry(pending.id)) {
      reply_entry(context.reply, *entry);
      pending.delivered_ms = stream_time_ms(context);
      pending.deliveries = one_more_delivery(pending.deliveries);
      edit.put(pending);
      if (!edit.fits()) return;
    } else {
      context.reply.array(2);
      reply_stream_id(context.reply, pending.id);
      context.reply.null_array();
    }
  }
}

ConsumerVisit serve_newest(CommandContext& context, const StreamReadRequest& request, size_t i,
                           const Stream& stream, ReplyByStream& streams, StreamEdit& edit) {
  const std::vector<ClaimableEntry> claimed =
      find_claimable(context, request, stream, streams.room());
  const auto entries = entries_after(stream, stream.find_group(request.group)->last_id)
                           .first(streams.room() - claimed.size());
  if (claimed.empty() && entries.empty()) return ConsumerVisit::kFoundNothing;
  streams.add(request.keys[i], claimed.size() + entries.size());
  context.reply.array(claimed.size() + entries.size());
  deliver_claimed(context, request, claimed, edit);
  if (!entries.empty()) deliver_new(context, request, stream, entries, edit);
  return request.acknowledges || !claimed.empty() ? ConsumerVisit::kActive : ConsumerVisit::kSeen;
}

ConsumerVisit serve_history(CommandContext& context, const StreamReadRequest& request, size_t i,
                            const Stream& stream, ReplyByStream& streams, StreamEdit& edit) {
  const auto history = stream.pending_of(request.group, request.consumer, next_id(request.after[i]))
                           .first(streams.room());
  streams.add(request.keys[i], history.size());
  deliver_again(context, stream, history, edit);
  return edit.empty() ? ConsumerVisit::kFoundNothing : ConsumerVisit::kSeen;
}

void deliver_from_stream(CommandContext& context, const StreamReadRequest& request, size_t i,
                         ReplyByStream& streams) {
  const Stream& stream = *stream_to_read(context, request, i);
  StreamEdit edit(context, request.keys[i], &stream);
  const auto serve = request.after[i] == storage::kMaxStreamId ? serve_newest : serve_history;
  const ConsumerVisit visit = serve(context, request, i, stream, streams, edit);
  // A wait that ends without anything must not write: it also ends while writes are refused.
  if (request.woken && visit == ConsumerVisit::kFoundNothing) return;
  edit.make(note_consumer(context, stream, request.group, request.consumer, visit, edit));
}

}  // namespace

// XREAD [COUNT count] [MAXCOUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]
void xread_command(CommandContext& context) {
  StreamReadRequest request;
  if (!read_stream_request(context, /*grouped=*/false, request)) return;
  ReplyByStream streams(context.reply, request);
  base::LongLoop loop;
  LongReply reply(context);
  for (size_t i = 0; i < request.keys.size(); ++i) {
    if (!reply.make_room()) return;
    const Stream* stream = stream_to_read(context, request, i);
    if (stream == nullptr) continue;
    const auto entries = entries_after(*stream, request.after[i]).first(streams.room());
    if (entries.empty()) continue;
    streams.add(request.keys[i], entries.size());
    reply_entries(context.reply, entries);
    loop.step(entries.size());
  }
  if (streams.empty()) return wait_for_entries(context, request);
  streams.end();
}

// XREADGROUP GROUP group consumer [COUNT count] [MAXCOUNT count] [BLOCK milliseconds]
//            [CLAIM min-idle-time] [NOACK] STREAMS key [key ...] id [id ...]
void xreadgroup_command(CommandContext& context) {
  StreamReadRequest request;
  if (!read_stream_request(context, /*grouped=*/true, request)) return;
  ReplyByStream streams(context.reply, request);
  LongReply reply(context);
  for (size_t i = 0; i < request.keys.size(); ++i) {
    if (!reply.make_room() || context.keys.refused()) return;
    if (i > 0) base::keep_alive();
    deliver_from_stream(context, request, i, streams);
  }
  if (streams.empty()) return wait_for_entries(context, request);
  streams.end();
}

}  // namespace kvorum::server
