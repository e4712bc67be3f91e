#include "server/engine/dispatch/refusals.h"

#include "base/flatten.h"
#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/client_memory.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/dispatch/other_nodes.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/dispatch/rule_table.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/shared_options.h"
#include "server/engine/usable_databases.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

constexpr std::string_view kDiskFull =
    "MISCONF Errors writing to the WAL: No space left on device. Writes are refused until there is "
    "room.";
constexpr std::string_view kFollowsSource = "READONLY You can't write against a read only replica.";
constexpr std::string_view kNoReplicas = "NOREPLICAS Not enough good replicas to write.";

// While a new leader still awaits enough voters, the write is held instead (holds.cc).
[[gnu::always_inline]] KVORUM_FLATTEN inline bool lacks_voters(Node& node, const Session& session) {
  return missing_voters(node, session) > node.cluster_status().awaited_voters;
}

// Request ids have a limit of their own, so ONCE id DEL key can make room.
[[gnu::noinline]] bool needs_memory(Node& node, const Session& session,
                                    const Invocation& invocation) {
  const Command& command = without_request_id(node.commands(), session, invocation).command;
  return has_flag(session, command, command_flag::kDenyOom) &&
         !is_retry(node.keyspace(), session, invocation);
}

// The leader sees a transaction only at EXEC. So a follower itself refuses to queue with -OOM, if
// maxmemory is the cluster's and the client's writes are applied here.
[[gnu::noinline]] bool follower_checks_maxmemory(Node& node, const Session& session,
                                                 const Command& command) {
  return session.multi.open && !(command.flags & command_flag::kExec) &&
         session.reads.seen <= node.log().applied() &&
         node.shared_options().has_clusters_value("maxmemory");
}

// Like Attempt::does(), but looks through ONCE.
[[gnu::noinline]] bool inner_has(Attempt a, uint64_t flags) {
  const Invocation inner =
      without_request_id(a.node.commands(), a.session, {a.command, a.arguments});
  return has_flag(a.session, inner.command, flags);
}

[[gnu::noinline]] bool names_index(Attempt a) {
  const Command& inner =
      without_request_id(a.node.commands(), a.session, {a.command, a.arguments}).command;
  return inner.group == "search" && (inner.flags & (kUsesIndex | kOfCursor | kWrite));
}

// Only the leader refuses writes: a follower may not have heard yet that the switch is made. A
// script asks write_refusal() itself.
[[gnu::noinline]] bool waits_for_source(Attempt a) {
  if (a.is(kOfMembers | kOfScripts) || writes_only_options(a.session, a.command)) return false;
  const bool writing = a.does(kWrite);
  if (a.node.migration_status().source == SourcePhase::kFollowing) {
    return writing && a.leads() && !a.is(kScript);
  }
  return writing ? a.leads() : a.does(kReadOnly);
}

[[gnu::noinline]] std::string redirection_of(Attempt a) {
  return a.node.cluster_interface().send_away(a.session, a.command, a.arguments);
}

// Watches and subscriptions count as a client's buffers. This command could exceed their
// limit many times before its client is closed.
[[gnu::noinline]] bool lists_too_many_names(Attempt a) {
  if (a.options().memory_limit == 0) return false;
  if (!a.is(kWatches) && (!a.is(kPubSub) || a.command.name.ends_with("unsubscribe"))) return false;
  const uint64_t limit = limit_of_client_buffers(a.options());
  size_t name_bytes =
      a.is(kWatches) ? a.session.watches.name_bytes() : a.session.subscriptions.name_bytes();
  for (const std::string_view name : a.arguments) name_bytes += name.size();
  return limit != 0 && bytes_of_listed_names(a.arguments.size(), name_bytes) > limit;
}

// Its client would be closed after this turn, but forwarding or running it would copy it first.
[[gnu::noinline]] bool is_too_long_transaction(Attempt a) {
  if (a.options().memory_limit == 0 || a.session.settings.no_evict) return false;
  const uint64_t limit = limit_of_client_buffers(a.options());
  return limit != 0 && a.session.multi.bytes > limit;
}

bool needs_other_nodes(Attempt a) {
  if (!a.is(kMayConcernOtherNodes) || !a.node.cluster_interface().messages().has_other_nodes())
    return false;
  if (a.session.multi.open && changes_subscriptions(a.command)) return false;  // only queued
  return publishes(a.session, a.command) || counts_at_other_nodes(a.node, a.session, a.command) ||
         subscribes_to_other_nodes(a.session, a.command, a.arguments) ||
         acts_at_other_nodes(a.node, a.session, a.command, a.arguments);
}

// While it loads, a standalone node takes what Redis takes. Until an old format is raised, a node
// writes only memberships, but operators can replace the members that hold it back.
[[gnu::noinline]] bool needs_serving_node(Attempt a) {
  if (needs_other_nodes(a)) return true;
  if (!a.cluster().started) {
    return !a.is(kLoading) || a.is(kSetsUsers) || (a.is(kWatches) && lists_others(a.options()));
  }
  if (a.is(kAtOldFormat)) return false;
  // An EXEC deletes the expired keys that its client has watched since the node was loading.
  return !a.is(kLoading) || a.does(kWrite | kMayReplicate | kSetsUsers | kWatches) ||
         (a.is(kExec) && !a.session.watches.empty());
}

struct RefusalRule {
  bool (*applies)(const Attempt&);
  FixedRefusal refusal;
  std::string (*make_error)(const Attempt&) = nullptr;  // in place of its reason
};

