#include "server/cluster/members/handshake.h"

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "base/text.h"
#include "server/cluster/links/hello_check.h"
#include "server/cluster/links/secrets.h"
#include "server/cluster/members/birth.h"
#include "server/engine/access/safe_login.h"

namespace kvorum::server {

using storage::kNobody;
using storage::NodeId;

namespace {

// The incarnation of a node that belongs to no cluster yet.
constexpr storage::Incarnation kNoIncarnation{};
// Rate-limits log lines about unauthenticated peers: at most one in this time.
constexpr int64_t kUnauthenticatedLogIntervalUs = 1'000'000;

}  // namespace

peer::Hello Handshake::our_hello() const {
  const storage::Identity& identity = cluster_.identity();
  peer::Hello hello;
  hello.version = host_.newest_version();
  hello.cluster_version = cluster_.started() ? cluster_.version() : identity.version;
  hello.cluster_id = options_.cluster_id;
  hello.secret = options_.cluster_secret;
  hello.node = identity.node;
  hello.instance = identity.instance;
  hello.incarnation = identity.incarnation;
  hello.boot = identity.boot;
  hello.noted = identity.version;
  hello.start = start_number_;
  return hello;
}

std::optional<peer::Hello> Handshake::receive(Session& session, resp::Arguments arguments,
                                              bool founded) {
  if (!base::equal_ignoring_case(arguments[1], "hello")) {
    session.writer().error("NOAUTH messages between nodes begin with REPLCONF HELLO");
    return std::nullopt;
  }
  const StartProbe::Found self{start_number_, cluster_.leader() != kNobody};
  if (const auto reply = StartProbe::reply_to(arguments, cluster_.identity(), self)) {
    session.writer().integer(*reply);
    return std::nullopt;
  }
  // The rest of the transaction would run as a peer's before the host has checked the connection.
  if (session.inside.any()) {
    session.writer().error("ERR REPLCONF HELLO is not allowed inside a transaction");
    return std::nullopt;
  }
  // A standalone node has no secret to ask for, and one that is still loading does not know which
  // cluster it belongs to.
  if (!founded && links_.all().empty()) {
    if (cluster_.started()) {
      refuse(session, peer::Hello(), absl::UnavailableError("this node belongs to no cluster"));
    } else {
      session.writer().error(base::concat("ERR ", peer::kStillLoading));
      session.close_when_sent();
    }
    return std::nullopt;
  }
  if (const absl::Status status = peer::check_release(arguments); !status.ok()) {
    refuse(session, peer::Hello(), status);
    return std::nullopt;
  }
  // Until the secret is right, nothing else is decoded.
  const std::optional<peer::Proof> proof = authenticate(session, arguments);
  if (!proof.has_value()) return std::nullopt;
  absl::StatusOr<peer::Message> message = peer::decode({}, arguments);
  if (!message.ok()) {
    refuse_malformed(session, message.status());
    return std::nullopt;
  }
  peer::Hello& hello = std::get<peer::Hello>(*message);
  if (!accept(session, hello, *proof)) return std::nullopt;
  return std::move(hello);
}

// nullopt: the session has been answered, with a challenge or an error.
std::optional<peer::Proof> Handshake::authenticate(Session& session, resp::Arguments arguments) {
  const auto challenge = challenges_.extract(session.id);  // one try for each
  if (!challenge.empty()) {
    for (const std::string& secret : cluster_secrets(options_)) {
      if (auto proof = peer::Proof::check(secret, challenge.mapped(), arguments)) return proof;
    }
  } else if (peer::asks_for_challenge(arguments)) {
    const std::string& nonce = challenges_[session.id] = peer::draw_nonce(host_);
    session.writer().simple_string(base::concat(peer::kChallenge, nonce));
    return std::nullopt;
  }
  refuse(session, peer::Hello(), absl::UnauthenticatedError(std::string(peer::kWrongSecret)));
  return std::nullopt;
}

bool Handshake::accept(Session& session, const peer::Hello& hello, const peer::Proof& proof) {
  const peer::Hello ours = our_hello();
  if (proof.dialled() == ours.node) note_other_cluster(ours, hello);
  if (cluster_.started() && hello.incarnation == ours.incarnation && hello.node != ours.node &&
      cluster_.membership().find(hello.node) != nullptr) {
    whereabouts_.note_process(hello);
  }
  absl::Status status = check_dialler(ours, hello);
  // Whoever answers at another node's address could pass our challenge on, and the proof back.
  if (status.ok() && proof.dialled() != ours.node) {
    status = absl::FailedPreconditionError(base::concat(
        "node id ", proof.dialled().value(), " expected, ", ours.node.value(), " answered"));
  }
  if (status.ok()) status = check_instance(hello);
  PeerLink* link = links_.find(hello.node);
  if (status.ok()) status = check_protected_mode(session, hello, link);
  if (status.ok() && link != nullptr) status = link->admit(hello);
  if (status.ok()) status = sessions_.replace(session, hello);
  if (absl::IsAborted(status)) sessions_.close_of(hello.node, clock_.monotonic_us());
  if (!status.ok()) {
    refuse(session, hello, status, proof);
    return false;
  }
  refusals_.erase(hello.node);
  links_.note_incarnation(hello);
  versions_.met(hello);
  session.authenticated = true;
  session.peer = hello.node;
  session.peer_instance = hello.instance;
  session.output.buffer().append(proof.answer(ours));
  return true;
}

bool Handshake::replaces_member(const peer::Hello& theirs) const {
  if (!cluster_.started()) return false;
  const replication::Member* member = cluster_.membership().find(theirs.node);
  if (member == nullptr || member->instance == theirs.instance) return false;
  // The others may have admitted it while this node was down, and it may be their leader now.
  const auto& told = member_links_.newest_members();
  if (told.has_value() && told->lsn > cluster_.replica().membership_lsn()) {
    const replication::Member* newer = told->membership.find(theirs.node);
    if (newer != nullptr && newer->instance == theirs.instance) return false;
  }
  return true;
}

// Without a secret, only its address tells a wiped member from a stranger. PeerLink::admit() then
// checks that the process at that address is the dialler.
absl::Status Handshake::check_protected_mode(const Session& session, const peer::Hello& theirs,
                                             const PeerLink* link) const {
  const bool guarded =
      options_.protected_mode && !session.connection.loopback && lacks_secret(options_);
  if (!guarded || !replaces_member(theirs) || (link != nullptr && link->ready()))
    return absl::OkStatus();
  // It may be the leader, and wait in the same way for this node to answer.
  if (cluster_.leader() == kNobody && theirs.incarnation != kNoIncarnation) return absl::OkStatus();
  return absl::FailedPreconditionError(
      base::concat("node ", theirs.node.value(),
                   " has a new data directory: in protected mode and without a cluster-secret, it "
                   "is admitted once it answers at that member's address"));
}

absl::Status Handshake::check_instance(const peer::Hello& theirs) const {
  if (!replaces_member(theirs)) return absl::OkStatus();
  const std::string why = why_secret_is_needed(options_, users_);
  if (why.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(base::concat(
      "node ", theirs.node.value(), " has a new data directory, and is not admitted: ", why));
}

// Of two clusters, the older one dials nodes that do not know the dialler: it has grown beyond what
// their files list. A cluster that was restored, or whose members were changed, is meant to exist.
void Handshake::note_other_cluster(const peer::Hello& ours, const peer::Hello& theirs) {
  const bool other = theirs.cluster_id == ours.cluster_id && theirs.incarnation != kNoIncarnation &&
                     theirs.incarnation != ours.incarnation;
  if (!other || !cluster_.started() || cluster_.membership().find(theirs.node) != nullptr) return;
  if (cluster_.membership().members != empty_founders_) return;
  if (!hears_other_cluster()) {
    host_.log(LogLevel::kError,
              base::concat(
                  "ALARM: there are two clusters with this cluster id: node ", theirs.node.value(),
                  " of the other one lists this node as a member, so this one serves no clients. "
                  "To join the other cluster, restart this cluster's nodes with empty directories "
                  "while the other is up. If the other is obsolete, stop it instead"));
  }
  other_cluster_until_us_ = clock_.monotonic_us() + 3 * PeerLink::kMaxBackoffUs;
}

void Handshake::set_birth(const peer::Birth& birth) {
  const auto founding = founding_membership(birth);
  // A founder that brings data is the only voter.
  if (founding.ok() && founding->voter_count() > 1) empty_founders_ = founding->members;
}

absl::Status Handshake::check_dialler(const peer::Hello& ours, const peer::Hello& theirs) const {
  if (const auto out = shut_out_.find(theirs.instance); out != shut_out_.end()) return out->second;
  std::vector<NodeId> known;
  for (const auto& [peer, link] : links_.all()) {
    if (!member_links_.closing(peer)) known.push_back(peer);
  }
  const bool unknown = std::find(known.begin(), known.end(), theirs.node) == known.end();
  const bool judged = ours.incarnation != kNoIncarnation || theirs.incarnation != kNoIncarnation;
  if (unknown && judged) known.push_back(theirs.node);
  absl::Status status = peer::check_hello(ours, theirs, known);
  return status.ok() && unknown ? check_unknown_node(theirs) : status;
}

// Whether to let in a node that this node does not know as a member. It belongs to this cluster, or
// to none. Its membership may be newer than ours, so while this node has no leader it lets the
// other one in: that may be the next leader.
absl::Status Handshake::check_unknown_node(const peer::Hello& theirs) const {
  if (cluster_.identity().incarnation == kNoIncarnation) return absl::OkStatus();
  const std::string id = std::to_string(theirs.node.value());
  if (cluster_.started() && member_links_.may_be_copy() &&
      cluster_.membership().find(theirs.node) != nullptr) {
    return absl::FailedPreconditionError(
        base::concat("node id ", id, " is missing in the peers of node ",
                     cluster_.identity().node.value(), ", whose addresses are all new"));
  }
  if (theirs.incarnation == kNoIncarnation) {
    return absl::FailedPreconditionError(
        base::concat("node id ", id, " is not a member: add it with MEMBER ADD"));
  }
  // The leader that this node follows is a member, even if that membership has not arrived here
  // yet.
  if (cluster_.started() && (cluster_.leader() == kNobody || cluster_.leader() == theirs.node)) {
    return absl::OkStatus();
  }
  if (!cluster_.started() || !cluster_.replica().membership_committed()) {
    return absl::FailedPreconditionError(
        base::concat("node id ", id, " is not known here as a member"));
  }
  return absl::NotFoundError(base::concat("node id ", id, " is no member of the cluster"));
}

void Handshake::refuse(Session& session, const peer::Hello& theirs, const absl::Status& status,
                       const std::optional<peer::Proof>& proof) {
  log_refusal(session, theirs, base::view(status.message()));
  const std::string error = peer::refusal(status);
  session.writer().error(proof.has_value() ? proof->refusal(error) : error);
  session.close_when_sent();
}

// Closing alone would not do: each connection makes the other node dial again at once.
void Handshake::shut_out(Session& session, absl::Status reason) {
  shut_out_[session.peer_instance] = std::move(reason);
  session.close_now();
}

void Handshake::refuse_malformed(Session& session, const absl::Status& status) {
  if (session.peer != kNobody || may_log_unauthenticated()) {
    host_.log(LogLevel::kWarning, base::concat("closed the connection of ",
                                               session.connection.address, ": ", status.message()));
  }
  session.writer().error(base::concat("ERR ", status.message()));
  session.close_when_sent();
}

// Logs the same reason once for each node. If the rate limit drops the line, the next attempt logs
// it. Nodes that have not proven who they are (id 0) are told apart by their host.
void Handshake::log_refusal(const Session& session, const peer::Hello& theirs,
                            std::string_view reason) {
  std::string told(reason);
  if (theirs.node == NodeId{0})
    told += session.connection.address.substr(0, session.connection.address.rfind(':'));
  const auto logged = refusals_.find(theirs.node);
  if (logged != refusals_.end() && logged->second == told) return;
  if (!may_log_unauthenticated()) return;
  refusals_[theirs.node] = std::move(told);
  host_.log(LogLevel::kWarning,
            base::concat("refused the peer at ", session.connection.address, ": ", reason));
}

bool Handshake::may_log_unauthenticated() {
  const int64_t now_us = clock_.monotonic_us();
  if (now_us < next_unauthenticated_log_us_) return false;
  next_unauthenticated_log_us_ = now_us + kUnauthenticatedLogIntervalUs;
  return true;
}

}  // namespace kvorum::server
