// The cluster's links: dials the peers, checks who connects, and handles their messages.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/core/cluster.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/cluster/links/hello_check.h"
#include "server/cluster/links/hello_secret.h"
#include "server/cluster/members/birth.h"
#include "server/engine/keys/key_usage.h"
#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// Rate-limits log lines about unauthenticated peers: at most one in this time.
constexpr int64_t kUnauthenticatedLogIntervalUs = 1'000'000;

}  // namespace

// --- Links.

peer::Hello Cluster::our_hello() const {
  const Options& options = node_.options().values();
  peer::Hello hello;
  hello.version = host_.newest_version();
  hello.cluster_version = started() ? version() : identity_.version;
  hello.cluster_id = options.cluster_id;
  hello.secret = options.cluster_secret;
  hello.node = identity_.node;
  hello.instance = identity_.instance;
  hello.incarnation = identity_.incarnation;
  hello.boot = identity_.boot;
  hello.noted = identity_.version;
  hello.start = start_number_;
  return hello;
}

void Cluster::open_link(NodeId peer, std::vector<std::string> addresses) {
  if (peer == identity_.node || links_.contains(peer)) return;
  PeerLink::Events events;
  events.ready = [this, peer](const peer::Hello& hello) { link_ready(peer, hello); };
  events.refused = [this, peer](std::string_view error) { link_refused(peer, error); };
  events.lost = [this, peer] { link_lost(peer); };
  events.room = [this] { end_turn(); };
  links_[peer] = std::make_unique<PeerLink>(
      host_, PeerLink::Identity{our_hello(), peer, std::move(addresses)}, std::move(events));
}

PeerLink* Cluster::ready_link(NodeId peer) {
  const auto link = links_.find(peer);
  return link == links_.end() || !link->second->ready() ? nullptr : link->second.get();
}

bool Cluster::tells_time(NodeId peer) {
  const PeerLink* link = ready_link(peer);
  return link != nullptr && link->version() >= replication::ClusterTime::kSince;
}

PeerLink* Cluster::member_link(NodeId peer) {
  const auto hello = hellos_.find(peer);
  if (hello == hellos_.end() || hello->second.incarnation != identity_.incarnation) return nullptr;
  return versions_.has_noted(peer, membership().version) ? ready_link(peer) : nullptr;
}

void Cluster::link_ready(NodeId peer, const peer::Hello& hello) {
  hellos_[peer] = hello;
  versions_.met(hello);
  waits_for_add_ = false;
  pause_.link_ready(peer);
  if (birth_ != nullptr) birth_->linked(hello);
  if (replica_ == nullptr) return;
  if (barred_by_ == peer) barred_by_ = NodeId{0};
  tell_members(peer);
  versions_.link_ready(peer);
  orphan_offer_.link_ready(peer);
  subscriber_reports_.link_ready(peer);
  message_sender_.link_ready(peer);
  message_receiver_.link_ready(peer);
  node_.forwarding().link_ready(peer);
  end_turn();
}

void Cluster::link_lost(NodeId peer) {
  hellos_.erase(peer);
  requests_.link_lost(peer);
  busy_nodes_.connection_lost(peer);
  subscriber_reports_.link_lost(peer);
  message_sender_.link_lost(peer);
  if (birth_ != nullptr) birth_->link_lost(peer);
  if (replica_ == nullptr) return;
  replica_->link_lost(peer);
  snapshots_.link_lost(peer);
  node_.forwarding().link_lost(peer);
  read_index_.link_lost(peer);
  orphan_offer_.link_lost(peer);
}

void Cluster::peer_connected(NodeId peer) {
  if (const auto link = links_.find(peer); link != links_.end()) link->second->connected();
}

void Cluster::peer_received(NodeId peer, std::string_view bytes) {
  if (const auto link = links_.find(peer); link != links_.end()) link->second->received(bytes);
}

void Cluster::peer_sent(NodeId peer) {
  if (const auto link = links_.find(peer); link != links_.end()) link->second->sent();
}

