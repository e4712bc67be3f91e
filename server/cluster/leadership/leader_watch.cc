#include "server/cluster/leadership/leader_watch.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"

namespace kvorum::server {

using replication::Role;
using storage::NodeId;

namespace {

// So long without a leader is logged as an alarm: a normal election takes much less.
constexpr int64_t kLeaderlessUs = 5'000'000;
constexpr int64_t kReportIntervalUs = 500'000;
constexpr int64_t kReportLifeUs = 4 * kReportIntervalUs;

// "node 3 has …; ", or nothing.
std::string clause_about(const std::vector<NodeId>& nodes, std::string_view of_one,
                         std::string_view of_several) {
  if (nodes.empty()) return {};
  std::string text = nodes.size() == 1 ? "node" : "nodes";
  for (const NodeId node : nodes) text += base::concat(" ", node.value());
  return base::concat(text, " ", nodes.size() == 1 ? of_one : of_several, "; ");
}

std::string cause_and_remedy(const replication::BlockingVoters& found) {
  constexpr std::string_view kDoubt = "may have lost acknowledged writes";
  return base::concat(
      clause_about(found.replaced, "has a new data directory", "have new data directories"),
      clause_about(found.doubtful, kDoubt, kDoubt),
      "put the original directories back, or restore the whole cluster with kvorum-wal restore "
      "(docs/operate/troubleshooting.md, A majority is lost for good)");
}

}  // namespace

void LeaderWatch::start(int64_t now_us) {
  leader_lost_us_ = now_us;
  outage_watch_.start(now_us);
}

void LeaderWatch::role_changed() {
  log_election();
  if (cluster_.leader() != NodeId{0}) {
    leader_lost_us_ = 0;
    has_had_leader_ = true;
  } else if (leader_lost_us_ == 0) {
    leader_lost_us_ = clock_.monotonic_us();
  }
}

// Logs the steps of an election: a line for each change of leader or term.
void LeaderWatch::log_election() {
  if (cluster_.elected() == shown_leader_ && cluster_.term() == shown_term_) return;
  const uint64_t term = cluster_.term().value();
  std::string line = base::concat("term ", term, ": ");
  switch (cluster_.replica().role()) {
    case Role::kLeader:
      line += base::concat(cluster_.is_witness()
                               ? "this witness is the caretaker until a data node has caught up"
                               : "leading",
                           ", log ends at lsn ", log_.last().lsn.value());
      break;
    case Role::kPreCandidate:
      line += cluster_.replica().campaigns_early() ? "the leader's connection has ended"
                                                   : "no message from a leader";
      line += ", starting a pre-vote";
      break;
    case Role::kCandidate:
      line += "campaigning";
      break;
    case Role::kFollower:
      if (cluster_.elected() == NodeId{0}) {
        line += "no leader";
      } else if (cluster_.is_witness(cluster_.elected())) {
        line += base::concat("getting the log from the witness, node ", cluster_.elected().value());
      } else {
        line += base::concat("following node ", cluster_.leader().value(), " (",
                             cluster_.leader_address(), ")");
      }
      break;
  }
  shown_leader_ = cluster_.elected();
  shown_term_ = cluster_.term();
  host_.log(LogLevel::kInfo, line);
}

void LeaderWatch::log_missing_leader() {
  const int64_t now_us = clock_.monotonic_us();
  if (leader_lost_us_ == 0) {
    if (leaderless_us_ == 0) return;
    const int64_t seconds = (now_us - std::exchange(leaderless_us_, 0)) / 1'000'000;
    host_.log(LogLevel::kInfo, base::concat("there is a leader again, after ", seconds, " s"));
    return;
  }
  const int64_t limit_us = std::max(kLeaderlessUs, 4 * cluster_.election_timeout_us());
  if (leaderless_us_ != 0 || cluster_.removed() || now_us - leader_lost_us_ < limit_us) return;
  leaderless_us_ = leader_lost_us_;
  host_.log(LogLevel::kError,
            base::concat("ALARM: no leader for ", limit_us / 1'000'000,
                         " s: check the other nodes and the network. Voters that do not answer: ",
                         silent_voters()));
}

void LeaderWatch::update_cannot_elect() {
  if (leader_lost_us_ == 0 || cluster_.removed()) {
    reports_.clear();
    return cluster_.set_why_cannot_elect({});
  }
  const int64_t now_us = clock_.monotonic_us();
  if (now_us - std::max(reported_us_, leader_lost_us_) >= kReportIntervalUs) {
    reported_us_ = now_us;
    const peer::Leaderless report{cluster_.replica().voter_state()};
    for (const auto& [id, link] : cluster_.links()) cluster_.send_to(id, report);
  }
  if (!cluster_.outage()) return cluster_.set_why_cannot_elect({});
  replication::VoterStates others;
  for (const auto& [id, report] : reports_) {
    if (now_us - report.arrived_us < kReportLifeUs) others.emplace(id, report.state);
  }
  const auto found = cluster_.replica().blocking_voters(std::move(others));
  std::string why = found.has_value() ? cause_and_remedy(*found) : "";
  if (!why.empty() && why != cluster_.why_cannot_elect()) {
    host_.log(LogLevel::kError, base::concat("ALARM: no leader can ever be elected: ", why));
  }
  cluster_.set_why_cannot_elect(std::move(why));
}

bool LeaderWatch::update_outage() {
  const int64_t now_us = clock_.monotonic_us();
  const int64_t timeout_us = cluster_.election_timeout_us();
  const bool led = cluster_.leads() || cluster_.ready_link(cluster_.leader()) != nullptr;
  const bool elects = cluster_.leader() == NodeId{0};
  const bool majority_heard =
      elects && voters_heard_since(now_us - 2 * timeout_us) >= cluster_.voters() / 2 + 1;
  outage_watch_.look(
      {.now_us = now_us,
       .election_timeout_us = timeout_us,
       .led = led,
       .heard_us = cluster_.leads() ? cluster_.replica().majority_heard_us() : leader_heard_us(),
       .majority_heard = majority_heard});
  if (outage_watch_.outage() == cluster_.outage()) return false;
  cluster_.set_outage(outage_watch_.outage());
  return true;
}

// Any node forwards to its leader, so one of the majority will do. The choice changes every second,
// as a silent node may be dead.
const replication::Member* LeaderWatch::stand_in() const {
  if (!cluster_.started() || !(cluster_.removed() || cluster_.outage())) return nullptr;
  const int64_t now_us = clock_.monotonic_us();
  std::vector<const replication::Member*> candidates;
  for (const replication::Member& member : cluster_.membership().members) {
    if (!member.voter || member.id == cluster_.identity().node) continue;
    const auto link = cluster_.links().find(member.id);
    if (link != cluster_.links().end() && link->second->nobody_listens()) continue;
    const auto report = reports_.find(member.id);  // that it has no leader either
    if (report != reports_.end() && now_us - report->second.arrived_us < kReportLifeUs) continue;
    if (member.id == cluster_.leader()) return &member;
    candidates.push_back(&member);
  }
  if (candidates.size() <= (cluster_.removed() ? 0 : cluster_.voters() / 2)) return nullptr;
  std::erase_if(candidates, [&](const auto* member) { return cluster_.is_witness(member->id); });
  if (candidates.empty()) return nullptr;
  return candidates[static_cast<size_t>(now_us / 1'000'000) % candidates.size()];
}

// Includes this node.
size_t LeaderWatch::voters_heard_since(int64_t since_us) const {
  const std::vector<NodeId> voters = cluster_.membership().voters();
  return static_cast<size_t>(std::count_if(voters.begin(), voters.end(), [&](NodeId voter) {
    return voter == cluster_.identity().node || sessions_.heard_us(voter) > since_us;
  }));
}

// Voters that were not heard from since the leader was lost.
std::string LeaderWatch::silent_voters() const {
  std::string silent;
  for (const NodeId voter : cluster_.membership().voters()) {
    const bool heard =
        voter == cluster_.identity().node || sessions_.heard_us(voter) > leader_lost_us_;
    if (!heard) silent += base::concat(" ", voter.value());
  }
  return silent.empty() ? "none" : silent.substr(1);
}

}  // namespace kvorum::server
