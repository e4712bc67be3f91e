#include "server/cluster/forwarding/route.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarder.h"
#include "server/cluster/forwarding/route_among_nodes.h"
#include "server/cluster/forwarding/split_transaction.h"
#include "server/cluster/links/peer_link.h"
#include "server/engine/access/access.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/command/named_keys.h"
#include "server/engine/dispatch/newest_changes.h"
#include "server/engine/dispatch/other_nodes.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/shared_options.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

using namespace command_flag;
using namespace std::string_view_literals;

// For a read at a follower: if need be it waits until this node can show what the session's
// consistency level promises.
Route route_of_local_read(Node& node, Session& session) {
  const Consistency level = node.consistency_of(session);
  // Reads after WATCH must not show older data than WATCH has seen: EXEC would overwrite changes
  // that the client does not know.
  if (level == Consistency::kPrefix && session.watches.empty()) return Route::kHere;
  Cluster& cluster = cluster_of(node);
  // The only voter has all writes that were ever answered, unless its log is damaged.
  const bool indexed = level != Consistency::kLinearizable || cluster.leads_alone() ||
                       cluster.read_index().ready(session);
  if (indexed && session.reads.seen <= node.log().applied()) return Route::kHere;
  const bool can_catch_up = cluster.read_index().started() && !node.log().disk().full();
  if (!can_catch_up && cluster.leader() != storage::NodeId{0}) return Route::kLeader;
  if (cluster.read_index().behind() && cluster.ready_link(cluster.leader()) != nullptr) {
    return Route::kLeader;
  }
  if (cluster.outage()) return Route::kLeaderless;
  const int64_t waited_us = read_waited_us(node, session);
  if (waited_us >= int64_t{1000} * node.options().values().write_timeout_ms) return Route::kBehind;
  if (!indexed) {
    cluster.read_index().ask(session);
    return Route::kIndexed;
  }
  // Unasked, the leader may tell that these records are committed only after this node's sync.
  const storage::Position seen = session.reads.seen;
  if (seen > node.log().commit() && seen > node.log().wal().durable() && seen <= node.log().last())
    cluster.read_index().ask_for_commit();
  // This node has been behind for too long: better read at the leader.
  const bool long_behind = waited_us >= cluster.election_timeout_us();
  return long_behind && cluster.leader() != storage::NodeId{0} ? Route::kLeader : Route::kLater;
}

// False: this node has just started and has not heard the time from a leader yet. Its own wall
// clock may be wrong.
bool knows_time(const Cluster& cluster) {
  return cluster.replica().time().known() || cluster.only_voter();
}

// The key or one of its fields has expired, or this node does not know the time and cannot tell.
bool may_be_due(Node& node, const storage::Entry& entry) {
  return entry.anything_expires() &&
         (node.keys().expiry().anything_due(entry) || !knows_time(cluster_of(node)));
}

// False for a database in which the leader would only hide them too.
inline bool any_due(Node& node, int database) {
  const storage::Entry* key = node.keyspace().next_to_expire(database);
  const storage::Entry* hash = node.keyspace().next_with_expiring_field(database);
  const bool due =
      (key != nullptr && may_be_due(node, *key)) || (hash != nullptr && may_be_due(node, *hash));
  return due && !(node.keys().changes().hides_due(database) && knows_time(cluster_of(node)) &&
                  !node.clock_doubt().refuses_keys());
}

// Whether the command names such a key, and the key is here.
template <class Arguments>
bool names_due_key(Node& node, int database, const Command& command, const Arguments& arguments) {
  if (!any_due(node, database)) return false;  // as nearly always
  const storage::Keyspace& keyspace = node.keyspace();
  const auto due = [&](const storage::Entry* entry) {
    return entry != nullptr && may_be_due(node, *entry);
  };
  // KEYS, SCAN, RANDOMKEY and the patterns of SORT_RO may meet any key. They must not leave out one
  // whose expiry the leader has renewed meanwhile.
  if (command.flags & kMeetsAnyKey) return true;
  if ((command.flags & kKeyspaceWide) && !knows_time(cluster_of(node))) return true;
  bool found = false;
  for_each_key(command, arguments,
               [&](std::string_view key) { found = found || due(keyspace.find(database, key)); });
  return found;
}