void Cluster::peer_closed(NodeId peer, std::string_view reason) {
  if (const auto link = links_.find(peer); link != links_.end()) link->second->closed(reason);
}

// --- Birth.

void Cluster::form(const storage::Identity& identity, replication::Membership seed,
                   std::function<void(const peer::Birth&, bool learner)> born) {
  identity_ = identity;
  for (const replication::Member& member : seed.members) open_link(member.id, {member.address});
  make_birth(std::move(seed), std::nullopt, std::move(born));
}

void Cluster::make_birth(replication::Membership seed, std::optional<peer::Birth> birth,
                         std::function<void(const peer::Birth&, bool learner)> born) {
  Birth::Settings settings{identity_.node, identity_.instance, std::move(seed),
                           identity_.incarnation, identity_.hash_seed};
  Birth::Events events;
  events.send = [this](NodeId peer, const peer::Birth& offered) {
    if (PeerLink* link = ready_link(peer)) link->send(offered);
  };
  events.born = std::move(born);
  if (birth.has_value()) {
    birth_ =
        std::make_unique<Birth>(host_, std::move(settings), std::move(events), *std::move(birth));
  } else {
    birth_ = std::make_unique<Birth>(host_, std::move(settings), std::move(events));
  }
}

// Called in the middle of long work, so it reads and decides nothing.
void Cluster::keep_alive() {
  if (replica_ == nullptr) return;
  const int64_t now_us = host_.monotonic_us();
  const int64_t silent_us = now_us - sign_us_;
  if (silent_us < int64_t{1000} * membership().heartbeat_ms) return;
  silent_us_ = std::max(silent_us_, silent_us);
  sign_us_ = now_us;
  for (const replication::Message& sign : replica_->signs_of_life(now_us, host_.wall_us())) {
    send(sign);
  }
  host_.flush_peers();
}

// --- What comes in.

void Cluster::receive(Session& session, resp::Arguments arguments) {
  if (session.peer != NodeId{0}) return handle_message(session, arguments);
  if (!base::equal_ignoring_case(arguments[1], "hello")) {
    session.writer().error("NOAUTH messages between nodes begin with REPLCONF HELLO");
    return;
  }
  // Until the secret is right, nothing else is decoded. A node alone has no secret to ask for, and
  // one that is still loading does not know which cluster it belongs to.
  absl::Status status;
  if (birth_ == nullptr && links_.empty()) {
    status = absl::UnavailableError("this node belongs to no cluster, or is still loading");
  } else if (!peer::shows_secret(arguments, node_.options().values().cluster_secret)) {
    status = absl::UnauthenticatedError("wrong cluster secret");
  }
  if (status.ok()) return handle_message(session, arguments);
  log_refusal(session, peer::Hello(), base::view(status.message()));
  session.writer().error(peer::refusal(status));
  session.close_when_sent();
}

void Cluster::handle_message(Session& session, resp::Arguments arguments) {
  absl::StatusOr<peer::Message> message = peer::decode(identity_.incarnation, arguments);
  if (!message.ok()) {
    if (session.peer != NodeId{0} || may_log_unauthenticated()) {
      host_.log(LogLevel::kWarning, base::concat("closed the connection of ", session.address, ": ",
                                                 message.status().message()));
    }
    session.writer().error(base::concat("ERR ", message.status().message()));
    session.close_when_sent();
    return;
  }
  // Reports of subscribers come all the time, so they are no sign that an election is under way.
  if (session.peer != NodeId{0} && !std::holds_alternative<peer::Subscribers>(*message)) {
    heard_us_[session.peer] = node_.clock().monotonic_us();
  }
  std::visit([&](auto& each) { handle(session, each); }, *message);
  if (!std::holds_alternative<peer::Members>(*message)) members_before_vote_.erase(session.id);
}

