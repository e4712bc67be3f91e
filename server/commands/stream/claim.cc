// XCLAIM and XAUTOCLAIM.
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/commands/long_reply.h"
#include "server/commands/stream/access.h"
#include "server/commands/stream/consumers.h"
#include "server/commands/stream/handlers.h"
#include "server/commands/stream/progress.h"
#include "server/engine/dispatch/replayed_command.h"

namespace kvorum::server {

namespace {

struct ClaimOptions {
  int64_t min_idle_ms = 0;
  uint64_t delivered_ms = 0;
  int64_t deliveries = -1;  // negative: one more, unless only IDs are asked for
  bool only_ids = false;
  bool force = false;
  StreamId last_id = {};  // of the group, at least
};

// Pending entries that go to the command's consumer.
class Claims {
 public:
  Claims(CommandContext& context, const Stream& stream, const ClaimOptions& options)
      : context_(context),
        stream_(stream),
        options_(options),
        group_(context.arguments[2]),
        consumer_(context.arguments[3]),
        edit_(context, context.arguments[1], &stream) {}

  // Claims the entry if it has been idle for long enough; one that is no longer in the stream stops
  // being pending. False: the command is refused.
  [[nodiscard]] bool claim(StreamId id) {
    const auto earlier = changed_.find(id);
    const std::optional<StreamPending> old =
        earlier != changed_.end() ? earlier->second : stream_.find_pending(group_, id);
    const std::optional<StreamEntry> entry = stream_.find_entry(id);
    if (!entry) {
      if (!old) return true;
      deleted_.push_back(id);
      edit_.take(storage::stream_name::pending(group_, id));
      return edit_.fits();
    }
    if (old ? !is_idle_for(context_, *old, options_.min_idle_ms) : !options_.force) return true;
    uint64_t deliveries = old ? old->deliveries : 1;
    if (!options_.only_ids) deliveries = one_more_delivery(deliveries);
    if (options_.deliveries >= 0) deliveries = static_cast<uint64_t>(options_.deliveries);
    claimed_.push_back(*entry);
    edit_.put(changed_[id] = {group_, id, consumer_, options_.delivered_ms, deliveries});
    return edit_.fits();
  }
  [[nodiscard]] uint64_t size() const { return claimed_.size() + deleted_.size(); }

  void reply_claimed() {
    context_.reply.array(claimed_.size());
    LongReply reply(context_);
    for (const StreamEntry& entry : claimed_) {
      if (!reply.make_room()) return;
      options_.only_ids ? reply_stream_id(context_.reply, entry.id)
                        : reply_entry(context_.reply, entry);
    }
  }
  void reply_deleted() {
    context_.reply.array(deleted_.size());
    base::LongLoop loop;
    for (const StreamId id : deleted_) {
      reply_stream_id(context_.reply, id);
      loop.step();
    }
  }
  // After the replies, which read the stream.
  void make() {
    StreamGroup group = *stream_.find_group(group_);
    if (group.last_id < options_.last_id) {
      if (is_read_at_source(group)) {
        StreamProgress(stream_).advance_as_redis_7(group, options_.last_id);
      }
      group.last_id = options_.last_id;
      edit_.put(group);
    }
    const ConsumerVisit visit =
        claimed_.empty() ? ConsumerVisit::kFoundNothing : ConsumerVisit::kActive;
    edit_.make(note_consumer(context_, stream_, group_, consumer_, visit, edit_));
  }

