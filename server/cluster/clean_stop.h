// What the cluster needs of a node before that stops: another leader, and the replies that it owes.
// Belongs to the loop.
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

  // Call it before a clean stop, at each tick, until it returns true: then nothing needs this node
  // any more. A leader hands leadership over first. `patient`: there is still time to wait for
  // that, and for commands that have not been executed. Those that have been are waited for anyway.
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
