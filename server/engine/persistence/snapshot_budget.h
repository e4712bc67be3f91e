// Keeps what a snapshot or backup holds alive within memory-limit: writes wait, or it begins again.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/keys/task_context.h"

namespace kvorum::server {

class SnapshotTaker;

class SnapshotBudget {
 public:
  explicit SnapshotBudget(const TaskContext& task) : task_(task) {}

  // On each tick while `taker` is in progress. `begin_again` returns false if it is too late for
  // that.
  void watch(const SnapshotTaker& taker, absl::FunctionRef<bool()> begin_again);
  // On each tick without a snapshot. `begins_again`: the last one has only given way.
  void end_watch(bool begins_again);

  [[nodiscard]] bool writes_wait() const { return spent_since_us_.has_value(); }
  // Between ticks, as many small writes may each copy a long value. REQUIRES: `taker` is in
  // progress.
  [[nodiscard]] bool is_spent(const SnapshotTaker& taker);

 private:
  const TaskContext& task_;
  std::optional<MemoryBudget> budget_;
  std::optional<int64_t> spent_since_us_;  // monotonic
  bool gave_way_ = false;
  int64_t next_log_us_ = 0;
};

}  // namespace kvorum::server
