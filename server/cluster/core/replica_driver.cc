#include "server/cluster/core/replica_driver.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/last_copy.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/membership_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/persistence/persistence.h"
#include "storage/disk/old_formats.h"
#include "storage/log/wal.h"

namespace kvorum::server {

using replication::Message;
using replication::Ready;
using replication::Replica;
using storage::Position;

namespace {

// The usual time between two calls of advance_time(). Any more counts as a stall of this node.
constexpr int64_t kUsualTurnUs = 50'000;

}  // namespace

ReplicaDriver::ReplicaDriver(Node& node, ClusterView& cluster, MemberLinks& member_links,
                             LeaderWatch& leader_watch, Shipper& shipper,
                             MessageSender& message_sender, const LeftBehind& left_behind,
                             Listener& listener)
    : node_(node),
      host_(node.host()),
      clock_(node.clock()),
      log_(node.log()),
      cluster_(cluster),
      member_links_(member_links),
      leader_watch_(leader_watch),
      shipper_(shipper),
      message_sender_(message_sender),
      left_behind_(left_behind),
      listener_(listener) {}

void ReplicaDriver::start(ClusterStart start) {
  replication::ReplicaStart& replica = start.replica;
  replica.id = start.identity.node;
  replica.instance = start.identity.instance;
  replica.seed = host_.random();
  replica.now_us = host_.monotonic_us();
  replica.commit_news_delay_us = host_.soon_us();
  replica.lease_based_reads = node_.options().values().lease_based_reads;
  if (replica.membership.version >= storage::kTimeOfDayVersion) {
    replica.log_time_us = static_cast<int64_t>(start.log_time_ms) * 1000;
  }
  replica_ = std::make_unique<Replica>(std::move(replica));
  cluster_.set_replica(*replica_);
  advanced_us_ = host_.monotonic_us();
  leader_watch_.start(advanced_us_);
  doubted_ = replica_->doubtful();
}

void ReplicaDriver::warn_of_damage() const {
  if (!doubted_ || replica_->may_waive_doubt()) return;
  host_.log(
      LogLevel::kError,
      base::concat(
          "ALARM: damage has cut this node's log at lsn ", log_.last().lsn.value(),
          cluster_.only_voter()
              ? ", and acknowledged writes after it may be lost. As the only voter, this node will "
                "not become the leader: start all nodes, and restore the cluster if none is "
                "elected (docs/operate/troubleshooting.md, A majority is lost for good)"
              : ", and a change of members may be lost with it. This node votes only for a node "
                "that has that change or the lost records: start all nodes"));
}

// --- Inputs.

void ReplicaDriver::advance_time() {
  node_.refresh_clock();
  propose_sealed();
  // The loop was busy with a large value, or the machine with other programs. That time is not the
  // silence of the other nodes. But the usual length of a turn counts as silence, so that elections
  // still happen, if late, where every turn is slow.
  const int64_t now_us = clock_.monotonic_us();
  const int64_t usual_us = std::max(kUsualTurnUs, replica_->heartbeat_us());
  const int64_t slept_us = now_us - std::exchange(advanced_us_, now_us) - usual_us;
  if (slept_us > 0) {
    const int64_t silent_us = std::max(silent_us_, now_us - sign_us_);
    replica_->overslept(slept_us, silent_us < replica_->election_timeout_us());
    leader_watch_.overslept(slept_us);
  }
  sign_us_ = now_us;
  silent_us_ = 0;
  replica_->tick();
  do_ready();
}

void ReplicaDriver::propose_sealed() {
  if (!log_.leading()) return;
  if (log_.last() != proposed_) {
    proposed_ = log_.last();
    replica_->propose(proposed_);
  }
  // The next leader's messages would overtake those that are still on their way from here.
  const bool sends_messages = message_sender_.owes_messages() || left_behind_.is_changing();
  replica_->hold_transfer(sends_messages || node_.migration_status().delays_leaving ||
                          node_.shard_status().delays_leaving);
}

bool ReplicaDriver::has_room_for_records(uint64_t bytes) {
  if (log_.disk().full() || node_.persistence().must_wait_for_room(bytes)) return false;
  // Records stay in memory until they are applied, and none is while a snapshot is loaded.
  return !node_.cluster_interface().storage().keyspace_dropped() ||
         log_.recent().bytes() / 2 < node_.options().values().backlog_size;
}

void ReplicaDriver::receive(const Session& from, Message& message) {
  if (replica_ == nullptr || log_.disk().closing() || replica_->has_last_copy()) return;
  message.from = from.peer;
  message.to = cluster_.identity().node;
  if (const auto told = members_before_vote_.find(from.id); told != members_before_vote_.end()) {
    message.membership = &told->second.membership;
    message.membership_lsn = told->second.lsn;
  }
  // Without room a follower cannot take records, and only notes that the leader is alive. If it
  // answered, the leader would at once send more.
  uint64_t bytes = 0;
  for (const storage::RecordView& record : message.records) bytes += record.bytes.size();
  node_.statistics().replication_input_bytes += bytes;
  // A witness takes the part of a batch that fits: on a small disk the whole might never fit.
  while (!node_.role().takes_snapshots && message.records.size() > 1 &&
         !has_room_for_records(bytes)) {
    bytes -= message.records.back().bytes.size();
    message.records.pop_back();
  }
  if (bytes > 0 && !has_room_for_records(bytes)) {
    replica_->heard_from_leader(message.from, message.term);
    return;
  }
  advance_time();
  const int64_t confirmed_us = confirming_us_ == 0 ? 0 : replica_->reads_until_us();
  replica_->step(message, from.peer_instance);
  do_ready();
  if (replica_->has_last_copy()) {
    return stop_with_last_copy(host_, node_.options().values().data_dir, from.peer,
                               replica_->commit());
  }
  // The answer may have to wait for the disk, and a leader closes the connection of a follower that
  // is silent for long. So this tells it that we are alive.
  PeerLink* const link = held_.empty() ? nullptr : cluster_.ready_link(from.peer);
  if (link != nullptr && from.peer == cluster_.elected()) link->send(peer::Alive{});
  if (!has_begun_leading()) return;
  if (confirming_us_ != 0 && replica_->reads_until_us() > confirmed_us) {
    if (replica_->reads_until_us() >= confirming_us_) confirming_us_ = 0;
    listener_.progressed();  // reads were waiting for this
  }
  ship();
}

Position ReplicaDriver::change_membership(const replication::Membership& changed) {
  proposed_ = log_.add(storage::RecordKind::kMembership, replication::encode_membership(changed),
                       cluster_.time_to_write_ms());
  host_.log(LogLevel::kInfo,
            base::concat("membership changes with lsn ", proposed_.lsn.value(), ": ",
                         changed.voter_count(), " voters of ", changed.members.size(), " members"));
  replica_->propose(proposed_, &changed);
  update_status();
  return proposed_;
}

void ReplicaDriver::step_down() {
  propose_sealed();
  replica_->step_down();
  do_ready();
}

void ReplicaDriver::log_tail_lost(Position kept) {
  if (log_.leading() && kept > proposed_) replica_->propose(kept);
  proposed_ = kept;
  message_sender_.forget_above(kept.lsn);
  if (replica_->committed_membership_lsn() > kept.lsn) {
    lost_membership_lsn_ = replica_->committed_membership_lsn();
    lost_membership_ = replica_->committed_membership();
  }
  replica_->lost_tail(kept);
}

void ReplicaDriver::replace_lost_first_record() {
  if (!log_.leading() || log_.last().term == led_term_) return;
  if (log_.disk().full() || log_.disk().closing() || log_.record_open()) return;
  log_.add(storage::RecordKind::kNoop, {}, cluster_.time_to_write_ms());
  propose_sealed();
}

// --- Outputs.

void ReplicaDriver::do_ready() {
  if (carry_out_decisions()) listener_.progressed();
}

bool ReplicaDriver::carry_out_decisions() {
  if (in_ready_) return false;
  in_ready_ = true;
  bool moved = false;
  while (replica_->has_ready()) {
    const Ready ready = replica_->ready();
    moved = true;
    // A node that is no longer the leader first undoes what is not committed: a follower's keyspace
    // has only committed records.
    if (ready.role_changed && has_begun_leading() &&
        !(replica_->leading() && replica_->term() == led_term_)) {
      stop_leading();
    }
    do_log_changes(ready);
    // Before the news of the commit, or the keyspace events of later records would overtake them.
    if (ready.commit.has_value() && log_.leading()) message_sender_.send_until(ready.commit->lsn);
    for (const Message& message : ready.send_now) send(message);
    held_.insert(held_.end(), ready.send_after_save.begin(), ready.send_after_save.end());
    if (ready.commit.has_value()) log_.commit_to(*ready.commit);
    if (ready.membership_changed) listener_.membership_changed();
    if (ready.role_changed) listener_.role_changed();
  }
  send_held();
  if (doubted_ && !replica_->doubtful()) {
    doubted_ = false;
    log_.wal().end_doubt(replica_->membership_lsn());
  }
  in_ready_ = false;
  // Also if nothing was ready: a hand-over may have timed out, or an answer has settled the time.
  if (moved || cluster_.status() != node_.cluster_status()) update_status();
  return moved;
}

void ReplicaDriver::update_status() {
  node_.set_cluster_status(cluster_.status());
  if (!cluster_.started()) return;
  log_.disk().set_tail_mergeable(cluster_.tail_is_mergeable());
  node_.keyspace().keep_tombstones(cluster_.keeps_tombstones(), log_.applied_hlc());
  // As with keys, only a leader shows what is not committed, and its replies wait for the commit.
  const replication::Membership& shown =
      log_.leading() ? replica_->membership() : replica_->newest_committed_membership();
  if (in_options_.has_value() && in_options_->same_options(shown)) return;
  if (!node_.cluster_interface().storage().has_peers()) return;
  in_options_ = shown;
  copy_from_membership(shown, node_.options());
}

void ReplicaDriver::do_log_changes(const Ready& ready) {
  const bool cuts = ready.truncate.has_value() && ready.truncate->lsn < log_.last().lsn;
  if (cuts) {
    log_.truncate(*ready.truncate);
    message_sender_.forget_above(ready.truncate->lsn);
  }
  log_.accept(ready.append);
  if (cuts) node_.drop_gates_above(ready.truncate->lsn, /*for_good=*/false);
  if (ready.save.has_value()) log_.disk().save_hard_state(*ready.save);
}

void ReplicaDriver::begin_leading() {
  node_.refresh_clock();  // the voters' answers have brought the time
  log_.builder().set_tells_time(replica_->version() >= storage::kTimeOfDayVersion);
  led_term_ = replica_->term();
  // A caretaker's log goes on following, so nothing that only a leader may do can begin.
  if (!node_.role().serves_keys) {
    log_.accept_own_noop(led_term_, cluster_.time_to_write_ms());
  } else {
    log_.lead(led_term_, cluster_.time_to_write_ms());
  }
  proposed_ = log_.last();
  replica_->propose(proposed_);
}

void ReplicaDriver::stop_leading() {
  CHECK(log_.last() == proposed_) << "a record the replica never heard of";
  led_term_ = storage::Term{0};
  if (log_.leading()) log_.stop_leading();
  shipper_.stop();
  listener_.leadership_ended();
}

void ReplicaDriver::ship() {
  log_.recent().close_block();
  shipper_.ship(*replica_);
}

void ReplicaDriver::send(const Message& message) {
  // The log of the node that is asked may lack the membership that makes it a voter, or have lost
  // it.
  if (message.kind == replication::MessageKind::kVoteRequest)
    member_links_.tell_members(message.to);
  PeerLink* const link = member_links_.member_link(message.to);
  if (link == nullptr) return;
  if (message.in_order) {
    link->send_bulk(message);
  } else if (message.kind == replication::MessageKind::kAck) {
    Message ack = message;
    ack.synced = log_.wal().surely_synced();
    link->send(ack);
  } else {
    link->send(message);
  }
}

void ReplicaDriver::ask_followers_to_sync(storage::Lsn lsn) {
  const int64_t now_us = clock_.monotonic_us();
  const int64_t repeat_us = replica_->heartbeat_us();
  for (const auto& [follower, progress] : replica_->progress()) {
    if (progress.match.lsn < lsn || progress.synced >= lsn) continue;
    SyncRequest& request = sync_requests_[follower];
    PeerLink* const link = cluster_.ready_link(follower);
    if (link == nullptr || (request.through >= lsn && now_us - request.sent_us < repeat_us))
      continue;
    request = {progress.match.lsn, now_us};
    link->send(peer::Sync{request.through});
  }
}

void ReplicaDriver::sync_for_leader(storage::Lsn through) {
  sync_to_report_ = through;
  if (log_.wal().surely_synced() < through) log_.wal().request_sync();
  report_sync();
}

void ReplicaDriver::report_sync() {
  if (!sync_to_report_.has_value() || log_.wal().surely_synced() < *sync_to_report_) return;
  sync_to_report_.reset();
  replica_->repeat_ack();
}

// Votes and other promises are sent when the term and vote are on disk.
void ReplicaDriver::send_held() {
  if (held_.empty() || !log_.disk().hard_state_saved()) return;
  for (const Message& message : std::exchange(held_, {})) send(message);
}

// Called in the middle of long work, so it reads and decides nothing.
void ReplicaDriver::keep_alive() {
  if (replica_ == nullptr) return;
  const int64_t now_us = host_.monotonic_us();
  const int64_t silent_us = now_us - sign_us_;
  if (silent_us < replica_->heartbeat_us()) return;
  silent_us_ = std::max(silent_us_, silent_us);
  sign_us_ = now_us;
  for (const replication::Message& sign : replica_->signs_of_life(now_us, host_.wall_us())) {
    send(sign);
  }
  host_.dialler(LinkKind::kPeer).flush_now();
}

// --- Questions.

const replication::Membership* ReplicaDriver::applied_membership() const {
  const bool lost = lost_membership_lsn_ > replica_->membership_lsn();
  const storage::Lsn lsn = lost ? lost_membership_lsn_ : replica_->membership_lsn();
  if (lsn > log_.applied().lsn) return nullptr;
  return lost ? &lost_membership_ : &replica_->membership();
}

GateView ReplicaDriver::gate_view() const {
  const size_t voters = cluster_.voters();
  GateView view;
  view.commit = log_.commit().lsn;
  view.majority = voters / 2 + 1;
  durable_on_.resize(voters);
  for (size_t i = 0; i < voters; ++i) durable_on_[i] = replica_->durable_on(i + 1).lsn;
  view.durable_on = durable_on_;
  view.reads_until_us = replica_->reads_until_us();
  view.messages_confirmed = message_sender_.confirmed();
  return view;
}

}  // namespace kvorum::server
