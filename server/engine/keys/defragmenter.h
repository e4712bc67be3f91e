// Decides when the keyspace is defragmented, and how much of the loop's time that gets. Each node
// does it for itself, and no record is written. docs/internals/architecture.md, Defragmenting.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "server/engine/host/allocator.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/interfaces/loop_participant.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/stats/latency.h"
#include "storage/keyspace/relocation_pass.h"

namespace kvorum::search {
class Indexes;
}

namespace kvorum::server {

class Defragmenter final : public LoopParticipant {
 public:
  Defragmenter(TaskContext& task, search::Indexes& indexes, LatencyMonitor& latency)
      : task_(task), indexes_(indexes), latency_(latency) {}

  bool tick() override;
  [[nodiscard]] bool tick_wanted() const override;

  // Its share of the loop's time, and for how long the pass has run. 0: there is no pass.
  [[nodiscard]] int64_t effort_percent() const { return pass_ ? pass_->effort_percent : 0; }
  [[nodiscard]] int64_t running_us() const {
    return pass_ ? task_.clock.monotonic_us() - pass_->begun_us : 0;
  }

 private:
  struct Pass {
    MemoryBudget budget;
    int64_t begun_us = 0;
    uint64_t wasted_bytes = 0;   // then
    int64_t effort_percent = 0;  // never falls, as the last keys free the most pages
    uint64_t seen_bytes = 0, moved_blocks = 0, kept_blocks = 0;
    storage::RelocationPass walk = {};
  };

  void start_or_adjust_pass(const HeapUse& use);
  // 0: the waste is not worth a pass.
  [[nodiscard]] int64_t effort_for(const HeapUse& use) const;
  void run_slice(Allocator& allocator, int64_t length_us);
  void finish_pass();
  void end_pass();

  TaskContext& task_;
  search::Indexes& indexes_;
  LatencyMonitor& latency_;
  std::optional<Pass> pass_;
  int64_t next_look_us_ = 0, next_slice_us_ = 0;  // monotonic
  // A pass has found next to nothing to move, so this much waste is not the keyspace's, or is
  // shared for now. It is left alone until the time has come.
  uint64_t immovable_bytes_ = 0;
  int64_t retry_at_us_ = 0, retry_pause_us_ = 0;
};

}  // namespace kvorum::server
