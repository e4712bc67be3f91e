// Decides when a node may shut down: after it has transferred leadership and sent its outstanding
// replies. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/cluster/core/cluster.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {

class CleanStop {
 public:
  CleanStop(Cluster& cluster, Forwarding& forwarding, const Options& options,
            const TurnClock& clock, const RecordLog& log, const ReplyGates& gates)
      : cluster_(cluster),
        forwarding_(forwarding),
        options_(options),
        clock_(clock),
        log_(log),
        gates_(gates) {}

  // Call at each tick during shutdown until it returns true. `patient`: there is still time to wait
  // for a leadership transfer and for commands not executed yet. Replies to executed commands are
  // awaited for up to write-timeout-ms longer.
  bool may_stop(bool patient);

 private:
  Cluster& cluster_;
  Forwarding& forwarding_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  const ReplyGates& gates_;
  int64_t led_us_ = 0;      // when may_stop() last found this node leading
  int64_t patient_us_ = 0;  // when it was last called with `patient`
};

}  // namespace kvorum::server
