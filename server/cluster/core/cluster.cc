#include "server/cluster/core/cluster.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/members/growth.h"
#include "server/cluster/members/membership_change.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/engine/access/access.h"
#include "server/engine/access/safe_login.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/script_numbers.h"
#include "server/engine/shared_options.h"
#include "storage/log/wal.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::server {

using storage::NodeId;
using storage::Position;

Cluster::Cluster(Node& node)
    : ClusterView(
          node.host(), node.clock(), node.log(),
          {.our_hello = [this] { return handshake_.our_hello(); },
           .ready = std::bind_front(&Cluster::link_ready, this),
           .refused = [this](NodeId peer,
                             std::string_view error) { own_membership_.link_refused(peer, error); },
           .lost = [this](NodeId peer) { link_lost(peer); },
           .room = [this] { write_path_.advance(); },
           .secrets = [&node] { return cluster_secrets(node.options().values()); },
           .check =
               [this](const peer::Hello& theirs) { return handshake_.check_instance(theirs); }}),
      node_(node),
      sessions_(node.host(), node.sessions()),
      versions_(*this, node.host(), clock_, log_, node.persistence(),
                [this](uint32_t version) { version_noted(version); }),
      start_probe_(node.host(), identity_),
      whereabouts_(*this, start_probe_, node.host()),
      member_links_(*this, links_, sessions_, versions_, whereabouts_, node.host(),
                    node.options().values(), clock_, log_,
                    [this](NodeId peer) { return listener_->owes_replies(peer); }),
      copy_check_(node, *this, member_links_, start_probe_, whereabouts_),
      own_membership_(*this, member_links_, node.host(), [this] { removed_changed(); }),
      handshake_(*this, links_, sessions_, member_links_, whereabouts_, versions_, node.host(),
                 node.options().values(), node.access().users(), clock_),
      leader_watch_(*this, sessions_, node.host(), clock_, log_),
      read_index_(
          *this, node.options().values(), clock_, log_, node.gates(), node.waits(), node.tracking(),
          node.access().users(),
          [this](int64_t read_us) { return driver_.confirm_leadership(read_us); },
          [this](NodeId follower) { return message_sender_.last_unconfirmed_by(follower); }),
      shipper_(
          node.host(), node.options().values(), log_, node.statistics(),
          [this](NodeId peer) { return member_links_.member_link(peer); },
          [this] { write_path_.advance(); }),
      snapshots_(*this, member_links_, node.host(), node.options().values(), clock_, log_,
                 node.keys(), node.persistence(), node.statistics(),
                 {.sent = std::bind_front(&Cluster::snapshot_sent, this),
                  .dropped = [this] { keyspace_dropped(); },
                  .installed = std::bind_front(&Cluster::snapshot_installed, this)}),
      orphan_merge_(*this, clock_, log_, node.keys(),
                    {.writes_held = [&node] { return !node.tasks().may_write({}); },
                     .out_of_memory = [&node] { return node.eviction().out_of_memory(); }}),
      orphan_offer_(*this, node.host(), clock_, log_, orphan_merge_),
      subscriber_reports_(
          std::make_unique<SubscriberReports>(*this, node.host(), clock_, node.pubsub())),
      message_sender_(*this, *subscriber_reports_, sessions_, node.gates(), node.host(),
                      node.options().values(), clock_, log_, node.waits(), node.statistics(),
                      handshake_.start_number(), [&node] { node.open_gates(); }),
      message_receiver_(*this, read_index_, node.tasks(), node.pubsub(), node.tracking(),
                        node.access(), node.waits()),
      left_behind_(*this, node.tasks(), message_sender_, message_receiver_),
      busy_nodes_(*this, node.host(), read_index_),
      requests_(node, *this, busy_nodes_, handshake_.start_number()),
      secret_check_(*this, sessions_, requests_, node.host(), node.options().values(), clock_),
      silence_watch_(*this, requests_, clock_),
      pause_(*this, requests_, clock_, node.client_pause()),
      missed_kills_(*this, requests_, clock_),
      driver_(node, *this, member_links_, leader_watch_, shipper_, message_sender_, left_behind_,
              *this),
      write_path_(
          node, *this,
          {driver_, snapshots_, read_index_, orphan_merge_, orphan_offer_, *subscriber_reports_,
           message_sender_, message_receiver_, [this] { region_changed(); }}),
      standings_(*this, driver_, node.options().values(), clock_),
      renames_(node, *this, standings_, [this] { listener_->commands_disabled(); }),
      snapshot_turns_(*this, standings_, clock_),
      succession_(*this, driver_, standings_, snapshots_, node.host(), clock_, log_),
      member_watch_(*this, driver_, links_, sessions_, member_links_, versions_, node.host(),
                    node.options().values(), clock_, log_),
      declared_members_(
          *this, driver_, standings_, succession_, whereabouts_, node.host(),
          node.options().values(), clock_, log_,
          [this](const PeerAddress& added) { return with_member(added, /*stays_learner=*/false); }),
      keyspace_check_(*this, driver_, snapshots_, node.host(), clock_, log_, node.keys()),
      file_edits_(
          node, *this, handshake_.start_number(),
          [this](const replication::Membership& changed) { driver_.change_membership(changed); }),
      witnesses_(node, *this, driver_, standings_, file_edits_.peer_files()),
      stuck_snapshot_watch_(node, *this, driver_, snapshots_),
      log_lender_(*this, node.host(), clock_, log_),
      log_borrower_(*this, standings_, clock_),
      dispatcher_(node, *this, {birth_,          sessions_,         versions_,
                                member_links_,   own_membership_,   handshake_,
                                leader_watch_,   read_index_,       snapshots_,
                                orphan_merge_,   orphan_offer_,     *subscriber_reports_,
                                message_sender_, message_receiver_, busy_nodes_,
                                requests_,       silence_watch_,    pause_,
                                driver_,         standings_,        witnesses_,
                                keyspace_check_, file_edits_,       renames_,
                                log_lender_,     log_borrower_}) {}

