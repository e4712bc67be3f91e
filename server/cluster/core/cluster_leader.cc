// Who leads, as this node sees it: logs elections, and decides what to do while there is no leader.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/node.h"

namespace kvorum::server {

using replication::Role;
using storage::NodeId;

namespace {

// Elections take less, unless something is wrong.
constexpr int64_t kLeaderlessUs = 5'000'000;

}  // namespace

ClusterStatus Cluster::status() const {
  if (!started()) return {};
  return {.started = true,
          .removed = removed_,
          .only_voter = only_voter(),
          .voters = voters_,
          .members = membership().members.size(),
          .write_quorum = membership().write_quorum,
          .version = version(),
          .time_unknown = time_unknown(),
          .transferring = transferring(),
          .being_removed = being_removed()};
}

// Has to be called after everything that changes the status; the simulator checks that.
void Cluster::update_status() { node_.set_cluster_status(status()); }

// Logs the steps of an election: a line for each change of leader or term.
void Cluster::log_election() {
  if (replica_->leader() == shown_leader_ && replica_->term() == shown_term_) return;
  const uint64_t term = replica_->term().value();
  std::string line = base::concat("term ", term, ": ");
  switch (replica_->role()) {
    case Role::kLeader:
      line += base::concat("leading, log ends at lsn ", node_.log().last().lsn.value());
      break;
    case Role::kPreCandidate:
      line += "no leader heard of, asking whether an election would be won";
      break;
    case Role::kCandidate:
      line += "campaigning";
      break;
    case Role::kFollower:
      if (replica_->leader() == NodeId{0}) {
        line += "no leader";
      } else {
        line += base::concat("following node ", replica_->leader().value(), " (", leader_address(),
                             ")");
      }
      break;
  }
  shown_leader_ = replica_->leader();
  shown_term_ = replica_->term();
  host_.log(LogLevel::kInfo, line);
}

// Logs an alarm, once, when there has been no leader for too long, and a line when there is one
// again.
void Cluster::log_missing_leader() {
  const int64_t now_us = node_.clock().monotonic_us();
  if (leader_lost_us_ == 0) {
    if (leaderless_us_ == 0) return;
    const int64_t seconds = (now_us - std::exchange(leaderless_us_, 0)) / 1'000'000;
    host_.log(LogLevel::kInfo, base::concat("there is a leader again, after ", seconds, " s"));
    return;
  }
  const int64_t limit_us =
      std::max(kLeaderlessUs, int64_t{4000} * membership().election_timeout_ms);
  if (leaderless_us_ != 0 || removed_ || now_us - leader_lost_us_ < limit_us) return;
  leaderless_us_ = leader_lost_us_;
  host_.log(LogLevel::kError, base::concat("ALARM: no leader heard of for ", limit_us / 1'000'000,
                                           " s; silent voters: ", silent_voters()));
}

void Cluster::update_outage() {
  const int64_t now_us = node_.clock().monotonic_us();
  const int64_t timeout_us = int64_t{1000} * membership().election_timeout_ms;
  const bool led = leads() || ready_link(leader()) != nullptr;
  const bool elects = leader() == NodeId{0};
  const bool majority_heard =
      elects && voters_heard_since(now_us - 2 * timeout_us) >= voters_ / 2 + 1;
  const bool before = outage();
  outage_watch_.look({.now_us = now_us,
                      .election_timeout_us = timeout_us,
                      .led = led,
                      .heard_us = leads() ? replica_->majority_heard_us() : leader_heard_us(),
                      .majority_heard = majority_heard});
  if (outage() == before) return;
  // Others may still commit what was executed here, but nobody knows when: the replies that wait
  // for it become errors.
  if (outage()) {
    message_sender_.forget_above(node_.log().commit().lsn);
    node_.fail_gates();
  }
  read_index_.wake_all();
  node_.waits().wake_all();
}

bool Cluster::may_stop(bool patient) {
  const RecordLog& log = node_.log();
  // No other node can commit the end of this log.
  if (leads_alone()) return log.idle();
  const int64_t now_us = node_.clock().monotonic_us();
  if (patient || patient_us_ == 0) patient_us_ = now_us;
  if (leads()) {
    led_us_ = now_us;
    if (!patient) {
      step_down();
    } else if (!replica_->transferring()) {
      transfer(NodeId{0});
    }
    return false;
  }
  // Until the other nodes have heard of the new leader, they forward commands here. This node stays
  // to refuse them, so that they are sent to the new leader. Without an answer their outcome would
  // be unknown.
  const bool known = now_us - led_us_ >= int64_t{2000} * membership().heartbeat_ms;
  Forwarding& forwarding = node_.forwarding();
  if (!patient) forwarding.forwarder().hurry();
  const RemoteSessions& remote = forwarding.remote_sessions();
  // What was taken for a client has to reach it. That is worth waiting as long as a write may take.
  const bool owes = node_.gates().any() || forwarding.forwarder().anything_under_way() ||
                    message_sender_.confirmed() != UINT64_MAX ||
                    std::any_of(links_.begin(), links_.end(),
                                [&](const auto& row) { return remote.owes_replies(row.first); });
  const bool overdue = now_us - patient_us_ >= 1000 * node_.options().values().write_timeout_ms;
  if (!known || (owes && !overdue) || (patient && !remote.streams_ended())) return false;
  message_sender_.give_up();
  return log.quiet() && !log.wal().truncation_pending();
}

// If our messages reach a follower, but its messages do not reach us, it goes on sending commands
// that never arrive, and waits for the answers. Closing its connection tells it.
void Cluster::hang_up_on_the_silent() {
  const int64_t limit_us =
      node_.clock().monotonic_us() - int64_t{3000} * membership().election_timeout_ms;
  for (const auto& [peer, progress] : replica_->progress()) {
    const int64_t heard = std::max(progress.heard_us, heard_us(peer));
    if (heard <= limit_us && member_link(peer) != nullptr) close_sessions_of(peer, limit_us);
  }
}

int64_t Cluster::heard_us(NodeId peer) const {
  const auto heard = heard_us_.find(peer);
  return heard == heard_us_.end() ? 0 : heard->second;
}

// Includes this node.
size_t Cluster::voters_heard_since(int64_t since_us) const {
  const std::vector<NodeId> voters = membership().voters();
  return static_cast<size_t>(std::count_if(voters.begin(), voters.end(), [&](NodeId voter) {
    return voter == identity_.node || heard_us(voter) > since_us;
  }));
}

// Voters that were not heard from since the leader was lost.
std::string Cluster::silent_voters() const {
  std::string silent;
  for (const NodeId voter : membership().voters()) {
    const bool heard = voter == identity_.node || heard_us(voter) > leader_lost_us_;
    if (!heard) silent += base::concat(" ", voter.value());
  }
  return silent.empty() ? "none" : silent.substr(1);
}

}  // namespace kvorum::server
