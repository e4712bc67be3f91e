#include "tools/ctl/member_plan.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::ctl {
namespace {

using Member = ClusterState::Member;

// MEMBER LIST says "lost" of a node that does not answer, which reads as if its data were gone.
std::string state_in_words(const Member& member) {
  if (member.state == "lost") return "not answering";
  return member.state;
}

const Member* find_member(const ClusterState& cluster, int64_t id) {
  const auto found = std::ranges::find(cluster.members, id, &Member::id);
  return found == cluster.members.end() ? nullptr : &*found;
}

std::string node_name(const ClusterState& cluster, int64_t id) {
  const Member* member = find_member(cluster, id);
  return base::concat("node ", id, member != nullptr && member->witness ? " (witness)" : "");
}

// REQUIRES: the node is not a reachable voter.
std::string why_unfit(const ClusterState& cluster, int64_t id) {
  const Member* member = find_member(cluster, id);
  return base::concat(node_name(cluster, id), " is ",
                      member == nullptr           ? "not a member"
                      : member->state != "online" ? state_in_words(*member)
                                                  : "not yet a voter");
}

// One phrase for each node of `wanted` that is not a reachable voter.
std::vector<std::string> unfit_nodes(const ClusterState& cluster, const PeerList& wanted) {
  std::vector<std::string> phrases;
  for (const auto& [id, address] : wanted) {
    const Member* member = find_member(cluster, id);
    if (member == nullptr || !member->is_online_voter()) phrases.push_back(why_unfit(cluster, id));
  }
  return phrases;
}

absl::Status check_removal(const ClusterState& cluster, const PeerList& wanted) {
  const auto refused = [](const auto&... parts) {
    return absl::FailedPreconditionError(base::concat("no node is removed: ", parts...));
  };
  // Without that option the last node would not start with only itself in `peers`.
  if (wanted.size() == 1 && !cluster.follows_peers) {
    return refused(
        "a cluster cannot shrink to one node without members-follow-peers; restore a backup into a "
        "standalone one");
  }
  const bool voter_leaves = std::ranges::any_of(cluster.members, [&](const Member& member) {
    return member.role != "learner" && !wanted.contains(member.id);
  });
  if (!voter_leaves) return absl::OkStatus();
  if (std::ssize(wanted) < cluster.min_voters) {
    return refused("write-quorum and min-replicas-to-write need ", cluster.min_voters,
                   " voters, and ", wanted.size(), " would remain");
  }
  // The check of reachable nodes below assumes that each majority includes a data node.
  const int64_t witnesses = std::ranges::count_if(cluster.members, [&](const Member& each) {
    return each.witness && wanted.contains(each.id);
  });
  const bool data_node_leaves = std::ranges::any_of(cluster.members, [&](const Member& each) {
    return each.role != "learner" && !each.witness && !wanted.contains(each.id);
  });
  if (data_node_leaves && witnesses > std::ssize(wanted) / 2) {
    return refused("witnesses would be a majority (", witnesses, " of ", wanted.size(),
                   "): keep more data nodes, or restart a witness without the option witness");
  }
  const std::vector<std::string> unfit = unfit_nodes(cluster, wanted);
  const int64_t fit = std::ssize(wanted) - std::ssize(unfit);
  const int64_t needed = std::max(std::ssize(wanted) / 2 + 1, cluster.min_voters);
  std::string reasons;
  for (const std::string& phrase : unfit) reasons += base::concat("; ", phrase);
  const int64_t learners = std::ranges::count_if(cluster.members, [&](const Member& each) {
    return each.role == "learner" && wanted.contains(each.id);
  });
  if (fit + learners < needed) {
    return refused("of the ", wanted.size(), " nodes that would remain, ", needed,
                   " must be reachable and have the data", reasons);
  }
  for (const Member& member : cluster.members) {
    if (!member.stays_learner || !wanted.contains(member.id)) continue;
    return refused(node_name(cluster, member.id), " stays a learner: send MEMBER PROMOTE first, ",
                   "or use MEMBER REMOVE");
  }
  // A voter that is down may be restarting, so it waits for a learner too. But it may leave while
  // another one is down, or neither of two dead nodes could be replaced.
  const bool online_voter_leaves = std::ranges::any_of(cluster.members, [&](const Member& each) {
    return each.is_online_voter() && !wanted.contains(each.id);
  });
  if (unfit.empty() || (learners == 0 && !online_voter_leaves)) return absl::OkStatus();
  return absl::UnavailableError(
      base::concat("no node is removed until all listed nodes are reachable voters", reasons));
}

}  // namespace

