#include "replication/cannot_elect.h"

#include <algorithm>

namespace kvorum::replication {

using storage::NodeId;
using storage::Position;

namespace {

// Not if the node says that it is a voter: it may know a newer membership than this one.
bool is_replaced(const Membership& membership, NodeId id, const VoterStates& states) {
  const auto state = states.find(id);
  return state != states.end() && !state->second.voter &&
         state->second.instance != membership.find(id)->instance;
}

}  // namespace

std::optional<BlockingVoters> find_blocking_voters(const Membership& membership,
                                                   const Membership* earlier,
                                                   const VoterStates& states) {
  const std::vector<NodeId> voters = membership.voters();
  // A voter that is silent, or has a leader, may know other members.
  if (!std::ranges::all_of(voters, [&](NodeId id) { return states.contains(id); }))
    return std::nullopt;
  BlockingVoters found;
  Position newest;
  for (const NodeId id : voters) {
    if (!is_replaced(membership, id, states)) newest = std::max(newest, states.at(id).last);
  }
  bool all_waive = true;
  for (const NodeId id : voters) {
    const VoterState& state = states.at(id);
    if (is_replaced(membership, id, states)) {
      found.replaced.push_back(id);
    } else if (state.claim_unknown || state.claim > newest) {
      found.doubtful.push_back(id);
      all_waive &= state.waives_doubt;
    }
  }
  const size_t able = voters.size() - found.replaced.size() - found.doubtful.size();
  if (able > voters.size() / 2) return std::nullopt;
  // What is left is an election by everyone, which needs the earlier voters too.
  for (const NodeId id : earlier == nullptr ? std::vector<NodeId>() : earlier->voters()) {
    if (!membership.is_voter(id) && is_replaced(*earlier, id, states)) found.replaced.push_back(id);
  }
  if (found.replaced.empty() && all_waive) return std::nullopt;
  return found;
}

}  // namespace kvorum::replication
