// Whether commands that need a leader wait for one or are refused at once: waiting hides a
// failover, but it does not help in an outage. Within two election timeouts after the last message
// of a leader some node campaigns, and is elected a few messages later. Two nodes that campaign at
// the same moment may both lose; then it takes as long again. That can only happen where a majority
// of the voters is up. Pure; belongs to the loop.
#pragma once

#include <cstdint>

namespace kvorum::server {

class OutageWatch {
 public:
  struct Observation {
    int64_t now_us = 0;
    int64_t election_timeout_us = 0;
    // There is a leader, and it can be asked.
    bool led = false;
    // When a leader was last heard of; for a leader, a majority of the voters.
    int64_t heard_us = 0;
    // A majority of the voters, this one included, has been heard of lately.
    bool majority_heard = false;
  };

  // The process has just started. Others may be starting too, and have yet to connect: until there
  // has been a leader it is given more time.
  void start(int64_t now_us) { heard_us_ = now_us; }
  // The loop has not run for so long, so that time is not the others' silence.
  void overslept(int64_t us) { heard_us_ += us; }
  // To be called every few milliseconds, and whenever there is another leader.
  void look(const Observation& seen);
  // There has been no leader for longer than an election takes.
  bool outage() const { return outage_; }
  // When a leader that could be asked was last heard of.
  int64_t led_us() const { return heard_us_; }

 private:
  int64_t heard_us_ = 0;
  bool ever_led_ = false;  // since the start
  bool outage_ = false;
};

}  // namespace kvorum::server
