// Logs elections and periods without a leader, and decides when such a period becomes an outage, in
// which commands that need a leader are refused at once. Reports an outage that cannot end. Belongs
// to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "server/cluster/leadership/outage_watch.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"

namespace kvorum::server {

class LeaderWatch {
 public:
  LeaderWatch(ClusterView& cluster, const PeerSessions& sessions, Host& host,
              const TurnClock& clock, const RecordLog& log)
      : cluster_(cluster), sessions_(sessions), host_(host), clock_(clock), log_(log) {}

  void start(int64_t now_us);
  // Discounts a stall of this node's event loop, which must not count as silence of the peers.
  void overslept(int64_t us) { outage_watch_.overslept(us); }
  // Leader, term or role has changed.
  void role_changed();
  // Logs an alarm, once, when there has been no leader for too long, and a line when there is one
  // again.
  void log_missing_leader();
  // Tells the peers about this node's vote while there is no leader, and recomputes
  // ClusterView::why_cannot_elect() from what they have told.
  void update_cannot_elect();
  void receive(storage::NodeId from, const peer::Leaderless& report) {
    reports_[from] = {report.state, clock_.monotonic_us()};
  }
  // Recomputes ClusterView::outage(), and returns true if it has changed.
  [[nodiscard]] bool update_outage();

  // There has been a leader since this node started.
  bool has_had_leader() const { return has_had_leader_; }
  // When the leader's last message arrived (monotonic); 0: never.
  int64_t leader_heard_us() const { return sessions_.heard_us(cluster_.leader()); }
  // Since when there is no leader, or else since when this node could not ask the one it knows.
  int64_t unreachable_since_us() const {
    return leader_lost_us_ != 0 ? leader_lost_us_ : outage_watch_.led_us();
  }
  // Where clients may be served while this node is removed or cut off. Null: it is neither, or no
  // other node would do better.
  const replication::Member* stand_in() const;

 private:
  struct Report {
    replication::VoterState state;
    int64_t arrived_us = 0;
  };

  void log_election();
  size_t voters_heard_since(int64_t since_us) const;
  std::string silent_voters() const;

  ClusterView& cluster_;
  const PeerSessions& sessions_;
  Host& host_;
  const TurnClock& clock_;
  const RecordLog& log_;
  OutageWatch outage_watch_;
  storage::NodeId shown_leader_{0};  // in the last line of log_election()
  storage::Term shown_term_{0};
  int64_t leader_lost_us_ = 0;
  int64_t leaderless_us_ = 0;  // since when there is no leader, if that was logged
  bool has_had_leader_ = false;
  std::map<storage::NodeId, Report> reports_;
  int64_t reported_us_ = 0;
};

}  // namespace kvorum::server