Cluster::~Cluster() = default;

// --- Birth and start.

void Cluster::form(const storage::Identity& identity, replication::Membership seed,
                   std::function<void(const peer::Birth&, bool learner)> born) {
  identity_ = identity;
  for (const replication::Member& member : seed.members) links_.open(member.id, {member.address});
  make_birth(std::move(seed), std::nullopt, std::move(born));
}

void Cluster::make_birth(replication::Membership seed, std::optional<peer::Birth> birth,
                         std::function<void(const peer::Birth&, bool learner)> born) {
  Birth::Settings settings{identity_.node, identity_.instance, std::move(seed),
                           identity_.incarnation, identity_.hash_seed};
  settings.listens_until_us = node_.host().monotonic_us() + 2 * PeerLink::kMaxUnreachedBackoffUs;
  settings.from_archive = !node_.options().values().restore_from.empty();
  Birth::Events events;
  events.send = [this](NodeId peer, const peer::Birth& offered) { send_to(peer, offered); };
  events.born = std::move(born);
  if (birth.has_value()) {
    birth_ = std::make_unique<Birth>(node_.host(), std::move(settings), std::move(events),
                                     *std::move(birth));
  } else {
    birth_ = std::make_unique<Birth>(node_.host(), std::move(settings), std::move(events));
  }
}

std::string Cluster::forming_waits_for() const {
  if (!own_membership_.waits_for_add()) return birth_->waiting_for();
  return base::concat("MEMBER ADD ", identity_.node.value(),
                      " <host:port> on a member of the cluster");
}

void Cluster::start(ClusterStart start) {
  identity_ = start.identity;
  save_birth_ = std::move(start.save_birth);
  whereabouts_.note_process(handshake_.our_hello());
  if (start.birth.has_value()) handshake_.set_birth(*start.birth);
  if (birth_ != nullptr) {
    // Peers that have dialled us may have heard that we belong to no cluster. Closing the
    // connections makes them ask again.
    sessions_.close_where([](NodeId) { return true; });
  } else if (start.birth.has_value()) {
    make_birth(start.replica.membership, std::move(start.birth), nullptr);
  }
  driver_.start(std::move(start));
  witnesses_.update();
  region_ = node_.region_status().active;
  links_.renew_hello();
  membership_changed();
  driver_.warn_of_damage();
  orphan_offer_.start();
  file_edits_.start();
  driver_.update_status();
  tick();
}

