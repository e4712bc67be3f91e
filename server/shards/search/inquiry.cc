#include "server/shards/search/inquiry.h"

#include <algorithm>

namespace kvorum::server {

std::vector<storage::Shard> Inquiry::reachable_shards(
    absl::FunctionRef<bool(const storage::ShardMap&, const storage::Shard&)> takes_part) {
  const storage::ShardMap* const map = parts_.state.map();
  if (map == nullptr) {
    retryable_error_ = "CLUSTERDOWN This cluster is not a shard";
    return {};
  }
  std::vector<storage::Shard> shards;
  for (const storage::Shard& shard : map->shards) {
    if (!takes_part(*map, shard)) continue;
    if (std::string why = calls_.why_unreachable(shard); !why.empty()) {
      retryable_error_ = std::move(why);
      return {};
    }
    shards.push_back(shard);
  }
  std::ranges::sort(shards, {}, &storage::Shard::id);
  return shards;
}

base::Steps Inquiry::await_replies(const std::vector<std::unique_ptr<PartCall>>& calls) {
  for (;; co_await std::suspend_always()) {
    if (const auto lost = std::ranges::find_if(calls, &PartCall::is_lost); lost != calls.end()) {
      retryable_error_ = lost_call_error(**lost);
      co_return;
    }
    if (std::ranges::all_of(calls, &PartCall::has_reply)) co_return;
  }
}

bool Inquiry::may_try_again() {
  const TaskContext& task = parts_.context.task;
  const int64_t now_us = task.clock.patience_us();
  if (!first_error_us_.has_value()) first_error_us_ = now_us;
  return now_us - *first_error_us_ < 1000 * task.options.shard_timeout_ms;
}

base::Steps Inquiry::pause() {
  constexpr int64_t kLongestPauseUs = 50'000;
  const TurnClock& clock = parts_.context.task.clock;
  pause_us_ = std::min(2 * pause_us_, kLongestPauseUs);
  for (const int64_t end_us = clock.monotonic_us() + pause_us_; clock.monotonic_us() < end_us;) {
    calls_.ask_for_tick();
    co_await std::suspend_always();
  }
  retryable_error_.clear();
}

}  // namespace kvorum::server