bool meets_due_key(Node& node, const Session& session, const Command& command,
                   resp::Arguments arguments) {
  int database = session.database;
  if (!(command.flags & kExec)) return names_due_key(node, database, command, arguments);
  // A script may read any key, and a transaction cannot move to the leader once it has begun.
  if (any_queued_has(session, kScript)) {
    for (const int each : node.keyspace().databases()) {
      if (any_due(node, each)) return true;
    }
  }
  for (const QueuedCommand& queued : session.multi.queued) {
    database =
        database_selected_by(*queued.command, queued.arguments, node.options().values().databases)
            .value_or(database);
    if (names_due_key(node, database, *queued.command, queued.arguments)) return true;
  }
  return false;
}

// An expired key is gone for everybody only when the leader has logged its deletion, so the leader
// is asked. Without a leader this node decides. If it does not know the time, it first waits as
// long as an election takes.
Route route_of_due_key(Node& node) {
  const Cluster& cluster = cluster_of(node);
  if (cluster.outage()) return Route::kHere;
  if (cluster.leader() != storage::NodeId{0}) return Route::kLeader;
  return knows_time(cluster) ? Route::kHere : Route::kLater;
}

Route route_of_read(Node& node, Session& session, const Command& command,
                    resp::Arguments arguments) {
  const Cluster& cluster = cluster_of(node);
  // Of all that can be read, a witness has only scripts and functions.
  if (!node.role().serves_keys && (!(command.flags & kOfScripts) || has_keys(command)))
    return Route::kLeader;
  // The only voter has just started. Its reads wait until it leads again, or, with a full disk,
  // until it has applied its log. If damage has taken records that nobody else has, it will never
  // lead, and its reads do not wait.
  const bool has_all = node.log().disk().full() && node.log().applied() == node.log().last();
  if (cluster.leads_alone() && !has_all) return Route::kLater;
  if (cluster.keyspace_check().reads_refused()) {
    if (cluster.leader() != storage::NodeId{0}) return Route::kLeader;
    return session.forwarding.commands == 0 ? Route::kUnreadable : Route::kLater;
  }
  // It follows the commands that are under way. But SCRIPT EXISTS also asks for this node's cache.
  if (session.forwarding.commands != 0)
    return command.flags & kOfScripts ? Route::kLater : Route::kLeader;
  const Route route = route_of_local_read(node, session);
  if (route != Route::kHere) return route;
  if (meets_due_key(node, session, command, arguments)) return route_of_due_key(node);
  if (!(command.flags & (kUsesIndex | kOfCursor | kExec)) || cluster.outage()) return Route::kHere;
  IndexUpkeep& upkeep = node.index_upkeep();
  if (upkeep.needs_leader(session, command, arguments)) return Route::kLeader;
  // After a start, this node builds its search indexes anew. The leader mostly has them.
  const bool lacks_index = upkeep.needs_unready_index(session, command, arguments);
  return lacks_index && cluster.leader() != storage::NodeId{0} ? Route::kLeader : Route::kHere;
}

// CHANGES waits as a read does, but only this node's log can answer it. In an outage it shows what
// that log has, and then an error.
Route route_of_changes(Node& node, Session& session) {
  if (session.forwarding.commands != 0) return Route::kLater;
  if (cluster_of(node).leads_alone() && !node.log().disk().full()) return Route::kLater;
  const Route route = route_of_local_read(node, session);
  if (route == Route::kLeaderless) return Route::kHere;
  if (route != Route::kLeader) return route;
  return has_waited_too_long(node, session) ? Route::kBehind : Route::kLater;
}

// Messages and counts go through the leader: it gives all messages one order, and every confirmed
// subscriber is known there.
bool needs_leaders_subscribers(Node& node, const Session& session, const Command& command) {
  if (node.cluster_status().only_voter) return false;
  // A transaction that subscribes cannot be forwarded. If it publishes, it is refused. If it only
  // counts, it runs here, after the leader's answer.
  return publishes(session, command) || (counts_at_other_nodes(node, session, command) &&
                                         obstacle_to_forwarding(session) == nullptr);
}

bool runs_transaction(const Session& session, const Command& command) {
  return (command.flags & kExec) && session.multi.open && !session.multi.broken;
}

// For a command that needs no leader. Behind forwarded commands it runs at once if its result
// cannot depend on them, so that a pipeline does not stop at each MULTI.
Route route_here(const Session& session, const Command& command) {
  if (session.forwarding.commands == 0) return Route::kHere;
  if (session.multi.open && !runs_inside_multi(command)) return Route::kHere;  // only queued
  const bool independent = (command.flags & kRunsAhead) ||
                           ((command.flags & kExec) && !runs_transaction(session, command));
  return independent ? Route::kHere : Route::kLater;
}

