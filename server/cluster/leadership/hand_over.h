// Hands leadership to another voter: because an operator has asked for it (FAILOVER), or because
// this node's disk is full or slow. Each attempt is a Replica::transfer(), during which the leader
// executes no new commands, so that the other voter can catch up (Raft dissertation, section 3.10).
// After a failed attempt it executes commands for an election timeout. Pure; belongs to the loop.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "absl/status/status.h"
#include "replication/replica.h"

namespace kvorum::server {

class HandOver {
 public:
  struct Request {
    storage::NodeId to{0};   // 0: Replica::successor() chooses
    int64_t timeout_us = 0;  // 0: one attempt
    // When the time is over, the other voter campaigns although it has not caught up. It wins if it
    // has everything that is committed. Otherwise this node goes on leading.
    bool force = false;
    // Without `to`: a voter with replica-priority 0 is no target.
    bool needs_priority = false;
  };
  // Followers that must not be chosen, such as those that are being sent a snapshot.
  using Excluded = std::set<storage::NodeId>;

  // kUnavailable: nobody, or not that node, can take over within moments. The message is for the
  // operator. While pausing(), the first attempt waits, unless it is forced. REQUIRES: leading,
  // !in_progress().
  [[nodiscard]] absl::Status begin(replication::Replica& replica, const Request& request,
                                   const Excluded& excluded, int64_t now_us);
  // Stops trying. A voter that was already told to campaign does so all the same. REQUIRES:
  // in_progress().
  void abort(replication::Replica& replica);
  // Tries again after a failed attempt, while the other voter is ready. Ends the hand-over when it
  // has succeeded or its time is over.
  void tick(replication::Replica& replica, const Excluded& excluded, int64_t now_us);

  bool in_progress() const { return in_progress_; }
  // Commands have had to wait for a failed attempt, so the next one does not begin yet.
  bool pausing(int64_t now_us) const { return now_us < next_us_; }
  // As INFO shows it in master_failover_state, also for a transfer that nobody asked for.
  std::string_view state(const replication::Replica& replica) const;

 private:
  // 0: there is none.
  storage::NodeId target(const replication::Replica& replica, Excluded excluded) const;
  void give_up(replication::Replica& replica);
  bool attempt(replication::Replica& replica, const Excluded& excluded, int64_t now_us);

  Request request_;
  storage::Term term_{0};
  int64_t deadline_us_ = 0;
  int64_t next_us_ = 0;  // no other attempt before
  bool in_progress_ = false;
  bool hurried_ = false;
};

}  // namespace kvorum::server
