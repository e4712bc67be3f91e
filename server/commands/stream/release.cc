// XNACK.
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/text.h"
#include "server/commands/stream/access.h"
#include "server/commands/stream/handlers.h"

namespace kvorum::server {

namespace {

struct XnackOptions {
  enum class Mode : uint8_t { kSilent, kFail, kFatal };
  Mode mode = Mode::kFail;
  int64_t deliveries = -1;  // -1: the mode decides
  bool force = false;
  resp::Arguments ids;
};

bool read_xnack_mode(CommandContext& context, XnackOptions& options) {
  const std::string_view word = context.arguments[3];
  if (is_word(word, "SILENT")) {
    options.mode = XnackOptions::Mode::kSilent;
  } else if (is_word(word, "FATAL")) {
    options.mode = XnackOptions::Mode::kFatal;
  } else if (!is_word(word, "FAIL")) {
    return fail_with(context, "ERR mode must be SILENT, FAIL, or FATAL");
  }
  return true;
}

bool read_xnack_options(CommandContext& context, XnackOptions& options) {
  const resp::Arguments arguments = context.arguments;
  for (size_t at = 4; at < arguments.size(); ++at) {
    const std::string_view word = arguments[at];
    const bool has_value = at + 1 < arguments.size();
    if (is_word(word, "FORCE")) {
      options.force = true;
    } else if (has_value && is_word(word, "RETRYCOUNT")) {
      if (!read_integer(context, arguments[++at], options.deliveries)) return false;
      if (options.deliveries < 0) {
        return fail_with(context, "ERR Invalid RETRYCOUNT value, must be >= 0");
      }
    } else if (has_value && is_word(word, "IDS")) {
      int64_t count = 0;
      if (!read_integer_between(context, arguments[++at], 1, INT32_MAX, count,
                                "ERR numids must be a positive integer")) {
        return false;
      }
      if (static_cast<size_t>(count) >= arguments.size() - at) {
        return fail_with(context, "ERR number of IDs doesn't match numids");
      }
      options.ids = arguments.subspan(at + 1, static_cast<size_t>(count));
      at += options.ids.size();
    } else {
      return fail_with(context, base::concat("ERR Unrecognized XNACK option ", quoted_name(word)));
    }
  }
  return !options.ids.empty() || fail_with(context, "ERR syntax error, expected IDS keyword");
}

uint64_t deliveries_after_release(const XnackOptions& options, uint64_t before) {
  if (options.deliveries >= 0) return static_cast<uint64_t>(options.deliveries);
  if (options.mode == XnackOptions::Mode::kFatal) return INT64_MAX;
  return options.mode == XnackOptions::Mode::kSilent && before > 0 ? before - 1 : before;
}

}  // namespace

// XNACK key group SILENT|FAIL|FATAL IDS count id [id ...] [RETRYCOUNT count] [FORCE]
void xnack_command(CommandContext& context) {
  const Stream* stream = find_stream_with_group(context, Lookup::kWrite);
  XnackOptions options;
  std::vector<StreamId> ids;
  if (stream == nullptr || !read_xnack_mode(context, options) ||
      !read_xnack_options(context, options) ||
      !read_stream_ids_in_order(context, options.ids, ids)) {
    return;
  }
  const std::string_view group = context.arguments[2];
  const auto queue = stream->released(group);
  uint64_t place = queue.empty() ? 0 : queue.back().released;
  StreamEdit edit(context, context.arguments[1], stream);
  absl::btree_map<StreamId, StreamPending> changed;  // an ID may be named twice
  int64_t released = 0;
  base::LongLoop loop;
  for (const StreamId id : ids) {
    loop.step();
    const auto earlier = changed.find(id);
    const std::optional<StreamPending> old =
        earlier != changed.end() ? earlier->second : stream->find_pending(group, id);
    const bool in_stream = stream->find_entry(id).has_value();
    if (!old && !(options.force && in_stream)) continue;
    // This changes nothing, but tells readers of the log that XCLAIM cannot pass the release on.
    if (!in_stream) edit.take(storage::stream_name::entry(id));
    const uint64_t deliveries = deliveries_after_release(options, old ? old->deliveries : 0);
    edit.put(
        changed[id] = {.group = group, .id = id, .deliveries = deliveries, .released = ++place});
    if (!edit.fits()) return;
    ++released;
  }
  edit.make(storage::CollectionEvent::kNone);
  context.reply.integer(released);
  if (released > 0) wake_claimers(context);
}

}  // namespace kvorum::server
