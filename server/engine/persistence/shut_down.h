// A clean stop, step by step: takes a snapshot if one is wanted, hands leadership over, waits for
// commands that are under way, writes and syncs the log, marks it as cleanly stopped, and renames a
// stale dump. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>

#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/interfaces/loop_participant.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class Persistence;

class ShutDown {
 public:
  // Called at each tick until it returns true: the cluster does not need this node any more.
  using MayStop = std::function<bool(StopStage)>;

  ShutDown(Host& host, const Options& options, const TurnClock& clock, RecordLog& log,
           Persistence& persistence, MayStop may_stop)
      : host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        persistence_(persistence),
        may_stop_(std::move(may_stop)) {}

  // With `snapshot` one is written first; if that fails, the node does not stop, unless `force`.
  // Ends with Host::stopped.
  void begin(bool snapshot, bool force);
  // For SHUTDOWN NOW; it applies to the stop in progress.
  void skip_long_waits() { skips_long_waits_ = true; }
  bool in_progress() const { return in_progress_; }
  // Calls the stop off. False: there is none, or it is too late.
  bool abort();
  void tick();

 private:
  void end(int exit_code);

  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  RecordLog& log_;
  Persistence& persistence_;
  const MayStop may_stop_;
  int64_t begun_us_ = 0;
  bool in_progress_ = false, snapshot_ = false, force_ = false, closing_log_ = false;
  bool skips_long_waits_ = false;
  bool has_own_dump_ = false;  // this stop has written one
};

}  // namespace kvorum::server
