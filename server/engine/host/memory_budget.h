// How much the heap may grow while a job runs that frees its memory only at the end: a snapshot,
// defragmenting, or freeing flushed keys. The last two work in hash order, so nearly every page
// keeps some block until they are almost done. Without memory-limit the budget is never used.
// Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/host/host.h"

namespace kvorum::server {

class MemoryBudget {
 public:
  // For a job that begins now.
  MemoryBudget(Host& host, const Options& options);

  // More than this is worth delaying clients for, to free it or to look whether it fits.
  [[nodiscard]] static uint64_t notable_bytes(const Options& options) {
    return options.memory_limit / 50;
  }
  [[nodiscard]] static bool is_notable(uint64_t bytes, const Options& options) {
    return options.memory_limit != 0 && bytes > notable_bytes(options);
  }

  // 0 while the node is far from its limit, and 1 when the budget is spent.
  [[nodiscard]] double used() const;
  // For how long the job should hold the loop in this turn, to be finished before the budget is
  // spent. This slows the clients down by as much as is needed. `done`: from 0 to 1.
  [[nodiscard]] int64_t catch_up_us(double done) const;

 private:
  Allocator* allocator_;  // null: there is no budget
  uint64_t from_bytes_ = 0, to_bytes_ = 0;
};

}  // namespace kvorum::server
