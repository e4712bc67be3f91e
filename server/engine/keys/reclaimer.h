// Frees flushed keys and large deleted values: in spare time, unless they pile up faster than that
// frees them, or new data needs their memory. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "server/engine/host/memory_budget.h"
#include "server/engine/host/spare_time.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class Reclaimer {
 public:
  explicit Reclaimer(TaskContext& task) : task_(task) {}

  // Call it once in each tick. True: there is more.
  bool step(SpareTime& spare_time);

 private:
  void catch_up();
  void stay_within_limit();

  TaskContext& task_;
  size_t backlog_limit_bytes_ = 0;      // 0: none, as the backlog is small
  int64_t step_ended_us_ = 0;           // by the stopwatch
  std::optional<MemoryBudget> budget_;  // until a notable backlog is gone
  size_t largest_backlog_bytes_ = 0;    // in that time
  int64_t next_drop_us_ = 0;            // monotonic
};

}  // namespace kvorum::server