// REQUIRES: runs_transaction(), and it does not write.
Route route_of_exec(Node& node, Session& session, const Command& command,
                    resp::Arguments arguments) {
  if (session.forwarding.watches || !session.watches.empty() ||
      needs_leaders_subscribers(node, session, command)) {
    return Route::kLeader;
  }
  const auto any_queued = [&](bool (*is)(const Command&)) {
    return std::any_of(session.multi.queued.begin(), session.multi.queued.end(),
                       [&](const QueuedCommand& queued) { return is(*queued.command); });
  };
  const auto stays_here = [](const Command& each) {
    return belongs_to_own_node(each) || (each.flags & kPubSub) != 0;
  };
  if (session.forwarding.commands != 0 && any_queued(stays_here)) return Route::kLater;
  if (any_queued(reads)) return route_of_read(node, session, command, arguments);
  return session.forwarding.commands == 0 ? Route::kHere : Route::kLeader;
}

// With shards, a command without keys is forwarded: its -MOVED might name another shard's slot.
bool can_redirect(Node& node, const Session& session, const Invocation& call) {
  if (!node.shard_status().checks_slots)
    return session.settings.capability_redirect || node.appears_as_redis_cluster();
  return names_a_key(node, session, call);
}

// For a write that follower-writes does not let this node forward. A script may turn out to only
// read: it is being queued, or has been loaded so recently that this node does not have it yet.
Route route_of_refused(Node& node, Session& session, Route refusal, const Command& command,
                       resp::Arguments arguments) {
  if (session.forwarding.commands != 0) return Route::kLater;
  if (!(command.flags & kScript)) return refusal;
  if (session.multi.open && node.scripts().prepare(command, arguments[1])) return Route::kHere;
  const bool unknown_sha = (command.flags & kScriptBySha) && !node.scripts().knows(arguments[1]);
  if (unknown_sha || (command.flags & kScriptByName)) {
    const Route read = route_of_local_read(node, session);
    if (read == Route::kIndexed || read == Route::kLater) return read;
  }
  return unknown_sha && refusal == Route::kReadOnly ? Route::kNoScript : refusal;
}

// REQUIRES: writes().
Route route_of_write(Node& node, Session& session, const Command& command,
                     resp::Arguments arguments) {
  // MEMBER, SCRIPT and CONFIG SET may be sent to any node.
  if (!changes_membership(command) && !of_scripts_or_options(session, command)) {
    const std::string_view mode = node.options().values().follower_writes;
    if (mode == "readonly"sv) {
      return route_of_refused(node, session, Route::kReadOnly, command, arguments);
    }
    if (mode == "redirect"sv && can_redirect(node, session, {command, arguments}) &&
        cluster_of(node).leader() != storage::NodeId{0}) {
      return route_of_refused(node, session, Route::kRedirect, command, arguments);
    }
  }
  const bool runs = !session.multi.open || runs_transaction(session, command);
  return runs ? Route::kLeader : route_here(session, command);
}

// INFO should show what this node's clients have just written, and a client that begins to listen
// should not be told of that. But these commands have to work at a node that lags, so they do not
// wait long. This also covers connections that are not linearizable.
bool waits_for_answered_writes(Node& node, Forwarder& forwarder, Session& session) {
  Cluster& cluster = cluster_of(node);
  const storage::Position applied = node.log().applied();
  // The wait begins when the client's own forwarded commands are answered.
  if (session.forwarding.commands != 0 || cluster.read_index().behind()) return false;
  const storage::Position answered = std::max(session.reads.seen, forwarder.relayed());
  if (answered <= applied) return false;
  // Writes that are answered during the wait do not prolong it.
  if (!session.reads.wait.has_value()) {
    session.reads.wait =
        ReadWait{.since_us = node.clock().patience_us(), .answered_lsn = answered.lsn};
  }
  if (session.reads.seen <= applied && session.reads.wait->answered_lsn <= applied.lsn) {
    return false;
  }
  if (read_waited_us(node, session) < 2 * cluster.heartbeat_us()) return true;
  forwarder.forget_relayed();  // or each later command would wait as long
  return false;
}

bool waits_to_show_options(Node& node, Forwarder& forwarder, Session& session,
                           const Command& command) {
  return has_flag(session, command, kShowsOptions) &&
         (node.shared_options().behind() || waits_for_answered_writes(node, forwarder, session));
}

