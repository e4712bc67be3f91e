// HOTKEYS.
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/commands/server/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/stats/hot_keys.h"

namespace kvorum::server {
namespace {

HotKeys::Clocks hot_key_clocks(Node& node) {
  const ProcessFigures process = node.host().process_figures();
  return {node.clock().monotonic_us(), process.cpu_user_seconds, process.cpu_system_seconds};
}

// Up to date; null if there is none.
HotKeys* current_hot_keys(Node& node) {
  auto& hot_keys = node.statistics().hot_keys;
  if (hot_keys == nullptr) return nullptr;
  hot_keys->look_at(hot_key_clocks(node));
  return &*hot_keys;
}

// These two return false if they have replied with an error. This one moves `rest` on.
bool read_hot_key_metrics(CommandContext& context, resp::Arguments& rest, HotKeys& wanted) {
  if (rest.size() < 2 || !is_word(rest[0], "metrics")) {
    return fail_with(context, "ERR METRICS parameter is required");
  }
  int64_t count = 0;
  if (!read_integer_between(context, rest[1], 1, 2, count,
                            "ERR METRICS count must be > 0 and <= 2")) {
    return false;
  }
  const auto metrics = static_cast<size_t>(count);
  if (rest.size() - 2 < metrics) {
    return fail_with(context, "ERR METRICS count does not match number of metric types provided");
  }
  for (const std::string_view metric : rest.subspan(2, metrics)) {
    const bool cpu = is_word(metric, "cpu");
    if (!cpu && !is_word(metric, "net")) continue;
    if (std::exchange(cpu ? wanted.by_time : wanted.by_bytes, true)) {
      return fail_with(
          context, base::concat("ERR METRICS ", base::upper(metric), " defined more than once!"));
    }
  }
  rest = rest.subspan(2 + metrics);
  return wanted.by_time || wanted.by_bytes ||
         fail_with(context, "ERR METRICS no valid metrics passed. Supported: CPU|NET");
}

bool read_hot_key_options(CommandContext& context, resp::Arguments rest, HotKeys& wanted) {
  for (; rest.size() >= 2; rest = rest.subspan(2)) {
    int64_t value = 0;
    const auto read = [&](int64_t most, std::string_view error) {
      return read_integer_between(context, rest[1], 1, most, value, error);
    };
    if (is_word(rest[0], "count")) {
      if (!read(64, "ERR COUNT must be between 1 and 64")) return false;
      wanted.shown_keys = static_cast<size_t>(value);
    } else if (is_word(rest[0], "duration")) {
      if (!read(1'000'000, "ERR DURATION must be between 1 and 1000000")) return false;
      wanted.duration_s = value;
    } else if (is_word(rest[0], "sample")) {
      if (!read(INT32_MAX, "ERR SAMPLE ratio must be positive")) return false;
      wanted.sample_ratio = static_cast<uint64_t>(value);
    } else if (is_word(rest[0], "slots")) {
      return fail_with(context, "ERR SLOTS parameter cannot be used in non-cluster mode");
    } else {
      break;
    }
  }
  return rest.empty() || fail_with(context, kSyntaxError);
}

void write_heaviest_keys(resp::ReplyWriter& reply, std::string_view name, const HeavyKeys& keys,
                         size_t count) {
  const auto heaviest = keys.heaviest(count);
  reply.bulk(name);
  reply.array(2 * heaviest.size());
  for (const auto& [key, sum] : heaviest) {
    reply.bulk(key);
    reply.integer(static_cast<int64_t>(sum));
  }
}

void write_hot_keys(resp::ReplyWriter& reply, const HotKeys& hot) {
  const auto number = [&](std::string_view name, auto value) {
    reply.bulk(name);
    reply.integer(static_cast<int64_t>(value));
  };
  reply.map(7 + (hot.by_time ? 3 : 0) + (hot.by_bytes ? 2 : 0));
  number("tracking-active", hot.active);
  number("sample-ratio", hot.sample_ratio);
  reply.bulk("selected-slots");
  reply.array(1);
  reply.array(2);
  reply.integer(0);
  reply.integer(16383);
  number("all-commands-all-slots-us", hot.all_us);
  number("net-bytes-all-commands-all-slots", hot.all_bytes);
  number("collection-start-time-unix-ms", hot.begin_unix_ms);
  number("collection-duration-ms", (hot.end.elapsed_us - hot.begin.elapsed_us) / 1000);
  if (hot.by_time) {
    number("total-cpu-time-user-ms", 1000 * (hot.end.user_seconds - hot.begin.user_seconds));
    number("total-cpu-time-sys-ms", 1000 * (hot.end.system_seconds - hot.begin.system_seconds));
  }
  if (hot.by_bytes) number("total-net-bytes", hot.sampled_bytes);
  if (hot.by_time) write_heaviest_keys(reply, "by-cpu-time-us", hot.times, hot.shown_keys);
  if (hot.by_bytes) write_heaviest_keys(reply, "by-net-bytes", hot.bytes, hot.shown_keys);
}

}  // namespace

// HOTKEYS GET
void hotkeys_get_command(CommandContext& context) {
  const HotKeys* hot = current_hot_keys(context.node);
  if (hot == nullptr) return context.reply.null();
  context.reply.array(1);
  write_hot_keys(context.reply, *hot);
}

// HOTKEYS RESET
void hotkeys_reset_command(CommandContext& context) {
  if (const HotKeys* hot = current_hot_keys(context.node); hot != nullptr && hot->active) {
    return context.reply.error("ERR hotkey tracking session in progress, stop tracking first");
  }
  context.node.statistics().hot_keys.reset();
  context.reply.ok();
}

// HOTKEYS START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio]
void hotkeys_start_command(CommandContext& context) {
  Node& node = context.node;
  if (const HotKeys* hot = current_hot_keys(node); hot != nullptr && hot->active) {
    return context.reply.error("ERR hotkey tracking session already in progress");
  }
  HotKeys wanted;
  resp::Arguments rest = context.arguments.subspan(2);
  if (!read_hot_key_metrics(context, rest, wanted)) return;
  if (!read_hot_key_options(context, rest, wanted)) return;
  wanted.begin_unix_ms = node.clock().now_ms();
  wanted.begin = wanted.end = hot_key_clocks(node);
  node.statistics().hot_keys = std::make_shared<HotKeys>(std::move(wanted));
  context.reply.ok();
}

// HOTKEYS STOP
void hotkeys_stop_command(CommandContext& context) {
  HotKeys* hot = current_hot_keys(context.node);
  if (hot == nullptr || !hot->active) return context.reply.null();
  hot->active = false;
  context.reply.ok();
}

}  // namespace kvorum::server