absl::StatusOr<replication::Membership> Cluster::with_member(const PeerAddress& added,
                                                             bool stays_learner) {
  const replication::Membership& present = membership();
  // After a crash the founding record may be there, and the address not in the log yet.
  const bool grows =
      standalone() || (present.members.size() == 1 && present.members.front().address.empty());
  const Options& options = node_.options().values();
  const auto first = grows ? first_membership(options, present) : present;
  if (!first.ok()) return first.status();
  if (const std::string why =
          why_login_is_unsafe(options, node_.access().users(), NodeCount::kSeveral);
      !why.empty()) {
    return absl::FailedPreconditionError(why);
  }
  if (grows && node_.shard_status().has_map && first->divergence == replication::Divergence::kMerge)
    return absl::FailedPreconditionError(std::string(kShardCannotMerge));
  auto changed = add_member(replica(), *first, added.id, added.address, stays_learner);
  if (!changed.ok() || present.members.size() > 1) return changed;
  // The only member can share its options only after it has raised its format.
  if (!node_.cluster_status().serves()) return absl::UnavailableError(versions_.why_not_serving());
  absl::Status status = check_next_start(node_.host(), grows);
  if (status.ok() && grows) status = found_alone(*first);
  if (!status.ok()) return status;
  node_.shared_options().share_own_values();
  return changed;
}

absl::Status Cluster::found_alone(const replication::Membership& first) {
  // A leader that steps down applies its uncommitted records again later, from memory.
  if (log_.commit().lsn < log_.recent().base().lsn) {
    return absl::UnavailableError("writes from before peers was set are not on disk yet");
  }
  if (birth_ != nullptr) return absl::OkStatus();
  peer::Birth birth = found_cluster_with_data(identity_, first);
  if (absl::Status status = save_birth_(birth); !status.ok()) return status;
  make_birth(first, std::move(birth), nullptr);
  return absl::OkStatus();
}

// Other nodes may join a node that has an address. It keeps new records in memory for them, as a
// region does for the other regions.
void Cluster::update_keep_recent() {
  const bool keep = region_ || lists_others(node_.options().values()) ||
                    std::ranges::any_of(membership().members, [](const replication::Member& each) {
                      return !each.address.empty();
                    });
  if (keep != keeps_recent_ && leads()) log_.recent().reset(log_.last());
  keeps_recent_ = keep;
  log_.set_keep_recent(keep);
}

void Cluster::region_changed() {
  region_ = node_.region_status().active;
  update_keep_recent();
  node_.keyspace().keep_tombstones(keeps_tombstones(), log_.applied_hlc());
  node_.persistence().options_changed();
}

void Cluster::options_changed() {
  secret_check_.options_changed();
  copy_check_.options_changed();
  if (!started()) return;
  update_keep_recent();
  driver_.replica().set_lease_based_reads(node_.options().values().lease_based_reads);
}

// --- Time.

int64_t Cluster::read_clocks(int64_t monotonic_us, int64_t wall_us) {
  if (!started()) return std::max<int64_t>(wall_us, 0);
  driver_.replica().read_clocks(monotonic_us, wall_us);
  if (time_unknown() != node_.cluster_status().time_unknown) driver_.update_status();
  const int64_t own_us = replica().time().now_us();
  if (!node_.region_status().active) return own_us;
  const int64_t time_us = node_.regions().judge_time(monotonic_us, own_us);
  // A follower's clock is what its leader tells it. leads() would be too late: a new leader reads
  // the clocks for its first record.
  if (!replica().leading()) return only_voter() ? time_us : own_us;
  driver_.replica().announce_time(time_us);
  return time_us;
}

void Cluster::tick() {
  secret_check_.tick();
  silence_watch_.tick();
  missed_kills_.tick();
  links_.tick(clock_.monotonic_us());
  if (birth_ != nullptr) birth_->tick();
  if (!started()) return;
  renames_.update();
  if (handshake_.hears_other_cluster() && replica().leading()) driver_.step_down();
  witnesses_.tick();
  stuck_snapshot_watch_.tick();
  update_may_campaign();
  // Wait until the boot counter is on disk, which a full disk prevents. Otherwise an earlier
  // process may have used the same value, and answers to its requests would be taken for ours.
  if (!read_index_.started() && log_.wal().begun()) read_index_.start(identity_.boot);
  // No other node can change the only voter's log. So all of it may be read, though a full disk
  // keeps this node from leading again.
  if (log_.disk().full() && !leads() && leads_alone()) {
    log_.commit_to(log_.last());
  }
  if (const auto& told = member_links_.newest_members()) {
    driver_.replica().note_committed(told->membership, told->lsn);
  }
  driver_.advance_time();
  keyspace_check_.find_own_binding();
  standings_.tick();
  snapshot_turns_.tick(node_.persistence().writes_large_file());
  succession_.tick();
  own_membership_.update();
  member_links_.tick();
  copy_check_.tick();
  start_probe_.tick();
  versions_.tick();
  leader_watch_.log_missing_leader();
  update_outage();
  leader_watch_.update_cannot_elect();
  if (leads()) tick_as_leader();
  if (is_caretaker()) snapshots_.serve();
  if (!copy_check_.must_save()) declared_members_.tick();
  snapshots_.tick();
  log_lender_.tick();
  log_borrower_.tick();
  read_index_.tick();
  subscriber_reports_->tick();
  message_sender_.tick();
  orphan_offer_.step();
  file_edits_.tick();
  // Earlier records are neither in memory nor in the log's files: no follower can be sent them.
  driver_.replica().compacted(
      std::min(log_.wal().oldest_lsn().previous(), log_.recent().base().lsn));
  driver_.update_status();
  write_path_.advance();
}

