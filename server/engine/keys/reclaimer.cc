#include "server/engine/keys/reclaimer.h"

#include <algorithm>

#include "base/long_work.h"

namespace kvorum::server {

namespace {

// Keys, or nodes of trees, freed between two looks at the clock.
constexpr size_t kReclaimedAtATime = 100;
// Once this much waits to be freed, catch_up() keeps the backlog from growing.
constexpr size_t kLargeBacklogBytes = size_t{64} << 20;
// Not at once: the only key of a database may be a queue, which comes and goes all the time.
constexpr int64_t kDropEmptyDatabasesUs = 1'000'000;

}  // namespace

bool Reclaimer::step(SpareTime& spare_time) {
  storage::Keyspace& keyspace = task_.keyspace();
  if (task_.clock.monotonic_us() >= next_drop_us_) {
    keyspace.drop_empty_databases();
    next_drop_us_ = task_.clock.monotonic_us() + kDropEmptyDatabasesUs;
  }
  const size_t before = keyspace.unreclaimed();
  bool more = keyspace.reclaim(0);
  while (more && spare_time.left()) more = keyspace.reclaim(kReclaimedAtATime);
  if (backlog_limit_bytes_ != 0) catch_up();
  stay_within_limit();
  task_.statistics.lazily_freed += before - std::min(before, keyspace.unreclaimed());

  const size_t bytes = keyspace.unreclaimed_bytes();
  if (bytes < kLargeBacklogBytes) {
    backlog_limit_bytes_ = 0;
  } else {
    backlog_limit_bytes_ =
        backlog_limit_bytes_ == 0 ? bytes : std::min(backlog_limit_bytes_, bytes);
    step_ended_us_ = task_.host.stopwatch_us();
  }
  return more;
}

void Reclaimer::stay_within_limit() {
  if (task_.options.memory_limit == 0) return;
  storage::Keyspace& keyspace = task_.keyspace();
  const size_t bytes = keyspace.unreclaimed_bytes();
  if (bytes == 0) budget_.reset();
  if (!budget_.has_value()) {
    if (!MemoryBudget::is_notable(bytes, task_.options)) return;
    budget_.emplace(task_.host, task_.options);
    largest_backlog_bytes_ = 0;
  }
  largest_backlog_bytes_ = std::max(largest_backlog_bytes_, bytes);
  const double done = 1 - static_cast<double>(bytes) / static_cast<double>(largest_backlog_bytes_);
  const int64_t end_us = task_.host.stopwatch_us() + budget_->catch_up_us(done);
  while (task_.host.stopwatch_us() < end_us && keyspace.reclaim(kReclaimedAtATime)) {
    base::keep_alive();
  }
}

// Freeing is faster than writing, so half of the loop's time is enough.
void Reclaimer::catch_up() {
  storage::Keyspace& keyspace = task_.keyspace();
  const int64_t now_us = task_.host.stopwatch_us();
  const int64_t end_us = now_us + (now_us - step_ended_us_);
  while (keyspace.unreclaimed_bytes() > backlog_limit_bytes_ &&
         keyspace.reclaim(kReclaimedAtATime) && task_.host.stopwatch_us() < end_us) {
    base::keep_alive();
  }
}

}  // namespace kvorum::server
