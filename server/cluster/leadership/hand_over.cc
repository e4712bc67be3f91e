#include "server/cluster/leadership/hand_over.h"

#include "base/check.h"

namespace kvorum::server {

using replication::Readiness;
using replication::Replica;
using storage::NodeId;

namespace {

// A voter that cannot catch up within moments would only keep writes waiting.
absl::Status check(const Replica& replica, NodeId to, const HandOver::Excluded& excluded) {
  if (replica.is_witness(to))
    return absl::FailedPreconditionError("FAILOVER target is a witness, which cannot lead.");
  const Readiness readiness = excluded.contains(to) ? Readiness::kAway : replica.readiness(to);
  if (readiness == Readiness::kReady) return absl::OkStatus();
  return absl::UnavailableError(readiness == Readiness::kAway
                                    ? "FAILOVER target replica is not online."
                                    : "FAILOVER target replica is too far behind.");
}

}  // namespace

absl::Status HandOver::begin(Replica& replica, const Request& request, const Excluded& excluded,
                             int64_t now_us) {
  CHECK(!in_progress_ && replica.leading());
  if (request.to != NodeId{0}) {
    if (absl::Status status = check(replica, request.to, excluded); !status.ok()) return status;
  }
  request_ = request;
  const bool waits = pausing(now_us) && term_ == replica.term() && !request.force;
  const bool has_target = target(replica, excluded) != NodeId{0};
  if (!has_target && replica.successor(excluded) != NodeId{0}) {
    return absl::UnavailableError(
        "FAILOVER requires a replica whose replica-priority is not 0, online and caught up. "
        "FAILOVER TO can name one with priority 0.");
  }
  if (!has_target || (!waits && !attempt(replica, excluded, now_us))) {
    return absl::UnavailableError("FAILOVER requires a replica that is online and has caught up.");
  }
  term_ = replica.term();
  deadline_us_ = (waits ? next_us_ : now_us) +
                 (request.timeout_us == 0 ? replica.election_timeout_us() : request.timeout_us);
  in_progress_ = true;
  hurried_ = false;
  return absl::OkStatus();
}

NodeId HandOver::target(const Replica& replica, Excluded excluded) const {
  if (request_.to != NodeId{0}) return request_.to;
  for (const auto& [id, progress] : replica.progress()) {
    if (request_.needs_priority && replica.priority(id) == 0) excluded.insert(id);
  }
  return replica.successor(excluded);
}

bool HandOver::attempt(Replica& replica, const Excluded& excluded, int64_t now_us) {
  if (!replica.transfer(target(replica, excluded))) return false;
  next_us_ = now_us + 2 * replica.election_timeout_us();
  return true;
}

void HandOver::abort(Replica& replica) {
  give_up(replica);
  // The next FAILOVER need not wait. Replica still backs off from the target, as after a failure.
  next_us_ = 0;
}

void HandOver::give_up(Replica& replica) {
  CHECK(in_progress_);
  in_progress_ = false;
  replica.abort_transfer();
}

void HandOver::tick(Replica& replica, const Excluded& excluded, int64_t now_us) {
  if (!in_progress_) return;
  if (!replica.leading() || replica.term() != term_) {
    in_progress_ = false;
  } else if (request_.to != NodeId{0} && !check(replica, request_.to, excluded).ok()) {
    give_up(replica);
  } else if (replica.transfer_announced()) {
    // The target is campaigning, whatever the deadline says.
    next_us_ = now_us + replica.election_timeout_us();
  } else if (now_us < deadline_us_) {
    if (!replica.transferring() && !pausing(now_us)) attempt(replica, excluded, now_us);
  } else if (!request_.force) {
    give_up(replica);
  } else if (!hurried_) {
    hurried_ = true;
    if (!replica.transferring()) attempt(replica, excluded, now_us);
    replica.hurry_transfer();
  } else if (!replica.transferring()) {
    in_progress_ = false;
  }
}

std::string_view HandOver::state(const Replica& replica) const {
  if (!in_progress_ && !replica.transferring()) return "no-failover";
  return replica.transfer_announced() ? "failover-in-progress" : "waiting-for-sync";
}

}  // namespace kvorum::server