void Cluster::update_may_campaign() {
  // The only voter has to lead even when it is stopping: no other node can commit the end of its
  // log.
  const bool leaves = node_.shut_down().in_progress() && voters_ > 1;
  // In an outage this node's log may be the only one that can win. It then hands leadership over.
  const bool defers = !versions_.serving_voters().empty() && !outage() && !replica().leading();
  driver_.replica().set_may_campaign(
      !log_.disk().full() && !keyspace_differs() && !snapshots_.installs() && !leaves && !defers &&
      !handshake_.hears_other_cluster() && own_membership_.may_campaign());
}

void Cluster::tick_as_leader() {
  driver_.replace_lost_first_record();
  left_behind_.tick();
  member_watch_.log_wrong_clocks();
  member_watch_.disconnect_silent_followers();
  succession_.hand_over_if_disk_is_bad();
  succession_.hand_over_if_log_lacks(node_.region_status().backlog_from);
  succession_.hand_over_to_serving(versions_.serving_voters());
  succession_.hand_over_if_another_is_preferred();
  if (replica().settled() && !replica().transferring()) {
    if (versions_.running_version_is_due()) raise_to_running_version();
    member_watch_.propose_membership(
        [this](uint32_t wanted) { return keep_script_numbers(node_, wanted); });
    orphan_merge_.tick(orphan_offer_.files_left() > 0);
    keyspace_check_.propose_digest();
  }
  snapshots_.serve();
}

// Without a membership in its log, a standalone node has the version of its directory. So the
// spelling of its scripts' numbers has to be synced before the directory is raised.
void Cluster::raise_to_running_version() {
  if (!keep_script_numbers(node_, storage::kOldestRunningVersion)) return;
  if (log_.wal().surely_synced() < log_.last().lsn) return log_.wal().request_sync();
  versions_.raise(storage::kOldestRunningVersion);
}

// --- What the log reports.

void Cluster::log_tail_lost(Position kept) {
  driver_.log_tail_lost(kept);
  read_index_.wake_all();  // what these reads wait for cannot be applied any more
  driver_.do_ready();
}

// --- What the parts report.

void Cluster::leadership_ended() {
  snapshots_.stop_sending();
  if (!node_.role().serves_keys) return;  // a caretaker has executed nothing
  read_index_.stop_leading();
  orphan_merge_.stop_leading();
  node_.leadership_lost();
}

void Cluster::keyspace_dropped() {
  update_may_campaign();
  read_index_.wake_all();  // these reads go to the leader
}

void Cluster::membership_changed() {
  voters_ = membership().voter_count();
  log_.wal().set_membership(replica().membership_lsn());
  update_keep_recent();
  node_.keyspace().keep_tombstones(keeps_tombstones(), log_.applied_hlc());
  member_links_.review();
}

void Cluster::role_changed() {
  leader_watch_.role_changed();
  if (replica().leading() && !driver_.has_begun_leading()) {
    CHECK(!snapshots_.keyspace_dropped()) << "a node without its keys was elected";
    driver_.begin_leading();
    keyspace_check_.began_leading();
    if (leads()) left_behind_.began_leading();
  }
  if (leader() != NodeId{0}) {
    own_membership_.leader_found();
    member_links_.drop_nonmembers();
  }
  own_membership_.update();
  update_outage();
  listener_->leader_changed();
  read_index_.leader_changed();
  orphan_offer_.leader_changed();
  node_.waits().wake_all();
}

