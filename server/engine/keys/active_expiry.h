// Deletes expired request ids, and expired keys that no command accesses. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "server/engine/keys/expiry.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/stats/latency.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ActiveExpiry {
 public:
  ActiveExpiry(TaskContext& task, Expiry& expiry, LatencyMonitor& latency)
      : task_(task), expiry_(expiry), latency_(latency) {}

  // True: more has expired, and the next tick should come at once.
  bool tick();

 private:
  // The state at the end of the last tick, if that could not delete all expired keys.
  struct Behind {
    size_t expiring_keys = 0;
    int64_t stopwatch_us = 0;
  };
  // The records up to `committed` already existed at `monotonic_us`.
  struct Checkpoint {
    storage::Hlc committed{0};
    int64_t monotonic_us = 0;
  };

  bool catch_up(const Behind& behind);
  void delete_old_request_ids();

  TaskContext& task_;
  Expiry& expiry_;
  LatencyMonitor& latency_;
  std::optional<Behind> behind_;
  std::optional<Checkpoint> checkpoint_;
};

}  // namespace kvorum::server
