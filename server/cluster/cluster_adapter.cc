// The cluster as the engine knows it (cluster_interface.h).
#include "server/cluster/cluster_adapter.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "server/cluster/admission.h"
#include "server/cluster/clean_stop.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/sentinel_watch.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/busy_leader.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/cluster/forwarding/route.h"
#include "server/engine/access/access.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/flush_mode.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/replies/awaited_token.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/usable_databases.h"
#include "storage/keyspace/hash_slot.h"

namespace kvorum::server {

namespace {

using storage::Lsn;
using storage::NodeId;
using storage::Position;

// 0 if the command has no key.
size_t slot_of_first_key(const Command& command, resp::Arguments arguments) {
  const KeyRange& keys = command.keys;
  auto first = static_cast<size_t>(keys.first);
  if (keys.streams_from != 0) {
    first = find_stream_arguments(arguments).first_key;
  } else if (first == 0 && count_keys(keys, arguments) > 0) {
    first = static_cast<size_t>(keys.counted_by) + 1;
  }
  return first == 0 || first >= arguments.size() ? 0 : storage::hash_slot(arguments[first]);
}

class ClusterAdapter final : public ClusterOwner {
 public:
  explicit ClusterAdapter(Node& node)
      : ClusterOwner(node),
        node_(node),
        forwarding_(node, cluster_, cluster_.read_index()),
        admission_(node.host(), node.options().values(), node.access().users(), node.log(),
                   cluster_),
        clean_stop_(cluster_, forwarding_, node.options().values(), node.clock(), node.log(),
                    node.gates()),
        sentinel_watch_(node, cluster_) {
    cluster_.report_to(forwarding_);
  }

  Forwarding& forwarding() { return forwarding_; }
  SentinelWatch& sentinel_watch() { return sentinel_watch_; }

  ForwardedClients& forwarded() override { return forwarding_.forwarder(); }
  ClusterStorage& storage() override { return admission_; }

  std::string why_not_serving() const override {
    if (cluster_.started()) return base::concat("LOADING ", cluster_.versions().why_not_serving());
    return cluster_.forming() ? base::concat("CLUSTERDOWN The cluster is forming: waiting for ",
                                             cluster_.forming_waits_for())
                              : "LOADING kvorum is loading the dataset in memory";
  }
  std::string send_away(const Session& session, const Command& command,
                        resp::Arguments arguments) const override;
  size_t queued_link_bytes() const override {
    size_t bytes = 0;
    for (const auto& [peer, link] : cluster_.links()) bytes += link->queued_bytes();
    return bytes;
  }
  std::string why_cannot_elect() const override {
    return cluster_.why_cannot_elect().empty() ? "" : why_not_sent(cluster_);
  }
  Placement place(Session& session, const Command& command, resp::Arguments arguments) override;
  bool needs_leader(int database, const Command& command, resp::Arguments arguments) override {
    return read_needs_leader(node_, database, command, arguments);
  }
  void wait_elsewhere(Session& session, Blocked wait, bool silent) override {
    forwarding_.wait_elsewhere(session, std::move(wait), silent);
  }
  void for_each_remote_session(absl::FunctionRef<void(Session&)> visit) override {
    forwarding_.remote_sessions().for_each(visit);
  }

  int64_t users_sure_until_us() override;
  int64_t confirm_users(int64_t now_us) override;
  Placement catch_up(Session& session) override;
  bool can_catch_up() const override {
    return cluster_.started() && cluster_.ready_link(cluster_.leader()) != nullptr &&
           !cluster_.removed() && !cluster_.keyspace_check().unreliable();
  }

