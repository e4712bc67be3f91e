#include "server/cluster/members/membership_change.h"

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "server/engine/interfaces/shard_status.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/membership_options.h"

namespace kvorum::server {

using replication::Member;
using replication::Membership;
using replication::Replica;
using storage::NodeId;

namespace {

constexpr uint64_t kCaughtUpRecords = 1000;

template <class... Parts>
absl::Status refused(const Parts&... parts) {
  return absl::FailedPreconditionError(base::concat(parts...));
}

Member* find(Membership& membership, NodeId id) {
  const auto member = std::find_if(membership.members.begin(), membership.members.end(),
                                   [id](const Member& each) { return each.id == id; });
  return member == membership.members.end() ? nullptr : &*member;
}

absl::Status not_a_member(NodeId id) { return refused("node ", id.value(), " is not a member"); }

// The member that has the address already, or null.
const Member* resident(const Membership& membership, std::string_view address) {
  const auto member = std::find_if(
      membership.members.begin(), membership.members.end(),
      [&](const Member& each) { return base::equal_ignoring_case(each.address, address); });
  return member == membership.members.end() ? nullptr : &*member;
}

absl::Status is_taken(const Member& resident) {
  return refused("node ", resident.id.value(), " has the address ", resident.address);
}

size_t reachable(const Replica& replica, const Membership& membership) {
  size_t count = membership.is_voter(replica.id()) ? 1 : 0;
  for (const auto& [id, progress] : replica.progress()) {
    if (progress.counts && progress.active && membership.is_voter(id)) ++count;
  }
  return count;
}

// Whether the remaining voters can elect a leader, commit, and reach the write quorum.
absl::Status check_remaining(const Replica& replica, const Membership& changed) {
  const size_t before = replica.membership().voter_count();
  const size_t voters = changed.voter_count();
  const size_t up = reachable(replica, changed);
  if (voters == 0) return refused("it is the last voter");
  if (replica.data_voters(changed).empty())
    return refused("it is the last voter that is not a witness");
  if (up < voters / 2 + 1) {
    return refused(
        "of the ", voters, " voters that would remain only ", up,
        " can be reached, and that is no majority: start the others, or remove them first");
  }
  // With one voter left its clock alone decides when keys expire.
  const int64_t ahead_ms = voters > 1 ? 0 : replica.clock_ahead_us(changed.voters()[0]) / 1000;
  const int64_t limit_ms = changed.max_clock_drift_ms;
  if (limit_ms != 0 && std::abs(ahead_ms) > limit_ms) {
    return refused("the wall clock of the only voter that would remain is ", std::abs(ahead_ms),
                   " ms ", ahead_ms > 0 ? "ahead" : "behind", ": correct it first");
  }
  const replication::WriteQuorum quorum = changed.write_quorum;
  if (quorum.needed(before) <= before && quorum.needed(voters) > voters) {
    return refused("the write quorum is ", quorum.text(), " and ", voters,
                   " voters would remain: no write could be answered any more");
  }
  return absl::OkStatus();
}

// With too short a timeout no leader could be elected, and so nobody could raise it again.
bool majority_answers_within(const Replica& replica, int64_t limit_us) {
  const auto quick = std::ranges::count_if(replica.progress(), [limit_us](const auto& each) {
    const replication::Progress& progress = each.second;
    return progress.counts && progress.active &&
           progress.heard_us - progress.acked_sent_us <= limit_us;
  });
  return static_cast<size_t>(quick) >= replica.membership().voter_count() / 2;
}

}  // namespace

absl::Status may_change_membership(const Replica& replica) {
  if (!replica.settled()) {
    return absl::UnavailableError("this leader has not committed a record of its term yet");
  }
  if (!replica.membership_committed()) {
    return absl::UnavailableError("another change of the membership is under way");
  }
  return absl::OkStatus();
}

absl::StatusOr<Membership> add_member(const Replica& replica, Membership changed, NodeId id,
                                      const std::string& address, bool stays_learner) {
  if (absl::Status status = may_change_membership(replica); !status.ok()) return status;
  if (const Member* member = changed.find(id)) {
    return refused("node ", id.value(), " is a member already, at ", member->address);
  }
  if (const Member* other = resident(changed, address)) return is_taken(*other);
  Member added{.id = id, .address = address, .voter = false, .stays_learner = stays_learner};
  const auto place = std::find_if(changed.members.begin(), changed.members.end(),
                                  [id](const Member& member) { return member.id > id; });
  changed.members.insert(place, std::move(added));
  return changed;
}

absl::StatusOr<Membership> promote_member(const Replica& replica, NodeId id) {
  if (absl::Status status = may_change_membership(replica); !status.ok()) return status;
  Membership changed = replica.membership();
  Member* member = find(changed, id);
  if (member == nullptr) return not_a_member(id);
  if (member->voter) return refused("node ", id.value(), " is a voter already");
  member->stays_learner = false;
  const auto progress = replica.progress().find(id);
  const bool bound = progress != replica.progress().end() && progress->second.instance &&
                     *progress->second.instance == member->instance;
  member->voter = bound && caught_up(replica, id);
  return changed;
}

absl::StatusOr<Membership> move_member(const Replica& replica, NodeId id,
                                       const std::string& address) {
  if (absl::Status status = may_change_membership(replica); !status.ok()) return status;
  Membership changed = replica.membership();
  Member* member = find(changed, id);
  if (member == nullptr) return not_a_member(id);
  const Member* other = resident(changed, address);
  if (other != nullptr && other != member) return is_taken(*other);
  member->address = address;
  return changed;
}

absl::StatusOr<Membership> remove_member(const Replica& replica, NodeId id) {
  if (absl::Status status = may_change_membership(replica); !status.ok()) return status;
  Membership changed = replica.membership();
  const Member* member = find(changed, id);
  if (member == nullptr) return not_a_member(id);
  const bool voter = member->voter;
  std::erase_if(changed.members, [id](const Member& each) { return each.id == id; });
  if (voter) {
    if (absl::Status status = check_remaining(replica, changed); !status.ok()) return status;
  }
  return changed;
}

absl::StatusOr<Membership> with_options(const Replica& replica, const Options& wanted,
                                        bool is_shard) {
  if (absl::Status status = may_change_membership(replica); !status.ok()) return status;
  const Membership& present = replica.membership();
  Membership changed = present;
  copy_to_membership(wanted, changed);
  if (is_shard && changed.divergence == replication::Divergence::kMerge &&
      present.divergence != changed.divergence) {
    return refused(kShardCannotMerge);
  }
  if (changed.divergence == replication::Divergence::kMerge && replica.has_witness() &&
      present.divergence != changed.divergence) {
    return refused("a cluster with a witness cannot use divergence merge");
  }
  const size_t voters = changed.voter_count();
  if (changed.write_quorum != present.write_quorum &&
      changed.write_quorum.needed(voters) > voters) {
    return refused("write-quorum ", wanted.write_quorum, " can never be reached by ", voters,
                   voters == 1 ? " voter" : " voters");
  }
  if (const auto problem = check_timing(wanted)) return refused(problem->text);
  if (changed.election_timeout_ms < present.election_timeout_ms &&
      !majority_answers_within(replica, 1000 * wanted.election_timeout_ms / 3)) {
    return refused("a majority takes more than a third of election-timeout-ms (",
                   wanted.election_timeout_ms, ") to answer the leader");
  }
  return changed;
}

bool caught_up(const Replica& replica, NodeId id) {
  const auto progress = replica.progress().find(id);
  return progress != replica.progress().end() && progress->second.active &&
         progress->second.match.lsn.value() + kCaughtUpRecords >=
             replica.log().last().lsn.value() &&
         progress->second.match.lsn >= replica.membership_lsn();
}

}  // namespace kvorum::server