// CONFIG GET and REWRITE wait up to two heartbeats for changes made through other nodes. Their
// route is kLater, as kIndexed would not wake them at that limit.
bool waits_for_current_options(Node& node, Session& session) {
  Cluster& cluster = cluster_of(node);
  ReadIndex& index = cluster.read_index();
  if (cluster.busy_nodes().leader_is_busy()) return false;
  if (session.multi.open || session.forwarding.commands != 0 || !index.started() ||
      index.behind() || cluster.ready_link(cluster.leader()) == nullptr || index.ready(session) ||
      read_waited_us(node, session) >= 2 * cluster.heartbeat_us()) {
    return false;
  }
  index.ask(session);
  return true;
}

bool can_ask_leader(Node& node) {
  Cluster& cluster = cluster_of(node);
  return !cluster.only_voter() && !cluster.outage() && !cluster.removed() &&
         !cluster.busy_nodes().leader_is_busy() && cluster.read_index().started();
}

// TIME takes its place as a read does, and the leader's answer brings its time. Unlike a read, it
// runs even without that answer.
bool waits_for_time(Node& node, Session& session, const Command& command) {
  if (session.multi.open && !runs_inside_multi(command)) return false;  // only queued
  if (session.forwarding.commands != 0) {
    session.reads.indexed_inputs = 0;  // they may run after that index
    return false;
  }
  ReadIndex& index = cluster_of(node).read_index();
  if (node.consistency_of(session) != Consistency::kLinearizable || !can_ask_leader(node) ||
      index.has_answer(session) || has_waited_too_long(node, session)) {
    return false;
  }
  index.ask(session);
  return true;
}

// Only the leader knows which writes lie before the present time.
bool tells_time_at_leader(Node& node, const Session& session) {
  const Cluster& cluster = cluster_of(node);
  return !session.multi.open && node.consistency_of(session) == Consistency::kLinearizable &&
         can_ask_leader(node) && cluster.ready_link(cluster.leader()) != nullptr;
}

// The leader's build is older than this one: it would answer that there is no newer version. Until
// the cluster serves, it can raise the version too.
bool leader_cannot_upgrade(Node& node) {
  const PeerLink* link = cluster_of(node).ready_link(cluster_of(node).leader());
  return node.cluster_status().serves() && link != nullptr &&
         link->version() < node.host().newest_version();
}

// Only the leader knows how far each member is. Without one this node answers what it knows.
bool lists_members_at_leader(Node& node, const Command& command) {
  return (command.flags & kOfMembers) && cluster_of(node).leader() != storage::NodeId{0};
}

// The column "at a follower" of docs/internals/ordering.md. `break`: it runs, or is queued, here.
Route route_at_follower(Node& node, Forwarder& forwarder, Session& session, const Command& command,
                        resp::Arguments arguments) {
  switch (command.kind) {
    case Kind::kWrite:
      if ((command.flags & kRaisesVersion) && leader_cannot_upgrade(node)) break;
      return route_of_write(node, session, command, arguments);
    case Kind::kScript:
      if (command.flags & kWrite) return route_of_write(node, session, command, arguments);
      [[fallthrough]];
    case Kind::kRead:
      if (session.multi.open) break;
      return route_of_read(node, session, command, arguments);
    case Kind::kTransaction:
      if (waits_to_show_options(node, forwarder, session, command)) return Route::kLater;
      if (writes(session, command)) return route_of_write(node, session, command, arguments);
      if (has_kind(session, command, Kind::kTime) && waits_for_time(node, session, command))
        return Route::kLater;
      if (!runs_transaction(session, command)) break;
      return route_of_exec(node, session, command, arguments);
    case Kind::kWatch:
      if (!session.multi.open) return Route::kLeader;
      break;
    case Kind::kWait:
      if (!session.multi.open && waits_for_followers(command)) return Route::kLeader;
      break;
    case Kind::kMessage:
    case Kind::kCount:
      if (!session.multi.open && needs_leaders_subscribers(node, session, command))
        return Route::kLeader;
      break;
    case Kind::kTime:
      if (tells_time_at_leader(node, session)) return Route::kLeader;
      if (waits_for_time(node, session, command)) return Route::kLater;
      // It has to follow the commands before it, but need not wait for their replies.
      if (!session.multi.open && session.forwarding.commands != 0) return Route::kLeader;
      break;
    case Kind::kSetting:  // those that show users have waited in current_users.cc
      if (waits_to_show_options(node, forwarder, session, command)) return Route::kLater;
      if ((command.flags & kShowsOptions) && waits_for_current_options(node, session))
        return Route::kLater;
      if (lists_members_at_leader(node, command)) return Route::kLeader;
      break;
    case Kind::kNode:
      if (waits_to_show_options(node, forwarder, session, command)) return Route::kLater;
      if (lists_members_at_leader(node, command)) return Route::kLeader;
      break;
    case Kind::kConnection:
      if ((command.flags & kTracksKeys) && waits_for_answered_writes(node, forwarder, session))
        return Route::kLater;
      break;
    case Kind::kCopy:
      if (reads_newest_changes(command, arguments)) return route_of_changes(node, session);
      break;
    case Kind::kSubscription:  // it has waited in route_among_nodes()
    case Kind::kFence:         // the same, and its reply waits in CommitFences
    case Kind::kFixed:
    case Kind::kNone:
      break;
  }
  return route_here(session, command);
}

}  // namespace