absl::StatusOr<Command> next_member_command(const ClusterState& cluster, const PeerList& wanted) {
  for (const auto& [id, address] : wanted) {
    if (find_member(cluster, id) == nullptr)
      return Command{"MEMBER", "ADD", std::to_string(id), address};
  }
  // Removes learners and unreachable nodes first, so that each step keeps a reachable majority.
  // Witnesses go before data nodes, so that they do not become a majority on the way. The leader
  // goes last, so that there is at most one election.
  const auto removal_order = [](const Member& member) {
    if (!member.is_online_voter()) return 0;
    return member.witness ? 1 : member.role == "leader" ? 3 : 2;
  };
  const Member* first = nullptr;
  for (const Member& member : cluster.members) {
    if (wanted.contains(member.id)) continue;
    if (first == nullptr || removal_order(member) < removal_order(*first)) first = &member;
  }
  if (first == nullptr) return Command();
  if (absl::Status status = check_removal(cluster, wanted); !status.ok()) return status;
  return Command{"MEMBER", "REMOVE", std::to_string(first->id)};
}

absl::StatusOr<std::vector<Command>> plan_member_commands(ClusterState cluster,
                                                          const PeerList& wanted) {
  std::vector<Command> commands;
  for (;;) {
    const absl::StatusOr<Command> next = next_member_command(cluster, wanted);
    if (!next.ok()) return next.status();
    if (next->empty()) return commands;
    const int64_t id = base::parse_integer<int64_t>(commands.emplace_back(*next)[2]).value_or(0);
    if (wanted.contains(id)) {
      cluster.members.push_back({id, "voter", "online"});
      // A learner must not hold the next addition back: the nodes may be started only after it.
      for (Member& member : cluster.members) {
        if (member.role != "learner" || member.stays_learner || !wanted.contains(member.id))
          continue;
        member.role = "voter";
        member.state = "online";
      }
    } else {
      std::erase_if(cluster.members, [&](const Member& member) { return member.id == id; });
    }
  }
}

absl::Status check_receiver(const ClusterState& sender, const ClusterState& receiver) {
  const auto online_voters = [](const ClusterState& cluster) {
    return std::ranges::count_if(cluster.members, &Member::is_online_voter);
  };
  if (online_voters(receiver) >= online_voters(sender)) return absl::OkStatus();
  for (const Member& member : receiver.members) {
    if (!member.is_online_voter() && !member.stays_learner)
      return absl::UnavailableError(why_unfit(receiver, member.id));
  }
  return absl::OkStatus();
}

absl::Status check_restarts(const ClusterState& cluster) {
  int64_t voters = 0, last_online = 0;
  for (const Member& member : cluster.members) {
    if (member.role != "learner") ++voters;
    if (member.is_online_voter()) last_online = std::max(last_online, member.id);
  }
  int64_t remaining = voters - 1;
  std::string reasons;
  for (const Member& member : cluster.members) {
    if (member.role == "learner" || member.is_online_voter()) continue;
    if (member.id > last_online && !member.witness) continue;
    --remaining;
    reasons += base::concat("; ", node_name(cluster, member.id), " is ", state_in_words(member));
  }
  const bool majority = remaining > voters / 2;
  if (reasons.empty()) return absl::OkStatus();
  if (majority && remaining >= cluster.min_voters) {
    if (cluster.min_voters_error.empty()) return absl::OkStatus();
    return absl::UnavailableError(base::concat(
        "could not ask how many voters a write needs: ", cluster.min_voters_error, reasons));
  }
  return absl::UnavailableError(base::concat("a restart of ", node_name(cluster, last_online),
                                             " would leave no ",
                                             majority ? "write quorum" : "majority", reasons));
}

absl::Status check_members(const ClusterState& cluster, const PeerList& wanted) {
  const std::vector<std::string> unfit = unfit_nodes(cluster, wanted);
  if (!unfit.empty()) return absl::UnavailableError(unfit.front());
  for (const Member& member : cluster.members) {
    if (wanted.contains(member.id)) continue;
    return absl::UnavailableError(
        base::concat(node_name(cluster, member.id), " is a member, but not in the list"));
  }
  return absl::OkStatus();
}

}  // namespace kvorum::ctl