void Cluster::handle(Session& session, const peer::Hello& hello) {
  const peer::Hello ours = our_hello();
  absl::Status status = check_dialler(ours, hello);
  const auto link = links_.find(hello.node);
  if (status.ok() && link != links_.end()) status = link->second->admit(hello);
  if (status.ok()) status = replace_session(session, hello);
  if (absl::IsAborted(status)) close_sessions_of(hello.node, node_.clock().monotonic_us());
  if (!status.ok()) {
    log_refusal(session, hello, base::view(status.message()));
    session.writer().error(peer::refusal(status));
    session.close_when_sent();
    return;
  }
  refusals_.erase(hello.node);
  // It may have become a member since our own link to it came up.
  const auto known_as = hellos_.find(hello.node);
  if (known_as != hellos_.end() && known_as->second.instance == hello.instance) {
    known_as->second.incarnation = hello.incarnation;
  }
  versions_.met(hello);
  session.authenticated = true;
  session.peer = hello.node;
  session.peer_instance = hello.instance;
  session.output.buffer().append(peer::encode_hello_answer(ours));
  if (birth_ != nullptr) birth_->heard(hello);
}

bool Cluster::may_log_unauthenticated() {
  const int64_t now_us = node_.clock().monotonic_us();
  if (now_us < next_unauthenticated_log_us_) return false;
  next_unauthenticated_log_us_ = now_us + kUnauthenticatedLogIntervalUs;
  return true;
}

// Logs the same reason once for each node. If the rate limit drops the line, the next attempt logs
// it. Nodes that have not proven who they are (id 0) are told apart by their host.
void Cluster::log_refusal(const Session& session, const peer::Hello& theirs,
                          std::string_view reason) {
  std::string told(reason);
  if (theirs.node == NodeId{0}) told += session.address.substr(0, session.address.rfind(':'));
  const auto logged = refusals_.find(theirs.node);
  if (logged != refusals_.end() && logged->second == told) return;
  if (!may_log_unauthenticated()) return;
  refusals_[theirs.node] = std::move(told);
  host_.log(LogLevel::kWarning,
            base::concat("refused the peer at ", session.address, ": ", reason));
}

// Each peer has one connection. A second one from the same instance means that the first is dead,
// though the system has not noticed yet. One from another instance means that two nodes have the
// same id.
absl::Status Cluster::replace_session(Session& session, const peer::Hello& hello) {
  for (const auto& [id, other] : node_.sessions()) {
    if (other.get() == &session || other->peer != hello.node) continue;
    if (other->peer_instance != hello.instance) {
      return absl::FailedPreconditionError(
          base::concat("node ", hello.node.value(), " is connected already from ", other->address,
                       " with another data directory"));
    }
    other->close_now();
  }
  return absl::OkStatus();
}

void Cluster::close_sessions_of(NodeId peer, int64_t created_until_us) {
  for (const auto& [id, session] : node_.sessions()) {
    if (session->peer != peer || session->created_us > created_until_us) continue;
    session->close_now();
  }
}

void Cluster::handle(Session& session, const peer::Part& part) {
  // A long append arrives in parts for a while, so a part counts as a sign of the leader. Other
  // messages do not count: a former leader still relays replies.
  if (replica_ != nullptr) {
    advance_time();
    replica_->heard_from_leader(session.peer, replica_->term());
  }
  peer::PartAssembler& assembler = parts_[session.id];
  const absl::StatusOr<bool> whole = assembler.add(part);
  if (!whole.ok()) {
    host_.log(LogLevel::kWarning,
              base::concat("closed the connection of node ", session.peer.value(), ": ",
                           whole.status().message()));
    session.close_now();
    return;
  }
  if (!*whole) return;
  handle_message(session, assembler.arguments());
  assembler.release();
}

void Cluster::session_closed(Session& session) {
  parts_.erase(session.id);
  members_before_vote_.erase(session.id);
  read_index_.session_closed(session);
  if (session.peer == NodeId{0}) return;
  node_.forwarding().peer_session_closed(session);
  read_index_.peer_session_closed(session);
  requests_.peer_session_closed(session);
  busy_nodes_.connection_lost(session.peer);
  orphan_merge_.peer_session_closed(session);
  subscriber_reports_.peer_session_closed(session);
  message_receiver_.peer_session_closed(session);
}