  bool fan_out(Session& publisher, std::string_view channel, std::string_view message,
               Position record, uint32_t number) override;
  // A new leader first has to commit the records of the last one, whose messages come before its
  // own. One that is cut off may have a successor already.
  bool messages_backed_up() const override {
    if (cluster_.message_sender().backed_up()) return true;
    if (!cluster_.leads() || cluster_.only_voter()) return false;
    return !cluster_.replica().settled() || !cluster_.replica().hears_majority();
  }
  bool has_other_nodes() const override {
    return admission_.has_peers() || !node_.options().values().shard_secret.empty();
  }
  void order_subscriptions(Session& session, bool added) override;
  void messages_missed(int64_t age_us) override {
    cluster_.left_behind().announce({storage::kNobody, age_us});
  }

  size_t reachable_voters() const override { return cluster_.replica().reachable_voters(); }
  bool lease_covers(int64_t read_us) const override {
    return cluster_.replica().lease_covers(read_us);
  }
  storage::Lsn newest_answered() const override { return cluster_.replica().newest_answered(); }
  int64_t confirm_leadership(int64_t read_us) override {
    return cluster_.driver().confirm_leadership(read_us);
  }
  GateView gate_view() const override { return cluster_.driver().gate_view(); }
  std::optional<bool> committed(Position record) const override {
    return cluster_.replica().committed(record);
  }
  bool offers_cut_records() const override {
    return cluster_.merges() || node_.log().disk().cut_mergeable();
  }
  std::optional<storage::Term> term_at(Lsn lsn) const override {
    return cluster_.replica().log().term_at(lsn);
  }

  void log_persisted(Position durable, const storage::HardState& saved) override {
    cluster_.write_path().written(durable, saved);
  }
  // Other voters may still commit the records that they were sent. The lost records may include the
  // one that made another node a voter, so this asks before and after.
  bool log_tail_lost(Position kept) override {
    const bool alone = cluster_.only_voter();
    cluster_.log_tail_lost(kept);
    return alone && cluster_.only_voter();
  }
  void digest_reached(Lsn lsn, storage::Digest digest) override {
    cluster_.keyspace_check().digest_reached(lsn, digest);
  }
  void command_applied(const storage::RecordView& record) override {
    forwarding_.forwarder().command_applied(record);
    cluster_.message_receiver().recorded().command_applied(record);
  }
  void orphans_saved(const std::string& path) override { cluster_.orphan_offer().saved(path); }

  int64_t read_clocks(int64_t monotonic_us, int64_t wall_us) override {
    return cluster_.read_clocks(monotonic_us, wall_us);
  }
  void tick() override {
    cluster_.read_index().keep_current(node_.access().needs_read_index_each_heartbeat());
    cluster_.tick();
    forwarding_.tick();
    if (node_.tracking().anyone()) tick_tracking();
    report_used_keys();
  }
  bool tick_wanted() const override {
    return (cluster_.started() && (cluster_.replica().commit_news_pending() ||
                                   cluster_.replica().read_round_pending())) ||
           forwarding_.work_waits();
  }
  void end_turn() override {
    forwarding_.end_turn();
    cluster_.write_path().advance();
    sentinel_watch_.look();
  }
  void options_changed() override { cluster_.options_changed(); }
  void session_closed(Session& session) override {
    cluster_.session_closed(session);
    forwarding_.session_closed(session);
  }
  bool may_stop(bool patient) override {
    return !(patient && node_.migration_status().delays_leaving) && clean_stop_.may_stop(patient);
  }

 private:
  std::string redirection(const std::string& address, const Session& session,
                          const Command& command, resp::Arguments arguments) const;
  Placement run_ahead(Session& session, const Command& command, resp::Arguments arguments);
  Placement forward(Session& session, const Command& command, resp::Arguments arguments);
  void note_script_flushes(const Session& session, const Invocation& invocation);
  void wait_for_earlier_pushes(Session& publisher, Lsn gate);
  void tick_tracking();
  void report_used_keys();

