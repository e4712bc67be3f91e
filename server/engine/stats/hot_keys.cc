#include "server/engine/stats/hot_keys.h"

#include <string_view>

#include "server/engine/command/named_keys.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_kind.h"
#include "server/engine/stats/command_measures.h"

namespace kvorum::server {

void HotKeys::add(const CommandContext& context, uint64_t duration_us, uint64_t reply_bytes) {
  if (!active || context.session.inside.script || !is_client(context.session) ||
      (context.command.flags & command_flag::kExec)) {
    return;
  }
  const uint64_t both_ways = request_bytes(context.arguments) + reply_bytes;
  all_us += duration_us;
  all_bytes += both_ways;
  // At random: every n-th command could always be the same one of a client's loop.
  random_state = random_state * 6364136223846793005U + 1442695040888963407U;
  if ((random_state >> 32) % sample_ratio != 0) return;
  uint64_t keys = 0;
  for_each_key(context.command, context.arguments, [&](std::string_view) { ++keys; });
  if (keys == 0) return;
  sampled_bytes += both_ways;
  for_each_key(context.command, context.arguments, [&](std::string_view key) {
    if (by_time) times.add(key, duration_us / keys);
    if (by_bytes) bytes.add(key, both_ways / keys);
  });
}

void HotKeys::look_at(const Clocks& now) {
  if (!active) return;
  end = now;
  active = duration_s == 0 || end.elapsed_us - begin.elapsed_us < duration_s * 1'000'000;
}

}  // namespace kvorum::server