void Cluster::handle(Session& session, replication::Message& message) {
  if (replica_ == nullptr || node_.log().closing()) return;
  message.from = session.peer;
  message.to = identity_.node;
  if (const auto told = members_before_vote_.find(session.id); told != members_before_vote_.end()) {
    message.membership = &told->second.membership;
    message.membership_lsn = told->second.lsn;
  }
  // A leader of an older build sends its own clock, not the cluster's time of day.
  if (message.kind == replication::MessageKind::kAppend && !tells_time(session.peer)) {
    message.wall_us = 0;
  }
  // On a full disk a follower cannot take records, and only notes that the leader is alive. If it
  // answered, the leader would at once send more.
  uint64_t bytes = 0;
  for (const storage::RecordView& record : message.records) bytes += record.bytes.size();
  if (bytes > 0 && (node_.log().disk_full() || node_.persistence().must_wait_for_room(bytes))) {
    replica_->heard_from_leader(message.from, message.term);
    return;
  }
  advance_time();
  const int64_t confirmed_us = confirming_us_ == 0 ? 0 : replica_->reads_until_us();
  replica_->step(message, session.peer_instance);
  do_ready();
  // The answer may have to wait for the disk, and a leader closes the connection of a follower that
  // is silent for long. So this tells it that we are alive.
  PeerLink* const link = held_.empty() ? nullptr : ready_link(session.peer);
  if (link != nullptr && session.peer == leader()) link->send(peer::Gone{});
  if (!leads()) return;
  if (confirming_us_ != 0 && replica_->reads_until_us() > confirmed_us) {
    if (replica_->reads_until_us() >= confirming_us_) confirming_us_ = 0;
    after_commit();  // reads were waiting for this
  }
  node_.log().recent().close_block();
  shipper_.ship(*replica_);
}

void Cluster::handle(Session& session, const peer::DirectoryVersion& noted) {
  versions_.receive(session.peer, noted);
}

void Cluster::directory_version_noted(uint32_t version) {
  identity_.version = version;
  for (const auto& [peer, link] : links_) link->set_next_hello(our_hello());
}

void Cluster::handle(Session& session, const peer::Birth& birth) {
  if (birth_ == nullptr) return;
  if (absl::Status status = birth_->received(birth); !status.ok()) {
    host_.log(LogLevel::kWarning,
              base::concat("node ", session.peer.value(), ": ", status.message()));
  }
}

void Cluster::handle(Session& session, peer::SnapshotChunk& chunk) {
  if (replica_ == nullptr) return;
  advance_time();
  replica_->heard_from_leader(session.peer, chunk.term);
  snapshots_.handle(session.peer, std::move(chunk));
}

void Cluster::handle(Session& session, const peer::SnapshotAck& ack) {
  if (replica_ != nullptr) snapshots_.handle(session.peer, ack);
}

void Cluster::handle(Session& session, const peer::SnapshotWanted& wanted) {
  if (replica_ != nullptr) snapshots_.handle(session.peer, wanted);
}

void Cluster::handle(Session& session, peer::Commands& commands) {
  node_.forwarding().receive(session, std::move(commands));
}

void Cluster::handle(Session& session, const peer::Replies& replies) {
  node_.forwarding().receive(session, replies);
}

void Cluster::handle(Session& session, const peer::Forward& forward) {
  node_.forwarding().receive(session, forward);
}

void Cluster::handle(Session& session, const peer::Relay& relay) {
  node_.forwarding().receive(session, relay);
}

void Cluster::handle(Session& session, const peer::Gone& gone) {
  node_.forwarding().receive(session, gone);
}

void Cluster::handle(Session& session, const peer::Recall& recall) {
  node_.forwarding().receive(session, recall);
}

void Cluster::handle(Session& session, const peer::ReadIndex& request) {
  if (replica_ == nullptr) return;
  advance_time();
  read_index_.receive(session, request);
  do_ready();
}

void Cluster::handle(Session& session, const peer::ReadIndexAck& ack) {
  if (replica_ != nullptr) read_index_.receive(session.peer, ack);
}

