// What a witness does differently: it campaigns when a candidate's log is older than its own. Once
// elected it is a caretaker, which brings a data voter up to date and hands over to it.
#include <algorithm>
#include <utility>

#include "replication/replica.h"

namespace kvorum::replication {

using storage::NodeId;

void Replica::set_witnesses(std::set<NodeId> witnesses) {
  const bool was_witness = is_witness(id_);
  witnesses_ = std::move(witnesses);
  if (is_witness(id_) != was_witness) restart_election_timer();
  if (is_witness(transfer_to_)) abort_transfer();
}

bool Replica::has_witness() const {
  return std::ranges::any_of(witnesses_, [this](NodeId id) { return membership().find(id); });
}

std::vector<NodeId> Replica::witnesses() const {
  std::vector<NodeId> found;
  for (const NodeId id : witnesses_) {
    if (membership().find(id) != nullptr) found.push_back(id);
  }
  return found;
}

std::vector<NodeId> Replica::data_voters(const Membership& membership) const {
  std::vector<NodeId> voters = membership.voters();
  std::erase_if(voters, [this](NodeId voter) { return is_witness(voter); });
  return voters;
}

// The candidate lacks records that may be committed. It cannot win without them, and this node may
// be the only one left that has them.
void Replica::campaign_for_newer_log(const Message& request) {
  const bool refused = request.pre_vote && request.position < log_.last();
  if (!refused || !is_witness(id_) || role_ == Role::kCandidate || leading()) return;
  if (may_stand() && !sticks_to_leader()) begin_pre_vote();
}

// Priorities and back-offs only choose among the data voters that have the whole log.
void Replica::hand_over_as_caretaker() {
  if (!is_witness(id_) || !settled() || transferring()) return;
  std::set<NodeId> behind;
  for (const auto& [id, progress] : progress_) {
    if (progress.match != log_.last()) behind.insert(id);
  }
  const NodeId to = successor(behind);
  if (to == storage::kNobody) return;
  // Send the commit first: it ends the target's doubt, and a doubtful node's vote does not count.
  send_empty_append(to, *progress_of(to), 0);
  transfer(to);
}

}  // namespace kvorum::replication
