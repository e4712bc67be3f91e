#include "server/cluster/core/standings.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

using storage::NodeId;

void Standings::receive(NodeId from, const peer::Standing& standing) {
  const auto [known, first] = others_.try_emplace(from);
  if (!first && known->second.priority != standing.priority) chosen_term_ = storage::Term{0};
  if (known->second.chosen_term != standing.chosen_term) {
    // Once its term has begun, the choice outlasts a restart of the node that made it.
    const bool in_force = cluster_.started() && leader_was_chosen();
    if (!in_force && chosen_term_ == known->second.chosen_term) chosen_term_ = storage::Term{0};
    chosen_term_ = std::max(chosen_term_, standing.chosen_term);
  }
  known->second = standing;
}

void Standings::link_ready(NodeId peer) const {
  PeerLink* const link = cluster_.ready_link(peer);
  if (link == nullptr) return;
  peer::Standing told = own_;
  if (link->version() < peer::Standing::kRenamedSince) told.renamed.clear();
  link->send(told);
}

void Standings::tick() {
  peer::Standing now = own_;
  // A node that serves no clients leaves leadership to one of the last release, which does.
  const bool serves = cluster_.version() >= storage::kOldestRunningVersion;
  now.priority = serves ? static_cast<uint32_t>(options_.replica_priority) : 0;
  now.announced = options_.replica_announced;
  now.silent.clear();
  if (now.priority != own_.priority) chosen_term_ = storage::Term{0};
  replication::Replica& replica = driver_.replica();
  replica.set_priority(replica.id(), now.priority);
  for (const auto& [id, standing] : others_) replica.set_priority(id, standing.priority);
  for (const auto& [id, progress] : replica.progress()) {
    if (is_silent(id)) now.silent.push_back(id);
  }
  if (now == own_) return;
  own_ = std::move(now);
  announce();
}

void Standings::choose_next_leader() { announce_chosen_term(cluster_.term().next()); }

void Standings::hand_over_ended() {
  if (cluster_.leads()) announce_chosen_term(storage::Term{0});
}

void Standings::announce_chosen_term(storage::Term term) {
  own_.chosen_term = term;
  announce();
}

void Standings::set_declared(uint64_t digest) {
  if (std::exchange(own_.declared, digest) != digest) announce();
}

void Standings::set_renamed(std::vector<std::string> commands) {
  if (own_.renamed == commands) return;
  own_.renamed = std::move(commands);
  announce();
}

void Standings::set_snapshot(peer::Standing::Snapshot state) {
  if (std::exchange(own_.snapshot, state) != state) announce();
}

void Standings::set_data_bytes(uint64_t bytes) {
  if (std::exchange(own_.data_bytes, bytes) != bytes) announce();
}

void Standings::announce_archive_hold(storage::Lsn first, storage::Lsn archives_from) {
  bool changed = std::exchange(own_.archives_from, archives_from) != archives_from;
  if (cluster_.leader() == cluster_.identity().node)
    changed |= std::exchange(own_.archive_hold, first) != first;
  if (changed) announce();
}

bool Standings::has_archive(NodeId member) const {
  if (member == cluster_.identity().node) return !options_.archive.empty();
  const auto other = others_.find(member);
  return other != others_.end() && other->second.archives_from != storage::Lsn{0};
}

bool Standings::any_member_has_archive() const {
  return std::ranges::any_of(
      cluster_.membership().members,
      [this](const replication::Member& each) { return has_archive(each.id); });
}

bool Standings::has_log_from(NodeId member, storage::Lsn record) const {
  const auto other = others_.find(member);
  return other != others_.end() && other->second.archives_from != storage::Lsn{0} &&
         other->second.archives_from <= record;
}

bool Standings::can_archive(NodeId member, storage::Lsn record) const {
  return has_log_from(member, record) && !others_.at(member).witness;
}

std::optional<storage::Lsn> Standings::leaders_archive_hold() const {
  if (cluster_.leader() == storage::kNobody) return std::nullopt;
  if (cluster_.leader() == cluster_.identity().node) return own_.archive_hold;
  const auto leader = others_.find(cluster_.leader());
  return leader == others_.end() ? storage::Lsn{0} : leader->second.archive_hold;
}

void Standings::announce() const {
  for (const auto& [peer, link] : cluster_.links()) link_ready(peer);
}

bool Standings::is_announced(NodeId member) const {
  if (member == cluster_.identity().node) return options_.replica_announced;
  const auto other = others_.find(member);
  return other == others_.end() || other->second.announced;
}

// Progress::active would not do: it is false for a moment after each election, for those that have
// not voted.
bool Standings::is_silent(NodeId member) const {
  if (!cluster_.leads()) {
    const auto leader = others_.find(cluster_.leader());
    return leader != others_.end() && std::ranges::count(leader->second.silent, member) != 0;
  }
  const auto& followers = cluster_.replica().progress();
  const auto row = followers.find(member);
  return row != followers.end() &&
         clock_.monotonic_us() - row->second.heard_us >= cluster_.election_timeout_us();
}

}  // namespace kvorum::server
