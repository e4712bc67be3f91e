#include "server/cluster/members/declared_change.h"

#include <algorithm>
#include <string>

#include "base/check.h"
#include "base/text.h"
#include "storage/disk/crc32c.h"

namespace kvorum::server {

using replication::Member;
using replication::Membership;

namespace {

// A standalone node has no address until it grows.
bool has_other_address(const Member& member, DeclaredList list) {
  const PeerAddress* declared = find_declared(list, member.id);
  return declared != nullptr && !member.address.empty() &&
         !base::equal_ignoring_case(member.address, declared->address);
}

// A member that is to leave still has an address that the list gives to another node.
bool leaving_member_has(const Membership& membership, DeclaredList list,
                        const PeerAddress& declared) {
  return std::ranges::any_of(membership.members, [&](const Member& member) {
    return find_declared(list, member.id) == nullptr &&
           base::equal_ignoring_case(member.address, declared.address);
  });
}

// Learners and unreachable voters go first, so that each step keeps a reachable majority. The
// leader goes last, so that there is at most one election.
const Member* first_to_leave(const Membership& membership, DeclaredList list,
                             const DeclaredFacts& facts) {
  const auto order = [&](const Member& member) {
    if (!member.voter) return 0;
    return member.id == facts.leader ? 3 : facts.connected.contains(member.id) ? 2 : 1;
  };
  const Member* first = nullptr;
  for (const Member& member : membership.members) {
    if (find_declared(list, member.id) != nullptr) continue;
    if (first == nullptr || order(member) < order(*first)) first = &member;
  }
  return first;
}

// Judged by the final list, so that a shrink that cannot end does not begin.
absl::Status check_voter_may_leave(const Membership& membership, DeclaredList list,
                                   const DeclaredFacts& facts) {
  size_t voters = 0, reachable_voters = 0;
  const Member* down = nullptr;
  for (const PeerAddress& declared : list) {
    const Member* member = membership.find(declared.id);
    if (member != nullptr && member->stays_learner) continue;
    ++voters;
    if (member == nullptr) continue;
    if (facts.connected.contains(member->id)) {
      ++reachable_voters;
    } else {
      down = member;
    }
    // Also a voter that is down stays until its replacement has the data: it may be restarting.
    if (!member->voter) {
      return absl::FailedPreconditionError(
          base::concat("node ", member->id.value(), " is not yet a voter"));
    }
  }
  // With `all`, writes need every voter whoever leaves, so that sets no minimum.
  const bool all = membership.write_quorum.setting() == replication::WriteQuorum::kAll;
  const size_t needed = std::max(
      {voters / 2 + 1, facts.min_voters, all ? 0 : membership.write_quorum.needed(voters)});
  if (reachable_voters < needed) {
    return absl::FailedPreconditionError(
        base::concat("writes need ", needed,
                     " of the listed nodes as reachable voters, and there are ", reachable_voters));
  }
  // A voter that is down may leave while another one is, or two of them could not be replaced.
  const bool running_voter_leaves =
      std::ranges::any_of(membership.members, [&](const Member& each) {
        return each.voter && facts.connected.contains(each.id) && !find_declared(list, each.id);
      });
  if (down == nullptr || !running_voter_leaves) return absl::OkStatus();
  return absl::FailedPreconditionError(
      base::concat("node ", down->id.value(), " is down, so no running voter is removed"));
}

}  // namespace

const PeerAddress* find_declared(DeclaredList list, storage::NodeId id) {
  const auto found = std::ranges::find(list, id, &PeerAddress::id);
  return found == list.end() ? nullptr : &*found;
}

uint64_t digest_of(DeclaredList list) {
  std::string text;
  for (const PeerAddress& peer : list) {
    text += base::concat(peer.id.value(), "=", base::lower(peer.address), ",");
  }
  return (uint64_t{list.size() + 1} << 32) | storage::crc32c(text);
}

bool equals_declared(const Membership& membership, DeclaredList list) {
  return std::ranges::equal(membership.members, list, {}, &Member::id, &PeerAddress::id) &&
         std::ranges::none_of(membership.members, [&](const Member& member) {
           return has_other_address(member, list);
         });
}

bool all_addresses_differ(const Membership& membership, DeclaredList list) {
  bool moved = false;
  for (const Member& member : membership.members) {
    if (find_declared(list, member.id) == nullptr) continue;
    if (!has_other_address(member, list)) return false;
    moved = true;
  }
  return moved;
}

absl::StatusOr<DeclaredStep> next_declared_step(const Membership& membership, DeclaredList list,
                                                const DeclaredFacts& facts) {
  const Member* leaving = first_to_leave(membership, list, facts);
  // After any other change, a copy would dial the leaving members of its original.
  const bool leaves_first = leaving != nullptr && facts.may_be_copy;
  if (!leaves_first) {
    const auto is_taken = [&](const PeerAddress& declared) {
      return leaving_member_has(membership, list, declared);
    };
    bool moves = false, blocked = false;
    for (const Member& member : membership.members) {
      if (!has_other_address(member, list)) continue;
      moves = true;
      blocked = blocked || is_taken(*find_declared(list, member.id));
    }
    if (moves && !blocked) return DeclaredStep{DeclaredStep::Kind::kSetAddresses};
    for (const PeerAddress& declared : list) {
      if (blocked || membership.find(declared.id) != nullptr || is_taken(declared)) continue;
      return DeclaredStep{DeclaredStep::Kind::kAdd, declared.id};
    }
  }
  CHECK(leaving != nullptr) << "the members equal the list";
  if (leaving->voter && !leaves_first) {
    absl::Status status = check_voter_may_leave(membership, list, facts);
    if (!status.ok()) return status;
  }
  return DeclaredStep{DeclaredStep::Kind::kRemove, leaving->id};
}

Membership with_declared_addresses(Membership membership, DeclaredList list) {
  for (Member& member : membership.members) {
    if (has_other_address(member, list)) member.address = find_declared(list, member.id)->address;
  }
  return membership;
}

}  // namespace kvorum::server
