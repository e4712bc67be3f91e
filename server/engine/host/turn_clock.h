// What time it is. The clocks are read when input has arrived and after each command, so that a
// command or transaction sees one time throughout. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "server/engine/host/patience.h"

namespace kvorum::server {

class TurnClock {
 public:
  // The time of day that the cluster goes by (replication/cluster_time.h): everything that speaks
  // of Unix time means this one. It may go back.
  int64_t now_ms() const { return command_time_us_ / 1000; }
  int64_t now_us() const { return command_time_us_; }
  // The time of day for TIME in a cluster. A late heartbeat can move a follower's time back a
  // little; this then repeats its last value. A long step back is a real change of the clocks, as
  // in replication/cluster_time.cc, and is shown.
  int64_t time_for_clients_us() {
    constexpr int64_t kLongStepUs = 500'000;
    if (now_us() > shown_us_ || now_us() < shown_us_ - kLongStepUs) shown_us_ = now_us();
    return shown_us_;
  }
  // A key or field has expired if its time is this one or before: now, except in a replay.
  int64_t due_ms() const { return replays_ ? 0 : now_ms(); }
  int64_t monotonic_us() const { return monotonic_us_; }
  // The clock for deadlines that depend on other nodes (patience.h).
  int64_t patience_us() const { return patience_.us(); }
  uint64_t monotonic_seconds() const { return static_cast<uint64_t>(monotonic_us_) / 1'000'000; }

  void read(int64_t monotonic_us, int64_t time_of_day_us) {
    monotonic_us_ = monotonic_us;
    if (turn_begin_us_ == 0) turn_begin_us_ = monotonic_us;
    patience_.look(monotonic_us);
    command_time_us_ = time_of_day_us;
    offset_us_ = time_of_day_us - monotonic_us;
  }
  void command_begins() { command_time_us_ = monotonic_us_ + offset_us_; }
  // The argument may be Host::rough_monotonic_us(), which can lag. The clock must not go back: a
  // read relies on having begun after its request arrived.
  void command_ended(int64_t monotonic_us) {
    monotonic_us_ = std::max(monotonic_us_, monotonic_us);
  }
  // Returns when the clocks were first read in this turn of the loop; 0: they were not.
  int64_t end_turn() { return std::exchange(turn_begin_us_, 0); }

  // Commands of an append-only file, or of a source, are replayed (replayed_command.h). Nothing
  // expires then: they have to find the keys that were there when they first ran.
  void set_replays(bool replays) { replays_ = replays; }
  bool replays() const { return replays_; }

 private:
  Patience patience_;
  int64_t monotonic_us_ = 0;
  int64_t offset_us_ = 0;  // time of day - monotonic, at the last read()
  int64_t command_time_us_ = 0;
  int64_t shown_us_ = 0;
  int64_t turn_begin_us_ = 0;
  bool replays_ = false;
};

}  // namespace kvorum::server
