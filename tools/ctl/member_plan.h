// Decides which MEMBER commands bring a cluster to a list of nodes. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tools/ctl/peer_list.h"

namespace kvorum::ctl {

using Command = std::vector<std::string>;

// What the leader reports.
struct ClusterState {
  struct Member {
    int64_t id = 0;
    std::string role, state;  // as in MEMBER LIST
    std::string address = {};
    bool witness = false;
    bool stays_learner = false;  // added with LEARNER, and not promoted

    [[nodiscard]] bool is_online_voter() const { return role != "learner" && state == "online"; }
  };
  std::vector<Member> members;
  // Voters without which writes are refused, by write-quorum and min-replicas-to-write.
  int64_t min_voters = 1;
  std::string min_voters_error = {};  // if not empty, min_voters may be too low for this reason
  bool follows_peers = false;         // the node that was asked has members-follow-peers
};

// The next command; empty if the members are those of `wanted`. kFailedPrecondition if a removal is
// needed and not safe; kUnavailable if it has to wait until the listed nodes are reachable voters.
// Safety is checked for the final list, before the first removal, unless only learners leave.
[[nodiscard]] absl::StatusOr<Command> next_member_command(const ClusterState& cluster,
                                                          const PeerList& wanted);

// All commands that are left, if each added node catches up. An error as above.
[[nodiscard]] absl::StatusOr<std::vector<Command>> plan_member_commands(ClusterState cluster,
                                                                        const PeerList& wanted);

// kUnavailable if keys would move to a shard that has fewer reachable voters than their present
// one, because one of its members is down or has not caught up.
[[nodiscard]] absl::Status check_receiver(const ClusterState& sender, const ClusterState& receiver);

// kUnavailable if a rolling update would stop writes. Kubernetes restarts the highest id first, and
// waits for each node that it has reached, but does not look at the lower ones. Nor does it look at
// a witness, which has a StatefulSet of its own.
[[nodiscard]] absl::Status check_restarts(const ClusterState& cluster);

// An error unless the members are those of `wanted`, and all are reachable voters.
[[nodiscard]] absl::Status check_members(const ClusterState& cluster, const PeerList& wanted);

}  // namespace kvorum::ctl
