#include "server/engine/search/long_searches.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "server/engine/search/shard_parts.h"

namespace kvorum::server {
namespace {

constexpr int64_t kSearchSliceUs = 1000;

bool needs_slice(const SlicedQuery& job) { return !job.is_done() && !job.awaits_shard(); }

}  // namespace

void LongSearches::Discard::operator()(SlicedQuery* job) const {
  std::unique_ptr<SlicedQuery> owned(job);
  const std::shared_ptr<Ledger> jobs = ledger.lock();
  if (jobs == nullptr) return;
  --jobs->owned;
  if (owned->release()) jobs->discarded.push_back(std::move(owned));
}

// Many clients may begin a long search in one turn, so only the first of them gets a whole slice.
void LongSearches::begin(const std::shared_ptr<SlicedQuery>& job) {
  TimeSlice slice(task_.budget, running_.empty() ? kSearchSliceUs : kSearchSliceUs / 20);
  job->work(&slice);
  if (needs_slice(*job)) running_.push_front(job);  // it may be nearly done
}

void LongSearches::tick() {
  if (const int64_t now_us = task_.clock.monotonic_us(); now_us - swept_us_ >= 100'000) {
    swept_us_ = now_us;
    std::erase_if(cursors_, [&](const auto& each) {
      const Cursor& cursor = each.second;
      return cursor.has_failed() || (cursor.job != nullptr && cursor.idle_until_us <= now_us);
    });
  }
  if (!tick_wanted()) return;
  for (TimeSlice slice(task_.budget, kSearchSliceUs); !running_.empty();) {
    const std::shared_ptr<SlicedQuery> job = running_.front().lock();
    running_.pop_front();
    if (job != nullptr) job->work(&slice);
    if (job != nullptr && needs_slice(*job)) running_.push_back(job);
    if (slice.over_now()) break;
  }
  for (TimeSlice slice(task_.budget, kSearchSliceUs); !ledger_->discarded.empty();) {
    if (!ledger_->discarded.back()->release()) ledger_->discarded.pop_back();
    if (slice.over_now()) break;
  }
}

bool LongSearches::drop_longest_idle(int64_t idle_before_us) {
  const auto of_cursor = [](const auto& each) {
    return each.second.job == nullptr ? INT64_MAX : each.second.idle_since_us;
  };
  const auto of_part = [](const ShardPart* each) {
    return each->job == nullptr ? INT64_MAX : each->idle_since_us.value_or(INT64_MAX);
  };
  const auto cursor = std::ranges::min_element(cursors_, {}, of_cursor);
  // Parts come last, as one waits between its pages even while its cursor is being read.
  const auto part = std::ranges::min_element(parts_, {}, of_part);
  if (cursor != cursors_.end() && of_cursor(*cursor) <= idle_before_us) {
    cursors_.erase(cursor);
  } else if (part != parts_.end() && of_part(*part) <= idle_before_us) {
    (*part)->job = nullptr;
  } else {
    return false;
  }
  ++task_.statistics.evicted_cursors;
  return true;
}

bool LongSearches::free_one(int64_t least_idle_us) {
  if (ledger_->discarded.empty() && !drop_longest_idle(task_.clock.monotonic_us() - least_idle_us))
    return false;
  if (ledger_->discarded.empty()) return true;
  while (ledger_->discarded.back()->release()) base::keep_alive();
  ledger_->discarded.pop_back();
  return true;
}

size_t LongSearches::count_cursors(std::string_view index) const {
  return static_cast<size_t>(std::ranges::count_if(
      cursors_, [&](const auto& each) { return each.second.index == index; }));
}

}  // namespace kvorum::server
