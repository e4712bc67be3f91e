// The time of day that the whole cluster uses: what TIME answers, what TTL counts by, when a key
// expires. No single clock decides it. The leader takes the median of the voters' wall clocks,
// followers take the time from the leader's heartbeats, and in between it advances with the
// monotonic clock: so it survives a failover. A node alone uses its own wall clock. The time can go
// back, when most wall clocks do. docs/internals/replication.md, Time of day, says what a wrong
// clock can do. All times are in microseconds. Pure, like Replica, which owns it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "replication/membership.h"
#include "storage/disk/types.h"

namespace kvorum::replication {

class ClusterTime {
 public:
  // `log_us`: the time of day that the log's newest record carries; by now it is later. 0: it
  // carries none.
  explicit ClusterTime(int64_t log_us = 0) : log_us_(log_us) {}

  // The readings of this node's clocks. All later calls happen at this time.
  void read_clocks(int64_t monotonic_us, int64_t wall_us);

  // Unix time. Until this node learns the cluster's time, it is its own wall clock.
  int64_t now_us() const { return at(monotonic_us_); }
  int64_t at(int64_t monotonic_us) const { return monotonic_us + offset_us_; }
  // This is the cluster's time, not just this node's wall clock.
  bool known() const { return known_; }
  // How far this node's wall clock is ahead of the cluster's time; negative: behind.
  int64_t wall_ahead_us() const { return wall_offset_us_ - offset_us_; }
  // The same for another voter, less what the delay of its message can explain. 0: nothing heard of
  // it.
  int64_t wall_ahead_us(storage::NodeId voter) const;

  // The cluster is a region, and goes by this time in place of now_us(): followers are told that
  // one. It holds until the clocks are read again.
  void announce(int64_t time_us) { announced_offset_us_ = time_us - monotonic_us_; }
  int64_t announced_at(int64_t monotonic_us) const {
    return monotonic_us + announced_offset_us_.value_or(offset_us_);
  }
  // This node is no longer the leader. It goes on with the time that it has told its followers.
  void stop_leading() { offset_us_ = announced_offset_us_.value_or(offset_us_); }

  // --- Follower: the leader says what time it is. A long step back is taken only when this node's
  // wall clock or later heartbeats confirm it: the heartbeat may have waited in a socket.
  void follow(int64_t time_us);

  // --- Candidate or leader.
  // A voter's wall clock showed `wall_us` when it answered what was sent at `sent_us` (monotonic).
  void hear(storage::NodeId voter, int64_t sent_us, int64_t wall_us);
  // A voter says that it is this time. The latest time that this node or any voter knows is right:
  // that of a machine that was suspended is behind.
  void remember(int64_t time_us);
  // This node has become leader. If it does not know the time, and the clocks that it has heard
  // disagree, it waits for the other voters' clocks, but not beyond `deadline_us` (monotonic).
  void lead(int64_t deadline_us) {
    deadline_us_ = deadline_us;
    unconfirmed_.reset();  // of an earlier leader: it must not confirm a later one's heartbeat
  }
  // Leader: corrects the time by the voters' clocks. `self`: 0 if this node is no voter. Readings
  // that are older than `fresh_us` do not count.
  void correct(const Membership& membership, storage::NodeId self, int64_t fresh_us);

 private:
  // A voter's wall clock minus this node's monotonic clock lies between these two. They differ by
  // the time that its answer took.
  struct Reading {
    int64_t earliest_us = 0, latest_us = 0;
    int64_t heard_us = 0;
  };

  // A heartbeat that would have set the time far back.
  struct StepBack {
    int64_t offset_us = 0;
    int64_t heard_us = 0;
  };

  bool confirm_step_back(int64_t offset_us);

  int64_t log_us_;
  int64_t monotonic_us_ = 0;
  int64_t wall_offset_us_ = 0;  // this node's wall clock minus the monotonic clock
  int64_t offset_us_ = 0;       // the cluster's time minus the monotonic clock
  std::optional<int64_t> announced_offset_us_;
  bool known_ = false;
  std::optional<StepBack> unconfirmed_;
  int64_t deadline_us_ = 0;
  std::map<storage::NodeId, Reading> readings_;
};

}  // namespace kvorum::replication
