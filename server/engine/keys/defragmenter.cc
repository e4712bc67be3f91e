#include "server/engine/keys/defragmenter.h"

#include <algorithm>

#include "base/check.h"
#include "base/long_work.h"
#include "server/engine/options/memory_limit.h"
#include "storage/search/indexes.h"

namespace kvorum::server {

// Runs while the node loads, too: replaying the log wastes memory just as the writes did.
bool Defragmenter::tick() {
  constexpr int64_t kLookIntervalUs = 100'000;
  Allocator* allocator = task_.host.allocator();
  if (allocator == nullptr || !task_.options.active_defrag) {
    if (pass_) end_pass();
    return false;
  }
  const int64_t now_us = task_.clock.monotonic_us();
  if (now_us >= next_look_us_) {
    next_look_us_ = now_us + kLookIntervalUs;
    start_or_adjust_pass(allocator->use());
  }
  if (!pass_) return false;
  const int64_t catch_up_us = pass_->budget.catch_up_us(
      static_cast<double>(pass_->seen_bytes) / static_cast<double>(task_.keyspace().kept_bytes()));
  if (catch_up_us == 0 && now_us < next_slice_us_) return false;
  const int64_t slice_us = std::max<int64_t>(task_.options.active_defrag_cycle_us, 1);
  // After a late tick the next slice comes sooner, by at most half an interval.
  const int64_t interval_us = slice_us * 100 / pass_->effort_percent;
  next_slice_us_ = std::clamp(next_slice_us_, now_us - interval_us / 2, now_us) + interval_us;
  run_slice(*allocator, std::max(slice_us, catch_up_us));
  return catch_up_us != 0;
}

bool Defragmenter::tick_wanted() const {
  constexpr int64_t kUsualTickUs = 10'000;
  return pass_ && task_.options.active_defrag_cycle_us * 100 < kUsualTickUs * pass_->effort_percent;
}

void Defragmenter::start_or_adjust_pass(const HeapUse& use) {
  const int64_t now_us = task_.clock.monotonic_us();
  immovable_bytes_ = now_us >= retry_at_us_ ? 0 : std::min(immovable_bytes_, use.wasted_bytes());
  const int64_t effort = effort_for(use);
  if (!pass_ && effort != 0)
    pass_ = Pass{MemoryBudget(task_.host, task_.options), now_us, use.wasted_bytes()};
  if (!pass_) return;
  pass_->effort_percent =
      std::min(std::max(pass_->effort_percent, effort), task_.options.active_defrag_cycle_max);
}

int64_t Defragmenter::effort_for(const HeapUse& use) const {
  constexpr int64_t kThresholdNearLimit = 5;
  const Options& options = task_.options;
  const uint64_t wasted = use.wasted_bytes() - immovable_bytes_;
  if (wasted == 0 || wasted < options.active_defrag_ignore_bytes) return 0;
  const auto percent = static_cast<int64_t>(100 * wasted / (use.allocated_bytes + 1));
  const int64_t least = options.active_defrag_cycle_min, most = options.active_defrag_cycle_max;
  if (options.memory_limit != 0 && percent >= kThresholdNearLimit &&
      use.active_bytes > heap_marks(options).tight_bytes) {
    return most;
  }
  const int64_t lower = options.active_defrag_threshold_lower;
  const int64_t upper = options.active_defrag_threshold_upper;
  if (percent < lower) return 0;
  return percent >= upper ? most : least + (most - least) * (percent - lower) / (upper - lower);
}

void Defragmenter::run_slice(Allocator& allocator, int64_t length_us) {
  CHECK(!task_.log.record_open()) << "a command may hold entries";
  const storage::Hlc committed =
      task_.log.leading() ? task_.log.commit_hlc() : storage::Hlc{UINT64_MAX};
  storage::Relocation relocation{[&](const void* block) { return allocator.worth_moving(block); }};
  const int64_t begin_us = task_.host.stopwatch_us();
  int64_t spent_us = 0;
  bool more = true;
  allocator.bypass_cache(true);
  for (base::LongLoop loop; more && spent_us < length_us; loop.step(32)) {
    more = pass_->walk.step(task_.keyspace(), committed, relocation) ||
           indexes_.relocate_some(relocation);
    spent_us = task_.host.stopwatch_us() - begin_us;
  }
  allocator.bypass_cache(false);
  latency_.sample("active-defrag-cycle", spent_us / 1000, task_.clock.now_us() / 1'000'000);

  Statistics& statistics = task_.statistics;
  statistics.defrag_hits += relocation.moved_blocks;
  statistics.defrag_misses += relocation.kept_blocks;
  statistics.defrag_key_hits += relocation.moved_keys;
  statistics.defrag_key_misses += relocation.kept_keys;
  pass_->seen_bytes += relocation.seen_bytes;
  pass_->moved_blocks += relocation.moved_blocks;
  pass_->kept_blocks += relocation.kept_blocks;
  if (!more) finish_pass();
}

void Defragmenter::finish_pass() {
  constexpr int64_t kFirstRetryUs = 1'000'000, kLastRetryUs = 600'000'000;
  const bool futile = pass_->moved_blocks <= pass_->kept_blocks / 100;
  retry_pause_us_ = futile ? std::clamp(2 * retry_pause_us_, kFirstRetryUs, kLastRetryUs) : 0;
  retry_at_us_ = task_.clock.monotonic_us() + retry_pause_us_;
  immovable_bytes_ = pass_->wasted_bytes;
  end_pass();
}

void Defragmenter::end_pass() {
  task_.statistics.defrag_us += running_us();
  pass_.reset();
}

}  // namespace kvorum::server