constexpr RefusalRule kRefusals[] = {
    {[](const Attempt& a) {
       return a.options().maxmemory != 0 &&
              (a.leads() || follower_checks_maxmemory(a.node, a.session, a.command)) &&
              a.node.eviction().out_of_memory() &&
              needs_memory(a.node, a.session, {a.command, a.arguments});
     },
     kOutOfMemory},

    {[](const Attempt& a) { return a.arguments.size() > 1024 && lists_too_many_names(a); },
     {.reason = kNoRoomToWork}},

    {[](const Attempt& a) { return a.is(kExec) && is_too_long_transaction(a); },
     {.reason = kNoRoomToWork}},

    // A script may turn out to only read: it asks write_refusal() itself.
    {[](const Attempt& a) {
       return a.node.log().disk().full() && a.leads() && a.does(kWrite) && !a.is(kScript) &&
              !is_retry(a.node.keyspace(), a.session, {a.command, a.arguments});
     },
     {.reason = kDiskFull}},

    // The only voter cannot begin a term, and there is no other leader to ask.
    {[](const Attempt& a) {
       return a.node.log().disk().full() && !a.leads() && a.cluster().only_voter &&
              a.does(kWrite) && !(a.session.multi.open && a.is(kScript));
     },
     {.reason = kDiskFull}},

    {[](const Attempt& a) {
       return a.session.protocol == resp::Protocol::kResp2 && a.session.subscriptions.any() &&
              !a.is(kWhileSubscribed);
     },
     {},
     [](const Attempt& a) {
       return base::concat("ERR Can't execute '", a.command.name,
                           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
                           "allowed in this context");
     }},

    {[](const Attempt& a) { return !a.cluster().serves() && needs_serving_node(a); },
     {.kind = RefusalKind::kUnavailable},
     [](const Attempt& a) { return a.node.cluster_interface().why_not_serving(); }},

    {[](const Attempt& a) { return a.is(kCopiesAllData) && !a.options().role().holds_data; },
     {.reason = kWitnessHasNoKeys}},

    // Most clients of Redis Cluster look for another node only after -MOVED.
    {[](const Attempt& a) { return a.cluster().removed && !redirection_of(a).empty(); },
     {},
     [](const Attempt& a) { return redirection_of(a); }},

    {[](const Attempt& a) { return a.cluster().removed && needs_membership(a.command); },
     kNoMember},

    {[](const Attempt& a) {
       return a.node.migration_status().follows_source() && waits_for_source(a);
     },
     {},
     [](const Attempt& a) {
       return std::string(a.node.migration_status().source == SourcePhase::kLoading
                              ? kLoadsSource
                              : kFollowsSource);
     }},

    // It has selected that database before the cluster was known, or became a region.
    {[](const Attempt& a) {
       return a.session.database >= storage::kLowDatabases &&
              !a.is(kSelects | kNoAuth | kWhileSubscribed) && a.node.region_status().active;
     },
     {},
     [](const Attempt& a) { return refusal_of_database(a.node, a.session, a.session.database); }},

    {[](const Attempt& a) { return a.session.multi.open && a.is(kNoMulti); },
     {.reason = "ERR Command not allowed inside a transaction"}},

    // The leader would begin with its own users, and those of this node would be lost.
    {[](const Attempt& a) {
       return a.is(kSetsUsers) && !a.is(kLoadsUsers) && !a.leads() && !a.cluster().only_voter &&
              a.node.access().users().in_files() && !a.node.access().users().in_log();
     },
     {RefusalKind::kTryAgain,
      "The users of this node are not in the log yet: configure the same users at the leader"}},

    // The leader does not know this node's users, and would let the script do anything.
    {[](const Attempt& a) {
       return a.session.login.restricted && !a.leads() && !a.cluster().only_voter &&
              !a.node.access().users().in_log() && inner_has(a, kScript);
     },
     {RefusalKind::kTryAgain,
      "The users of this node are not in the log yet, so only the leader can run scripts "
      "for them"}},

    // The same for an index, whose prefixes only the node that runs the command checks.
    {[](const Attempt& a) {
       return a.session.login.restricted && !a.leads() && !a.cluster().only_voter &&
              !a.node.access().users().in_log() && names_index(a);
     },
     {RefusalKind::kTryAgain,
      "The users of this node are not in the log yet, so only the leader can search for them"}},

    {[](const Attempt& a) {
       return a.leads() && a.needs_write_quorum() && !a.is(kScript) &&
              lacks_voters(a.node, a.session);
     },
     {.reason = kNoReplicas}},
};

[[gnu::noinline]] void apply_rule(const RefusalRule& rule, Attempt attempt, Refusal& refusal) {
  refusal = rule.refusal;
  if (rule.make_error != nullptr) refusal.reason = rule.make_error(attempt);
}

}  // namespace

KVORUM_FLATTEN void find_refusal(Node& node, const Session& session, const Command& command,
                                 resp::Arguments arguments, Refusal& refusal) {
  const Attempt attempt{node, session, command, arguments};
  if (const RefusalRule* rule = first_rule<kRefusals>(attempt)) apply_rule(*rule, attempt, refusal);
}

std::string_view write_refusal(Node& node, const Session& session) {
  if (node.clock().replays()) return {};
  if (node.migration_status().follows_source()) return kFollowsSource;
  if (node.log().disk().full()) return kDiskFull;
  return lacks_voters(node, session) ? kNoReplicas : std::string_view();
}

}  // namespace kvorum::server