void Cluster::handle(Session& session, const peer::Messages& messages) {
  message_receiver_.receive(session, messages);
}

void Cluster::handle(Session& session, const peer::MessagesAck& ack) {
  message_sender_.receive(session.peer, ack);
}

void Cluster::handle(Session&, const peer::Published& published) {
  message_receiver_.receive(published);
}

void Cluster::handle(Session& session, const peer::Subscribers& report) {
  subscriber_reports_.receive(session, report);
}

void Cluster::handle(Session&, const peer::Used& used) {
  if (replica_ != nullptr) KeyUsage::note_reported(node_.keyspace(), used.keys);
}

void Cluster::handle(Session& session, const peer::DigestReport& report) {
  if (replica_ == nullptr) return;
  digests_.report(session.peer, {report.lsn, report.digest});
  if (leads()) look_at_digests();
}

void Cluster::handle(Session& session, const peer::Differs& differs) {
  if (replica_ == nullptr || session.peer != leader()) return;
  differs_ = true;
  host_.log(LogLevel::kError,
            base::concat("ALARM: this node's keyspace differs from the majority's at lsn ",
                         differs.lsn.value(),
                         ": local reads are refused until it has been replaced by the leader's"));
  snapshots_.want_keyspace(differs.lsn);
}

void Cluster::handle(Session& session, const peer::Orphans& orphans) {
  if (replica_ == nullptr) return;
  advance_time();
  orphan_merge_.receive(session, orphans);
}

void Cluster::handle(Session& session, const peer::OrphansAck& ack) {
  if (replica_ != nullptr) orphan_offer_.receive(session.peer, ack);
}

void Cluster::handle(Session& session, const peer::Request& request) {
  requests_.receive(session, request);
}

void Cluster::handle(Session& session, const peer::Answer& answer) {
  requests_.receive(session, answer);
}

void Cluster::handle(Session& session, const peer::Pause& pause) { pause_.receive(session, pause); }

void Cluster::handle(Session& session, const peer::Busy& busy) {
  busy_nodes_.receive(session, busy);
}

// --- Snapshots.

const replication::Membership* Cluster::applied_membership() const {
  const bool lost = lost_membership_lsn_ > replica_->membership_lsn();
  const storage::Lsn lsn = lost ? lost_membership_lsn_ : replica_->membership_lsn();
  if (lsn > node_.log().applied().lsn) return nullptr;
  return lost ? &lost_membership_ : &membership();
}

void Cluster::snapshot_sent(NodeId follower, storage::Position cut) {
  replica_->snapshot_done(follower, true, cut);
  end_turn();
}

void Cluster::snapshot_installed(std::unique_ptr<storage::Keyspace> keyspace,
                                 const storage::SnapshotInfo& info, bool keyspace_only) {
  RecordLog& log = node_.log();
  const storage::Position cut = info.position;
  const bool contains = replica_->log().contains(cut) && cut.lsn <= log.last().lsn &&
                        cut.lsn >= log.recent().base().lsn;
  // This node has applied all of it, but a full disk has cut records off its log: only the log is
  // replaced.
  const bool newer_here = !keyspace_only && cut.lsn <= log.applied().lsn;
  if (cut.lsn > log.applied().lsn) node_.forwarding().forwarder().records_skipped();
  if (!newer_here) node_.replace_keyspace(std::move(keyspace));
  if (keyspace_only) {
    reads_from_ = std::max(reads_from_, log.applied().lsn);
    log.replace_keyspace(node_.keyspace(), cut, info.hlc);
    differs_ = false;
  } else {
    if (!contains) {
      node_.fail_gates();
      message_sender_.forget_above(log.commit().lsn);
    }
    log.install(node_.keyspace(), cut, info.hlc, contains);
    replication::Membership membership;
    CHECK(replication::decode_membership(info.membership, membership));
    replica_->installed(cut, membership, cut.lsn, contains);
  }
  node_.keyspace().keep_tombstones(this->membership().merges(), log.applied_hlc());
  end_turn();
}

}  // namespace kvorum::server
