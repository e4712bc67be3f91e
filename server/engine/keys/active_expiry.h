// Deletes expired request ids, and expired keys that no command accesses. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "server/engine/host/host.h"
#include "server/engine/keys/expiry.h"
#include "server/engine/options/options.h"
#include "server/engine/stats/latency.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ActiveExpiry {
 public:
  ActiveExpiry(Host& host, const Options& options, const TurnClock& clock, RecordLog& log,
               KeyChanges& changes, Expiry& expiry, LatencyMonitor& latency,
               MayRemoveKeys may_remove_keys)
      : host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        changes_(changes),
        expiry_(expiry),
        latency_(latency),
        may_remove_keys_(std::move(may_remove_keys)) {}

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

  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  RecordLog& log_;
  KeyChanges& changes_;
  Expiry& expiry_;
  LatencyMonitor& latency_;
  const MayRemoveKeys may_remove_keys_;
  std::optional<Behind> behind_;
  std::optional<Checkpoint> checkpoint_;
};

}  // namespace kvorum::server