 private:
  // Redis 7.0 sends XREADGROUP as one such XCLAIM for each entry, without the group's new count.
  [[nodiscard]] bool is_read_at_source(const StreamGroup& group) const {
    return options_.force && options_.deliveries == 1 && claimed_.size() == 1 &&
           claimed_[0].id == options_.last_id && replays_source_before(context_.node, 70'400) &&
           stream_.entries(next_id(group.last_id), options_.last_id).size() == 1;
  }

  CommandContext& context_;
  const Stream& stream_;
  const ClaimOptions& options_;
  const std::string_view group_;
  const std::string_view consumer_;
  StreamEdit edit_;
  absl::btree_map<StreamId, StreamPending> changed_;  // XCLAIM may name an ID twice
  std::vector<StreamEntry> claimed_;
  std::vector<StreamId> deleted_;
};

bool read_xclaim_options(CommandContext& context, resp::Arguments words, ClaimOptions& options) {
  const uint64_t now_ms = stream_time_ms(context);
  for (size_t at = 0; at < words.size(); ++at) {
    const std::string_view word = words[at];
    const bool has_value = at + 1 < words.size();
    const auto read_number = [&](int64_t& number) {
      return read_integer(
          context, words[++at], number,
          base::concat("ERR Invalid ", base::upper(word), " option argument for XCLAIM"));
    };
    if (is_word(word, "FORCE")) {
      options.force = true;
    } else if (is_word(word, "JUSTID")) {
      options.only_ids = true;
    } else if (has_value && (is_word(word, "IDLE") || is_word(word, "TIME"))) {
      int64_t number = 0;
      if (!read_number(number)) return false;
      const auto ms = static_cast<uint64_t>(number);
      // A time in the future or before 1970 counts as now. A source's clock may be ahead.
      options.delivered_ms = ms > now_ms ? now_ms : is_word(word, "IDLE") ? now_ms - ms : ms;
      if (number > 0 && is_word(word, "TIME") && replays_source(context.node)) {
        options.delivered_ms = ms;
      }
    } else if (has_value && is_word(word, "RETRYCOUNT")) {
      if (!read_number(options.deliveries)) return false;
    } else if (has_value && is_word(word, "LASTID")) {
      if (!read_stream_id(context, words[++at], options.last_id)) return false;
    } else {
      return fail_with(context, base::concat("ERR Unrecognized XCLAIM option ", quoted_name(word)));
    }
  }
  return true;
}

bool read_xautoclaim_options(CommandContext& context, ClaimOptions& options, int64_t& count) {
  const resp::Arguments arguments = context.arguments;
  for (size_t at = 6; at < arguments.size(); ++at) {
    if (is_word(arguments[at], "JUSTID")) {
      options.only_ids = true;
    } else if (at + 1 == arguments.size() || !is_word(arguments[at], "COUNT")) {
      return fail_with(context, kSyntaxError);
    } else if (!read_integer_between(context, arguments[++at], 1, INT64_MAX / 16, count,
                                     "ERR COUNT must be > 0")) {
      return false;
    }
  }
  return true;
}

}  // namespace

// XCLAIM key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-ms] [RETRYCOUNT count]
//        [FORCE] [JUSTID] [LASTID id]
void xclaim_command(CommandContext& context) {
  const Stream* stream = find_stream_with_group(context);
  if (stream == nullptr) return;
  ClaimOptions options{.delivered_ms = stream_time_ms(context)};
  if (!read_integer(context, context.arguments[4], options.min_idle_ms,
                    "ERR Invalid min-idle-time argument for XCLAIM")) {
    return;
  }
  const resp::Arguments words = context.arguments.subspan(5);
  std::vector<StreamId> ids;
  base::LongLoop loop;
  for (; ids.size() < words.size(); loop.step()) {
    const std::optional<StreamId> id = parse_stream_id(words[ids.size()]);
    if (!id) break;
    ids.push_back(*id);
  }
  if (!read_xclaim_options(context, words.subspan(ids.size()), options)) return;
  Claims claims(context, *stream, options);
  for (const StreamId id : ids) {
    if (!claims.claim(id)) return;
    loop.step();
  }
  claims.reply_claimed();
  claims.make();
  if (options.delivered_ms < stream_time_ms(context)) wake_claimers(context);
}

// XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]
void xautoclaim_command(CommandContext& context) {
  ClaimOptions options{.delivered_ms = stream_time_ms(context)};
  StreamId first;
  int64_t count = 100;
  if (!read_integer(context, context.arguments[4], options.min_idle_ms,
                    "ERR Invalid min-idle-time argument for XAUTOCLAIM") ||
      !read_first_id(context, context.arguments[5], first) ||
      !read_xautoclaim_options(context, options, count)) {
    return;
  }
  const Stream* stream = find_stream_with_group(context);
  if (stream == nullptr) return;
  Claims claims(context, *stream, options);
  StreamId cursor;
  int64_t looks_left = 10 * count;
  for (const StreamPending& pending : stream->pending(context.arguments[2], first)) {
    if (looks_left-- == 0 || claims.size() == static_cast<uint64_t>(count)) {
      cursor = pending.id;
      break;
    }
    if (!claims.claim(pending.id)) return;
  }
  context.reply.array(3);
  reply_stream_id(context.reply, cursor);
  claims.reply_claimed();
  claims.reply_deleted();
  claims.make();
}

}  // namespace kvorum::server
