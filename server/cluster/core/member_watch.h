// The leader's checks of the members at each tick: logs wrong clocks, disconnects silent followers,
// and proposes changes of the membership. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "server/cluster/core/replica_driver.h"
#include "server/cluster/links/peer_links.h"
#include "server/cluster/links/peer_sessions.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/members/version_keeper.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// REQUIRES of all methods: this node leads.
class MemberWatch {
 public:
  MemberWatch(const ClusterView& cluster, ReplicaDriver& driver, const PeerLinks& links,
              PeerSessions& sessions, const MemberLinks& member_links,
              const VersionKeeper& versions, Host& host, const Options& options,
              const TurnClock& clock, const RecordLog& log)
      : cluster_(cluster),
        driver_(driver),
        links_(links),
        sessions_(sessions),
        member_links_(member_links),
        versions_(versions),
        host_(host),
        options_(options),
        clock_(clock),
        log_(log) {}

  void log_wrong_clocks();
  void disconnect_silent_followers();
  // The changes of the membership that a leader makes by itself. A member whose data directory is
  // not the one that the membership knows (it is new, wiped or restored) becomes a learner, bound
  // to the new directory. A learner becomes a voter when it has caught up, unless it is to stay a
  // learner. Each is a record that changes one voter (Raft dissertation, section 4.2.2). A member
  // that answers only at another address than the membership has gets that address there, unless
  // addresses are declared. The cluster's version rises to what all members have noted
  // (version_keeper.h), once `prepare_version` says that the data is ready for it.
  //
  // REQUIRES: the replica is settled, and does not transfer its leadership.
  void propose_membership(absl::FunctionRef<bool(uint32_t wanted)> prepare_version);

 private:
  std::optional<replication::Membership> next_membership() const;

  const ClusterView& cluster_;
  ReplicaDriver& driver_;
  const PeerLinks& links_;
  PeerSessions& sessions_;
  const MemberLinks& member_links_;
  const VersionKeeper& versions_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  int64_t next_clock_log_us_ = 0;
};

}  // namespace kvorum::server
