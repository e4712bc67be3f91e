#include "server/cluster/core/cluster.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/node.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"

namespace kvorum::server {

using replication::Message;
using replication::Ready;
using replication::Replica;
using storage::HardState;
using storage::Lsn;
using storage::NodeId;
using storage::Position;

namespace {

// Records applied in one turn of a follower's loop.
constexpr size_t kAppliedPerTurn = 2000;
// How often the nodes compare their keyspaces.
constexpr int64_t kDigestIntervalUs = 1'000'000;
// Time between two calls of advance_time(). What goes beyond it counts as a pause.
constexpr int64_t kUsualTurnUs = 50'000;

// The newest record that a majority of voters has on disk without this node's; 0: there is none.
Lsn durable_elsewhere(const Replica& replica, size_t majority) {
  std::vector<Lsn> others;
  for (const auto& [id, progress] : replica.progress()) {
    if (progress.counts) others.push_back(progress.match.lsn);
  }
  if (others.size() < majority) return Lsn{0};
  std::sort(others.begin(), others.end(), std::greater<>());
  return others[majority - 1];
}

}  // namespace

Cluster::Cluster(Node& node)
    : node_(node),
      host_(node.host()),
      start_number_(host_.random() >> 16),
      shipper_(
          host_, node.log(), [this](NodeId peer) { return member_link(peer); },
          [this] { end_turn(); }),
      snapshots_(node, *this),
      read_index_(node),
      message_receiver_(node),
      versions_(node),
      orphan_merge_(node),
      orphan_offer_(node, orphan_merge_),
      subscriber_reports_(node),
      message_sender_(node, subscriber_reports_) {}

Cluster::~Cluster() = default;

void Cluster::start(ClusterStart start) {
  identity_ = start.identity;
  if (birth_ != nullptr) {
    // Peers that have dialled us may have heard that we belong to no cluster. Closing the
    // connections makes them ask again.
    for (const auto& [id, session] : node_.sessions()) {
      if (session->peer != NodeId{0}) session->close_now();
    }
  }
  if (birth_ == nullptr && start.birth.has_value()) {
    make_birth(start.membership, std::move(start.birth), nullptr);
  }
  replication::ReplicaStart replica;
  replica.id = identity_.node;
  replica.instance = identity_.instance;
  replica.seed = host_.random();
  replica.now_us = host_.monotonic_us();
  replica.hard_state = start.hard_state;
  replica.log = std::move(start.log);
  replica.commit = start.commit;
  replica.membership = std::move(start.membership);
  replica.membership_lsn = start.membership_lsn;
  replica.earlier_membership = std::move(start.earlier_membership);
  replica.earlier_membership_lsn = start.earlier_membership_lsn;
  replica.newborn = start.newborn;
  replica.claim = start.claim;
  replica.claim_unknown = start.claim_unknown;
  replica.cut_by_damage = start.cut_by_damage;
  replica.known_membership = start.known_membership;
  replica.commit_news_delay_us = host_.soon_us();
  replica.lease_based_reads = node_.options().values().lease_based_reads;
  if (replica.membership.version >= replication::ClusterTime::kSince) {
    replica.log_time_us = static_cast<int64_t>(start.log_time_ms) * 1000;
  }
  replica_ = std::make_unique<Replica>(std::move(replica));
  advanced_us_ = leader_lost_us_ = host_.monotonic_us();
  outage_watch_.start(advanced_us_);
  doubted_ = replica_->doubtful();
  for (const auto& [peer, link] : links_) link->set_hello(our_hello());
  do_membership_change();
  warn_of_damage();
  orphan_offer_.start();
  update_status();
  tick();
}

void Cluster::options_changed() {
  if (replica_ == nullptr) return;
  replica_->set_lease_based_reads(node_.options().values().lease_based_reads);
}

// --- Time.

int64_t Cluster::read_clocks(int64_t monotonic_us, int64_t wall_us) {
  if (replica_ == nullptr) return std::max<int64_t>(wall_us, 0);
  replica_->read_clocks(monotonic_us, wall_us);
  if (time_unknown() != node_.cluster_status().time_unknown) update_status();
  return replica_->time().now_us();
}

void Cluster::tick() {
  const int64_t now_us = node_.clock().monotonic_us();
  for (const auto& [peer, link] : links_) link->tick(now_us);
  if (replica_ == nullptr) return;
  // The only voter has to lead even when it is stopping: no other node can commit the end of its
  // log.
  const bool leaves = node_.shut_down().in_progress() && voters_ > 1;
  replica_->set_may_campaign(!node_.log().disk_full() && !differs_ && !snapshots_.receiving() &&
                             !leaves && barred_by_ == NodeId{0});
  // Before the boot counter is written, which a full disk prevents, an earlier process may have had
  // the same one.
  if (!read_index_.started() && node_.log().wal().begun()) read_index_.start(identity_.boot);
  // No other node can change the only voter's log. So all of it may be read, though a full disk
  // keeps this node from leading again.
  if (node_.log().disk_full() && !leads() && leads_alone()) {
    node_.log().commit_to(node_.log().last());
  }
  advance_time();
  find_own_binding();
  look_at_hand_over();
  look_at_members();
  versions_.tick();
  log_missing_leader();
  update_outage();
  if (leads()) {
    log_wrong_clocks();
    hang_up_on_the_silent();
    look_at_disk();
    if (replica_->settled() && !replica_->transferring()) {
      propose_membership();
      orphan_merge_.tick(orphan_offer_.files_left() > 0);
      propose_digest();
    }
    snapshots_.serve();
  }
  snapshots_.tick();
  read_index_.tick();
  subscriber_reports_.tick();
  message_sender_.tick();
  orphan_offer_.step();
  // Earlier records are neither in memory nor in the log's files: no follower can be sent them.
  const RecordLog& log = node_.log();
  replica_->compacted(std::min(log.wal().oldest_lsn().previous(), log.recent().base().lsn));
  update_status();
  end_turn();
}

void Cluster::propose_sealed() {
  if (!leads()) return;
  if (node_.log().last() != proposed_) {
    proposed_ = node_.log().last();
    replica_->propose(proposed_);
  }
  // The next leader's messages would overtake those that are still on their way from here.
  replica_->hold_transfer(message_sender_.confirmed() != UINT64_MAX);
}

void Cluster::end_turn() {
  if (replica_ == nullptr) return;
  RecordLog& log = node_.log();
  propose_sealed();
  do_ready();
  subscriber_reports_.end_turn();  // before records take all room on the links
  if (leads()) {
    log.recent().close_block();
    shipper_.ship(*replica_);
    do_ready();
  }
  log.apply_some(kAppliedPerTurn);
  read_index_.end_turn();
  message_receiver_.end_turn();
  message_sender_.end_turn();
  log.recent().trim(node_.options().values().backlog_size + snapshots_.wanted_record_bytes(),
                    std::min({log.commit().lsn, log.applied().lsn, log.wal().written().lsn}));
  log.start_write();
}

void Cluster::do_ready() {
  if (in_ready_) return;
  in_ready_ = true;
  bool moved = false;
  while (replica_->has_ready()) {
    const Ready ready = replica_->ready();
    moved = true;
    // A node that is no longer the leader first undoes what is not committed: a follower's keyspace
    // has only committed records.
    if (ready.role_changed && node_.log().leading() &&
        !(replica_->leading() && replica_->term() == node_.log().term())) {
      stop_leading();
    }
    do_log_changes(ready);
    for (const Message& message : ready.send_now) send(message);
    held_.insert(held_.end(), ready.send_after_save.begin(), ready.send_after_save.end());
    if (ready.commit.has_value()) node_.log().commit_to(*ready.commit);
    if (ready.membership_changed) do_membership_change();
    if (ready.role_changed) do_role_change();
  }
  send_held();
  if (doubted_ && !replica_->doubtful()) {
    doubted_ = false;
    node_.log().wal().end_doubt(replica_->membership_lsn());
  }
  in_ready_ = false;
  // Also if nothing was ready: a hand-over may have timed out, or an answer has settled the time.
  if (moved || status() != node_.cluster_status()) update_status();
  if (moved) after_commit();
}

void Cluster::after_commit() {
  node_.log().apply_some(kAppliedPerTurn);
  read_index_.serve();
  orphan_merge_.serve();
  orphan_offer_.step();
  node_.open_gates();
}

// Tells the replica what time it is, which may change this node's role. Called before a message is
// handled, so that after a stall of the loop neither the message nor this node's leadership is
// judged by an old time.
void Cluster::advance_time() {
  node_.refresh_clock();
  propose_sealed();
  // The loop was busy with a large value, or the machine with other programs. That time is not the
  // silence of the other nodes. But the usual length of a turn counts as silence, so that elections
  // still happen, if late, where every turn is slow.
  const int64_t now_us = node_.clock().monotonic_us();
  const int64_t usual_us = std::max(kUsualTurnUs, int64_t{1000} * membership().heartbeat_ms);
  const int64_t slept_us = now_us - std::exchange(advanced_us_, now_us) - usual_us;
  if (slept_us > 0) {
    const int64_t silent_us = std::max(silent_us_, now_us - sign_us_);
    replica_->overslept(slept_us, silent_us < int64_t{1000} * membership().election_timeout_ms);
    outage_watch_.overslept(slept_us);
  }
  sign_us_ = now_us;
  silent_us_ = 0;
  replica_->tick();
  do_ready();
}

void Cluster::do_log_changes(const Ready& ready) {
  RecordLog& log = node_.log();
  const bool cuts = ready.truncate.has_value() && ready.truncate->lsn < log.last().lsn;
  if (cuts) {
    log.truncate(*ready.truncate);
    message_sender_.forget_above(ready.truncate->lsn);
  }
  log.accept(ready.append);
  if (cuts) node_.drop_gates_above(ready.truncate->lsn, /*for_good=*/false);
  if (ready.save.has_value()) log.save_hard_state(*ready.save);
}

void Cluster::send(const Message& message) {
  // The log of the node that is asked may lack the membership that makes it a voter, or have lost
  // it.
  if (message.kind == replication::MessageKind::kVoteRequest) tell_members(message.to);
  PeerLink* const link = member_link(message.to);
  if (link == nullptr) return;
  if (message.in_order) {
    link->send_bulk(message);
  } else {
    link->send(message);
  }
}

// Votes and other promises are sent when the term and vote are on disk.
void Cluster::send_held() {
  if (!node_.log().hard_state_saved()) return;
  for (const Message& message : std::exchange(held_, {})) send(message);
}

void Cluster::do_role_change() {
  log_election();
  const bool has_leader = replica_->leader() != NodeId{0};
  leader_lost_us_ = has_leader             ? 0
                    : leader_lost_us_ != 0 ? leader_lost_us_
                                           : node_.clock().monotonic_us();
  if (replica_->leading() && !node_.log().leading()) {
    node_.refresh_clock();  // the voters' answers have brought the time
    node_.log().set_tells_time(version() >= replication::ClusterTime::kSince);
    node_.log().lead(replica_->term(), time_to_write_ms());
    proposed_ = node_.log().last();
    last_digest_us_ = node_.clock().monotonic_us();
    replica_->propose(proposed_);
  }
  if (has_leader) {
    has_had_leader_ = true;
    told_removed_ = false;
    barred_by_ = NodeId{0};
    drop_nonmembers();
  }
  update_removed();
  update_outage();
  node_.forwarding().leader_changed();
  read_index_.leader_changed();
  orphan_offer_.leader_changed();
  node_.waits().wake_all();
}

void Cluster::stop_leading() {
  CHECK(node_.log().last() == proposed_) << "a record the replica never heard of";
  node_.log().stop_leading();
  shipper_.stop();
  snapshots_.stop_sending();
  read_index_.stop_leading();
  orphan_merge_.stop_leading();
  node_.leadership_lost();
}

void Cluster::warn_of_damage() {
  if (!doubted_ || replica_->may_waive_doubt()) return;
  host_.log(LogLevel::kError,
            base::concat(
                "ALARM: damage has cut this node's log at lsn ", node_.log().last().lsn.value(),
                only_voter()
                    ? ", and no other voter has what it had acknowledged after that: "
                      "it will not lead without that"
                    : ", and with it perhaps a change of members: it votes only for "
                      "a node that knows of that change, or has what this node had acknowledged"));
}

// A wrong clock does no harm as long as most clocks are right. An operator has to keep it so.
void Cluster::log_wrong_clocks() {
  constexpr int64_t kIntervalUs = 60'000'000;
  const int64_t now_us = node_.clock().monotonic_us();
  const int64_t limit_us = int64_t{1000} * membership().max_clock_drift_ms;
  if (limit_us == 0 || now_us < next_clock_log_us_) return;
  for (const replication::Member& member : membership().members) {
    const int64_t ahead_us = replica_->clock_ahead_us(member.id);
    if (!member.voter || std::abs(ahead_us) <= limit_us) continue;
    next_clock_log_us_ = now_us + kIntervalUs;
    host_.log(LogLevel::kError,
              base::concat("ALARM: the wall clock of node ", member.id.value(), " is ",
                           std::abs(ahead_us) / 1000, " ms ", ahead_us > 0 ? "ahead of" : "behind",
                           " the cluster's time of day: correct it"));
  }
}

// --- What a leader looks after.

void Cluster::propose_membership() {
  const auto find = [this](NodeId peer) -> std::optional<MembershipKeeper::Found> {
    const auto hello = hellos_.find(peer);
    if (hello == hellos_.end()) return std::nullopt;
    return MembershipKeeper::Found{hello->second.instance, links_.at(peer)->address()};
  };
  const auto changed =
      MembershipKeeper::next(*replica_, find, versions_.noted_by_all(membership()));
  if (!changed.has_value() || node_.log().record_open()) return;
  change_membership(*changed);
  do_ready();
}

Position Cluster::change_membership(const replication::Membership& changed) {
  proposed_ = node_.log().add(storage::RecordKind::kMembership,
                              replication::encode_membership(changed), time_to_write_ms());
  host_.log(LogLevel::kInfo, base::concat("membership changes with lsn ", proposed_.lsn.value(),
                                          ": ", changed.voters().size(), " voters of ",
                                          changed.members.size(), " members"));
  replica_->propose(proposed_, &changed);
  update_status();
  return proposed_;
}

void Cluster::propose_digest() {
  if (voters_ < 2 || node_.clock().monotonic_us() - last_digest_us_ < kDigestIntervalUs) return;
  last_digest_us_ = node_.clock().monotonic_us();
  // Nothing new to compare.
  if (node_.log().last().lsn == digest_lsn_ || node_.log().record_open()) return;
  digest_lsn_ = node_.log().add(storage::RecordKind::kDigest, {}, time_to_write_ms()).lsn;
  digests_.begin(digest_lsn_);
  digests_.report(identity_.node, {digest_lsn_, node_.keyspace().digest()});
}

void Cluster::digest_reached(Lsn lsn, storage::Digest digest) {
  digests_.report(identity_.node, {lsn, digest});
  PeerLink* link = ready_link(leader());
  if (link != nullptr) link->send(peer::DigestReport{lsn, digest});
}

void Cluster::look_at_digests() {
  const auto verdict = digests_.verdict(membership().voters());
  if (!verdict.has_value()) return;
  if (verdict->split) {
    host_.log(LogLevel::kError,
              base::concat("ALARM: the keyspaces differ at lsn ", verdict->lsn.value(),
                           " and no digest has a majority: nobody discards anything, an operator "
                           "must decide (docs/operations.md)"));
    return;
  }
  for (const NodeId node : verdict->differing) {
    host_.log(LogLevel::kError,
              base::concat("ALARM: the keyspace of node ", node.value(),
                           " differs from the majority's at lsn ", verdict->lsn.value()));
    if (node == identity_.node) {
      differs_ = true;
      step_down();
      snapshots_.want_keyspace(verdict->lsn);
    } else if (PeerLink* link = ready_link(node)) {
      link->send(peer::Differs{verdict->lsn, verdict->majority});
    }
  }
  do_ready();
}

// Hands leadership over if this disk is full, as the leader can execute no writes then, or slow, as
// records that wait for it take memory. Another node's disk may be fine.
void Cluster::look_at_disk() {
  const int64_t now_us = node_.clock().monotonic_us();
  if (voters_ < 2 || handing_over() || replica_->transferring()) return;
  if (hand_over_.pausing(now_us)) return;
  const RecordLog& log = node_.log();
  const int64_t started_us = log.write_started_us();
  const bool slow =
      disk_watch_.look({.now_us = now_us,
                        .election_timeout_us = int64_t{1000} * membership().election_timeout_ms,
                        .write_started_us = started_us,
                        .last = log.last().lsn,
                        .elsewhere = durable_elsewhere(*replica_, voters_ / 2 + 1)});
  if (!slow && !log.disk_full()) return;
  if (!hand_over_.begin(*replica_, {}, snapshots_.receivers(), now_us).ok()) return;
  if (slow) disk_watch_.handed_over(now_us);
  host_.log(LogLevel::kWarning,
            slow
                ? base::concat("the disk is slow or stuck, those of the other nodes are not (a "
                               "write has taken ",
                               (now_us - started_us) / 1000, " ms so far): handing leadership over")
                : "the disk is full: handing leadership over");
}

void Cluster::look_at_hand_over() {
  if (!handing_over()) return;
  hand_over_.tick(*replica_, snapshots_.receivers(), node_.clock().monotonic_us());
  if (handing_over() || !leads()) return;
  host_.log(LogLevel::kWarning,
            "leadership could not be handed over in time: this node goes on leading");
}

bool Cluster::transfer(NodeId to) {
  propose_sealed();  // the next leader needs all records
  const bool begun =
      replica_->transfer(to == NodeId{0} ? replica_->successor(snapshots_.receivers()) : to);
  do_ready();
  update_status();
  return begun;
}

void Cluster::step_down() {
  propose_sealed();
  replica_->step_down();
  do_ready();
}

absl::Status Cluster::hand_over(const HandOver::Request& request) {
  advance_time();  // the lease that ends now has to cover all reads up to now
  if (!leads()) return absl::UnavailableError("FAILOVER is not valid when server is a replica.");
  absl::Status begun =
      hand_over_.begin(*replica_, request, snapshots_.receivers(), node_.clock().monotonic_us());
  if (begun.ok()) host_.log(LogLevel::kInfo, "FAILOVER: handing leadership over");
  do_ready();
  update_status();
  return begun;
}

std::string_view Cluster::hand_over_state() const {
  return started() ? hand_over_.state(*replica_) : "no-failover";
}

// --- What the log reports.

void Cluster::log_persisted(Position durable, const HardState& saved) {
  if (replica_ == nullptr) return;
  propose_sealed();
  replica_->persisted(durable, saved);
  end_turn();
}

void Cluster::log_tail_lost(Position kept) {
  if (leads() && kept > proposed_) replica_->propose(kept);
  proposed_ = kept;
  message_sender_.forget_above(kept.lsn);
  if (replica_->committed_membership_lsn() > kept.lsn) {
    lost_membership_lsn_ = replica_->committed_membership_lsn();
    lost_membership_ = replica_->committed_membership();
  }
  replica_->lost_tail(kept);
  read_index_.wake_all();  // what these reads wait for cannot be applied any more
  do_ready();
}

// --- For commands.

bool Cluster::leads() const { return node_.log().leading(); }

bool Cluster::time_unknown() const { return leads() && !replica_->time().known(); }

uint64_t Cluster::time_to_write_ms() const {
  return replica_->time().known() ? static_cast<uint64_t>(node_.clock().now_ms())
                                  : node_.log().time_ms();
}

NodeId Cluster::leader() const { return replica_ == nullptr ? NodeId{0} : replica_->leader(); }

std::string Cluster::leader_address() const {
  if (replica_ == nullptr) return {};
  // If the leader has moved, the link knows its new address before the membership does.
  const auto link = links_.find(replica_->leader());
  if (link != links_.end() && link->second->ready()) return link->second->address();
  const replication::Member* member = membership().find(replica_->leader());
  return member == nullptr ? std::string() : member->address;
}

bool Cluster::reads_refused() const { return differs_ || node_.log().applied().lsn < reads_from_; }

void Cluster::find_own_binding() {
  if (reads_from_ != Lsn{UINT64_MAX}) return;
  const replication::Member* self = replica_->committed_membership().find(identity_.node);
  const bool named = self != nullptr && self->instance == identity_.instance;
  if (named) reads_from_ = replica_->committed_membership_lsn();
}

GateView Cluster::gate_view() const {
  GateView view;
  view.commit = node_.log().commit().lsn;
  view.majority = voters_ / 2 + 1;
  durable_on_.resize(voters_);
  for (size_t i = 0; i < voters_; ++i) durable_on_[i] = replica_->durable_on(i + 1).lsn;
  view.durable_on = durable_on_;
  view.reads_until_us = replica_->reads_until_us();
  view.messages_confirmed = message_sender_.confirmed();
  return view;
}

}  // namespace kvorum::server