int64_t read_waited_us(Node& node, Session& session) {
  const int64_t now_us = node.clock().patience_us();
  if (!session.reads.wait.has_value()) session.reads.wait = ReadWait{.since_us = now_us};
  return now_us - session.reads.wait->since_us;
}

bool has_waited_too_long(Node& node, Session& session) {
  return read_waited_us(node, session) >= int64_t{1000} * node.options().values().write_timeout_ms;
}

bool names_a_key(Node& node, const Session& session, const Invocation& call) {
  const Invocation inner = without_request_id(node.commands(), session, call);
  bool names_key = false;
  for_each_key(inner.command, inner.arguments, [&](std::string_view) { names_key = true; });
  return names_key;
}

Route route_to_catch_up(Node& node, Session& session) {
  Cluster& cluster = cluster_of(node);
  if (!cluster.started()) return Route::kLeaderless;
  // While the leader runs a script nothing changes, and a client may have to kill that script.
  if (cluster.busy_nodes().leader_is_busy()) return Route::kHere;
  if (cluster.only_voter() && cluster.leads()) return Route::kHere;
  if (cluster.outage() || cluster.removed()) return Route::kLeaderless;
  ReadIndex& index = cluster.read_index();
  const bool begins_to_wait = !session.reads.wait.has_value();
  const int64_t waited_us = read_waited_us(node, session);
  const bool too_long = waited_us >= int64_t{1000} * node.options().values().write_timeout_ms;
  // With users the node asks at each heartbeat, and may soon hear that it has them all.
  const Route lagging =
      !too_long && node.access().needs_read_index_each_heartbeat() ? Route::kLater : Route::kBehind;
  if (cluster.keyspace_check().unreliable()) return lagging;
  if (cluster.only_voter()) return too_long ? Route::kLeaderless : Route::kLater;
  const bool indexed = cluster.leads() ? cluster.replica().reads_until_us() >=
                                             node.clock().monotonic_us() - waited_us
                                       : index.ready(session);
  if (indexed && (cluster.leads() || session.reads.seen <= node.log().applied()))
    return Route::kHere;
  if (index.users_confirmed_us() > node.clock().monotonic_us() - waited_us) return Route::kHere;
  if (!index.started()) return Route::kBehind;
  if (node.log().disk().full() || index.behind() || too_long) return lagging;
  // Only once: each answer wakes the session, so further rounds would multiply.
  if (cluster.leads() && begins_to_wait)
    cluster.driver().confirm_leadership(node.clock().monotonic_us());
  if (indexed || cluster.leads()) return Route::kLater;
  index.ask(session);
  return Route::kIndexed;
}

bool read_needs_leader(Node& node, int database, const Command& command,
                       resp::Arguments arguments) {
  if (command.kind == Kind::kCount && !node.appears_as_redis_cluster())
    return !node.cluster_status().only_voter;
  return (waits_for_followers(command) || names_due_key(node, database, command, arguments) ||
          node.index_upkeep().needs_leader(command, arguments)) &&
         route_of_due_key(node) != Route::kHere;
}

Route route_of(Node& node, Forwarder& forwarder, Session& session, const Command& command,
               resp::Arguments arguments) {
  if (command.flags & (kMayConcernOtherNodes | kWhileSubscribed)) {
    const Route route = route_among_nodes(node, session, command, arguments);
    if (route != Route::kHere) return route;
  }
  if (!cluster_of(node).leads())
    return route_at_follower(node, forwarder, session, command, arguments);
  // This node has just become the leader. The forwarder has to end a WATCH that it has sent.
  const bool watches = command.kind == Kind::kWatch && !session.multi.open;
  return session.forwarding.watches && (watches || runs_transaction(session, command))
             ? Route::kLeader
             : route_here(session, command);
}

}  // namespace kvorum::server