void Cluster::update_outage() {
  if (!leader_watch_.update_outage()) return;
  // Others may still commit what was executed here, but nobody knows when: the replies that wait
  // for it become errors.
  if (outage()) {
    message_sender_.forget_above(log_.commit().lsn);
    node_.fail_gates(/*for_good=*/false);
  }
  read_index_.wake_all();
  node_.waits().wake_all();
}

void Cluster::removed_changed() {
  driver_.update_status();
  if (removed()) node_.dismiss_clients();
  node_.waits().wake_all();
}

void Cluster::link_ready(NodeId peer, const peer::Hello& hello) {
  versions_.met(hello);
  own_membership_.link_ready(peer);
  pause_.link_ready(peer);
  silence_watch_.link_ready(peer);
  if (birth_ != nullptr) birth_->linked(hello);
  if (!started()) return;
  member_links_.tell_members(peer);
  versions_.link_ready(peer);
  standings_.link_ready(peer);
  orphan_offer_.link_ready(peer);
  file_edits_.peer_files().link_ready(peer);
  message_sender_.link_ready(peer);
  subscriber_reports_->link_ready(peer);
  message_receiver_.link_ready(peer, hello.start);
  listener_->link_ready(peer);
  write_path_.advance();
}

void Cluster::link_lost(NodeId peer) {
  requests_.link_lost(peer);
  busy_nodes_.connection_lost(peer);
  subscriber_reports_->link_lost(peer);
  message_sender_.link_lost(peer);
  if (birth_ != nullptr) birth_->link_lost(peer);
  if (!started()) return;
  driver_.replica().link_lost(peer);
  snapshots_.link_lost(peer);
  listener_->link_lost(peer);
  read_index_.link_lost(peer);
  orphan_offer_.link_lost(peer);
}

void Cluster::version_noted(uint32_t version) {
  identity_.version = version;
  links_.renew_next_hello();
}

void Cluster::snapshot_sent(NodeId follower, storage::Position cut) {
  driver_.replica().snapshot_done(follower, true, cut);
  write_path_.advance();
}

void Cluster::snapshot_installed(std::unique_ptr<storage::Keyspace> keyspace,
                                 const storage::SnapshotInfo& info, bool keyspace_only) {
  const storage::Position cut = info.position;
  const bool contains = replica().log().contains(cut) && cut.lsn <= log_.last().lsn &&
                        cut.lsn >= log_.recent().base().lsn;
  // This node has applied all of it, but a full disk has cut records off its log: only the log is
  // replaced.
  const bool newer_here = !keyspace_only && cut.lsn <= log_.applied().lsn;
  CHECK(newer_here == (keyspace == nullptr)) << "records were applied to a dropped keyspace";
  if (cut.lsn > log_.applied().lsn) {
    listener_->records_skipped();
    message_receiver_.records_skipped();
  }
  if (!newer_here) node_.replace_keyspace(std::move(keyspace));
  if (keyspace_only) {
    keyspace_check_.keyspace_replaced();
    log_.replace_keyspace(node_.keyspace(), cut, info.hlc);
  } else {
    if (!contains) {
      node_.fail_gates(/*for_good=*/true);
      message_sender_.forget_above(log_.commit().lsn);
    }
    log_.install(node_.keyspace(), cut, info.hlc, contains);
    replication::Membership membership;
    CHECK(replication::decode_membership(info.membership, membership));
    driver_.replica().installed(cut, membership, cut.lsn, contains);
    driver_.replica().remember_terms(info.term_ends);
  }
  node_.keyspace().keep_tombstones(keeps_tombstones(), log_.applied_hlc());
  write_path_.advance();
}

// --- Peers.

void Cluster::session_closed(Session& session) {
  sessions_.session_closed(session);
  handshake_.session_closed(session);
  driver_.forget_members(session);
  read_index_.session_closed(session);
  subscriber_reports_->restore(session);
  if (session.peer == NodeId{0}) return;
  if (started()) driver_.replica().connection_ended(session.peer);
  listener_->peer_session_closed(session);
  read_index_.peer_session_closed(session);
  requests_.peer_session_closed(session);
  busy_nodes_.connection_lost(session.peer);
  orphan_merge_.peer_session_closed(session);
  subscriber_reports_->peer_session_closed(session);
  message_receiver_.peer_session_closed(session);
}

}  // namespace kvorum::server
