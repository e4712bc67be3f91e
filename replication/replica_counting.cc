// Followers that count the voters' syncs themselves, to know of a commit a message earlier
// (docs/internals/replication.md, Answering ahead).
#include <algorithm>
#include <functional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "replication/replica.h"

namespace kvorum::replication {

using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::Term;

// --- Leader.

bool Replica::may_allow_counting(NodeId follower) const {
  // With more voters, each read at a follower would have to ask too many.
  constexpr size_t kMostVoters = 3;
  const auto found = progress_.find(follower);
  if (found == progress_.end() || !found->second.counts) return false;
  const size_t voters = membership().voter_count();
  // While a voter is silent, reads at followers would wait for the countable records.
  return found->second.shortest_round_us >= kFarRoundUs && voters <= kMostVoters &&
         membership_committed() && reachable_voters() == voters;
}

void Replica::allow_counting(Lsn through) {
  CHECK(leading() && membership_committed()) << "the voters that count must be known";
  countable_due_ |= through > counting_.through;
  counting_.through = std::max(counting_.through, through);
}

void Replica::send_countable() {
  countable_due_ = false;
  Message message;
  message.kind = MessageKind::kCountable;
  message.term = term();
  message.position = durable_;
  message.commit = commit_.lsn;
  message.countable = counting_.through;
  for (const auto& [id, progress] : progress_) {
    message.to = id;
    send(message);
  }
}

// --- Follower.

void Replica::step_countable(const Message& message, const storage::InstanceId& instance) {
  if (role_ != Role::kFollower || message.from != leader_) return;
  if (!counting_.at_start.has_value()) counting_.at_start = message.countable;
  counting_.through = std::max(counting_.through, message.countable);
  leader_commit_ = std::max(leader_commit_, message.commit);
  commit_to(std::min(message.commit, matched_));
  note_peers_sync(message, instance);
}

void Replica::note_peers_sync(const Message& message, const storage::InstanceId& instance) {
  if (!membership().is_voter(message.from)) return;
  counting_.syncs[message.from] = {instance, message.position.lsn};
  count_commit();
}

// Call it before acknowledged_ moves.
void Replica::tell_other_voters(Message ack) {
  if (acknowledged_ >= std::min(counting_.through, ack.position.lsn) || !is_voter()) return;
  for (const NodeId voter : membership().voters()) {
    ack.to = voter;
    if (voter != id_ && voter != leader_) send(ack);
  }
}

// The leader's rule: see advance_commit().
void Replica::count_commit() {
  if (!awaits_countable() || role_ != Role::kFollower) return;
  if (!is_voter() || !membership_committed()) return;
  absl::InlinedVector<Lsn, 4> synced = {durable_match().lsn};
  for (const auto& [id, sync] : counting_.syncs) {
    if (is_bound(id, sync.instance)) synced.push_back(sync.durable);
  }
  if (synced.size() < majority()) return;
  std::ranges::sort(synced, std::greater<>());
  const Lsn counted = std::min({synced[majority() - 1], counting_.through, matched_});
  if (counted <= commit_.lsn || log_.term_at(counted) != term()) return;
  commit_to(counted);
  counting_.counted = std::max(counting_.counted, counted);
}

// An earlier process of this node may have counted up to what had been countable when this one
// began.
std::optional<Lsn> Replica::counted(Term term) const {
  const std::optional<Lsn>& first = counting_.at_start;
  if (term != this->term() || !is_voter() || !first.has_value() || commit_.lsn < *first)
    return std::nullopt;
  return std::max(counting_.counted, *first);
}

bool Replica::has_heard_commit(Position record) const {
  return (record.term == term() && record.lsn <= leader_commit_) ||
         committed(record).value_or(false);
}

}  // namespace kvorum::replication