  Node& node_;
  Forwarding forwarding_;
  Admission admission_;
  CleanStop clean_stop_;
  SentinelWatch sentinel_watch_;
  Lsn newest_message_gate_{0};
  // The heartbeat by which users are trusted, and when it was last the cluster's (monotonic).
  int64_t users_heartbeat_us_ = INT64_MAX, users_heartbeat_seen_us_ = 0;
};

void ClusterAdapter::tick_tracking() {
  const int64_t timeout_ms = cluster_.started() ? cluster_.election_timeout_us() / 1000
                                                : node_.options().values().election_timeout_ms;
  node_.tracking().tick(cluster_.read_index().current_us(), 1000 * timeout_ms);
}

int64_t ClusterAdapter::users_sure_until_us() {
  if (!cluster_.started() || cluster_.keyspace_check().unreliable()) return INT64_MIN;
  // The end of its log may withdraw a right, and is applied only when it begins to lead.
  if (cluster_.only_voter() && !node_.log().leading()) return INT64_MIN;
  cluster_.read_index().update_current();
  const int64_t current_us = cluster_.only_voter() ? node_.clock().monotonic_us()
                                                   : cluster_.read_index().users_current_us();
  if (current_us == 0 && !cluster_.only_voter()) return INT64_MIN;
  // A longer heartbeat counts only for what is confirmed after the change. Otherwise it would bring
  // back rights whose withdrawal this node has not received yet.
  if (cluster_.heartbeat_us() <= users_heartbeat_us_ || current_us > users_heartbeat_seen_us_) {
    users_heartbeat_us_ = cluster_.heartbeat_us();
    users_heartbeat_seen_us_ = node_.clock().monotonic_us();
  }
  return current_us + 2 * users_heartbeat_us_;
}

int64_t ClusterAdapter::confirm_users(int64_t now_us) {
  if (!cluster_.started() || cluster_.leads() || cluster_.only_voter()) return now_us;
  cluster_.read_index().ask_for_commit();
  return now_us + 2 * cluster_.heartbeat_us();
}

Placement ClusterAdapter::catch_up(Session& session) {
  using Kind = Placement::Kind;
  switch (route_to_catch_up(node_, session)) {
    case Route::kHere:
      // A busy leader was not asked; and what a leader knows says nothing of another node's login.
      if (session.proxy.client == nullptr && !cluster_.busy_nodes().leader_is_busy())
        Logins::mark_verified(session);
      return {Kind::kHere};
    case Route::kLater:
      return {Kind::kRetryLater};
    case Route::kIndexed:
      return {Kind::kRetryWhenWoken};
    case Route::kBehind:
      return {Kind::kRefused,
              {RefusalKind::kTryAgain,
               "This node is behind, and cannot tell whether the user's permissions have changed. "
               "Ask again."}};
    default:
      return {
          Kind::kRefused,
          {RefusalKind::kNoLeader,
           "Without a leader this node cannot tell whether the user's permissions have changed"}};
  }
}

// To every node, as each may be the next leader. A report that finds no room is dropped.
void ClusterAdapter::report_used_keys() {
  UsageSample& usage = node_.eviction().usage().for_nodes();
  usage.set_wanted(!cluster_.links().empty());
  std::vector<UsedKey> keys = usage.take_report(node_.clock().monotonic_us());
  if (keys.empty()) return;
  const peer::Message report = peer::Used{std::move(keys)};
  for (const auto& [peer, link] : cluster_.links()) {
    if (link->ready() && !link->full()) link->send_bulk(report);
  }
}

// At the leader, subscribers get this message only after the messages and events of earlier
// uncommitted records. So PUBLISH is not answered before those records commit. `gate`: the record
// that its reply waits for anyway.
void ClusterAdapter::wait_for_earlier_pushes(Session& publisher, Lsn gate) {
  const RecordLog& log = node_.log();
  newest_message_gate_ = std::min(std::max(newest_message_gate_, gate), log.last().lsn);
  const Lsn place = node_.publications().wants_events() ? log.last().lsn : newest_message_gate_;
  if (place <= std::max(gate, log.commit().lsn) || !node_.pubsub().anyone()) return;
  node_.gates().wait_for(publisher, {.lsn = place, .deadline_us = node_.gates().deadline_us()});
}

bool ClusterAdapter::fan_out(Session& publisher, std::string_view channel, std::string_view message,
                             Position record, uint32_t number) {
  const MessageId id = publisher.publisher.message_id;
  ++publisher.publisher.message_id.index;
  if (node_.shard_status().checks_slots) node_.shards().pass_on(channel, message, id, record.lsn);
  if (cluster_.started() && !cluster_.links().empty()) {
    publisher.publisher.has_published = true;
    const Position place = number != 0        ? record
                           : cluster_.leads() ? node_.log().last()
                                              : Position();
    if (cluster_.leads()) {
      wait_for_earlier_pushes(publisher, record.lsn);
      const bool may_come_again = id.publisher != 0 || number != 0;
      if (may_come_again && node_.pubsub().anyone())
        cluster_.message_receiver().note_own_message(record);
    }
    const uint64_t awaited =
        cluster_.message_sender().add({channel, message, place, number, id}, record.lsn);
    if (awaited != 0) publisher.publisher.awaited_message = awaited;
  }
  return cluster_.message_receiver().is_new(id);
}

void ClusterAdapter::order_subscriptions(Session& session, bool added) {
  node_.pubsub().report_now();
  if (!cluster_.started() || cluster_.links().empty()) return;
  // The leader has chosen the receivers for its uncommitted records already.
  if (cluster_.leads() && node_.log().last() > node_.log().commit())
    node_.gates().wait_for(session, last_record_gate(node_));
  if (const uint64_t marker = added ? cluster_.message_sender().add_marker() : 0; marker != 0)
    node_.gates().wait_for_message(session, marker);
}

Placement ClusterAdapter::place(Session& session, const Command& command,
                                resp::Arguments arguments) {
  using Kind = Placement::Kind;
  if (Refusal why = refusal_of_awaited_token(session, command))
    return {Kind::kRefused, std::move(why)};
  Forwarder& forwarder = forwarding_.forwarder();
  if (cluster_.busy_nodes().leader_is_busy()) {
    const peer::Busy script = *cluster_.busy_nodes().leaders_script();
    if (auto busy =
            place_while_leader_is_busy(node_, forwarder, script, session, command, arguments)) {
      return *busy;
    }
  }
  const Route route = route_of(node_, forwarder, session, command, arguments);
  if (cluster_.outage() && session.forwarding.commands == 0 &&
      (route != Route::kHere || (command.flags & (command_flag::kWrite | command_flag::kPubSub)))) {
    if (const std::string moved = send_away(session, command, arguments); !moved.empty())
      return {Kind::kRefused, other_refusal(moved)};
  }
  switch (route) {
    case Route::kHere:
      return session.forwarding.commands == 0 ? Placement{Kind::kHere}
                                              : run_ahead(session, command, arguments);
    case Route::kLater:
      return {Kind::kRetryLater};
    case Route::kIndexed:
      return {Kind::kRetryWhenWoken};
    case Route::kLeader:
      return forward(session, command, arguments);
    case Route::kReadOnly:
      return {Kind::kRefused,
              other_refusal("READONLY You can't write against a read only replica.")};
    case Route::kNoScript:
      return {Kind::kRefused, other_refusal(kNoSuchScript)};
    case Route::kRedirect:
      return {Kind::kRefused,
              other_refusal(redirection(cluster_.leader_address(), session, command, arguments))};
    case Route::kUnreadable:
      if (!cluster_.why_cannot_elect().empty()) break;
      return {Kind::kRefused,
              {RefusalKind::kUnavailable,
               "LOADING This node's keyspace is being replaced by the leader's, and no leader is "
               "known"}};
    case Route::kBehind:
      return {Kind::kRefused,
              {RefusalKind::kTryAgain,
               "This node did not catch up with the leader in time for this read. Ask again."}};
    case Route::kLeaderless:
      break;
  }
  return {Kind::kRefused, {RefusalKind::kUnavailable, why_not_sent(cluster_)}};
}

std::string ClusterAdapter::redirection(const std::string& address, const Session& session,
                                        const Command& command, resp::Arguments arguments) const {
  if (!node_.appears_as_redis_cluster()) {
    return base::concat("REDIRECT ", address);
  }
  const HostAndPort to = address_of(address);  // IPv6 without brackets
  const Invocation inner = without_request_id(node_.commands(), session, {command, arguments});
  return base::concat("MOVED ", slot_of_first_key(inner.command, inner.arguments), " ", to.host,
                      ":", to.port);
}

std::string ClusterAdapter::send_away(const Session& session, const Command& command,
                                      resp::Arguments arguments) const {
  if (!node_.appears_as_redis_cluster() || !names_a_key(node_, session, {command, arguments}))
    return {};
  const replication::Member* const to = cluster_.leader_watch().stand_in();
  return to == nullptr ? "" : redirection(to->address, session, command, arguments);
}

// The script cache must count the same flushes as the leader will.
void ClusterAdapter::note_script_flushes(const Session& session, const Invocation& invocation) {
  const auto note = [&](const Command& command, const auto& arguments) {
    if ((command.flags & command_flag::kFlushesScripts) && has_valid_flush_mode(arguments, 2)) {
      node_.scripts().flush_forwarded();
    }
  };
  note(invocation.command, invocation.arguments);
  for (const QueuedCommand& queued : session.multi.queued) note(*queued.command, queued.arguments);
}

Placement ClusterAdapter::run_ahead(Session& session, const Command& command,
                                    resp::Arguments arguments) {
  Forwarder& forwarder = forwarding_.forwarder();
  if (!forwarder.has_room(session)) return {Placement::Kind::kRetryLater};
  if (!session.multi.open &&
      database_selected_by(command, arguments, usable_databases(node_.tasks())))
    forwarder.database_selected(session);
  return {Placement::Kind::kHere};
}

Placement ClusterAdapter::forward(Session& session, const Command& command,
                                  resp::Arguments arguments) {
  CHECK(!session.proxy.is_for_other_node()) << "never forwarded twice";
  Forwarder& forwarder = forwarding_.forwarder();
  if (!forwarder.has_room(session)) return {Placement::Kind::kRetryLater};
  // This node has to watch the same keys as the leader.
  if ((command.flags & command_flag::kWatches) && !forwarder.knows_database(session))
    return {Placement::Kind::kRetryLater};
  // Its messages from when this node led are not confirmed yet, and later ones must not overtake
  // them.
  if (session.publisher.has_published && session.output.gated())
    return {Placement::Kind::kRetryLater};
  if (const Command* obstacle = obstacle_to_forwarding(session)) {
    return {
        Placement::Kind::kRefused,
        other_refusal(base::concat("ERR '", obstacle->name,
                                   "' is not allowed in a transaction that goes to the leader"))};
  }
  const Invocation inner = without_request_id(node_.commands(), session, {command, arguments});
  if (has_flag(session, inner.command, command_flag::kFlushesScripts)) {
    note_script_flushes(session, inner);
  }
  forwarder.take(session, command, arguments);
  return {Placement::Kind::kForwarded};
}

}  // namespace

std::unique_ptr<ClusterInterface> make_cluster(Node& node) {
  return std::make_unique<ClusterAdapter>(node);
}

Forwarding& forwarding_of(Node& node) {
  return static_cast<ClusterAdapter&>(node.cluster_interface()).forwarding();
}

SentinelWatch& sentinel_watch_of(Node& node) {
  return static_cast<ClusterAdapter&>(node.cluster_interface()).sentinel_watch();
}

}  // namespace kvorum::server
