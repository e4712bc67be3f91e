#include "server/engine/dispatch/holds.h"

#include "base/flatten.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/dispatch/rule_table.h"
#include "server/engine/keys/source_option.h"
#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

constexpr uint64_t kChanges = kWrite | kMayReplicate;

bool stopping(const Attempt& a) { return a.node.shut_down().in_progress(); }

bool paused(const Attempt& a, ClientPause::Mode mode) {
  return a.node.client_pause().mode(a.node.clock().monotonic_us()) == mode;
}

// A slow link holds publishers up. A script or ONCE counts as one if its client has published
// before.
[[gnu::noinline]] bool waits_for_messages(Node& node, const Session& session,
                                          const Command& command) {
  const ClusterMessages& cluster = node.cluster_interface().messages();
  const bool may_publish =
      publishes(session, command) ||
      (session.publisher.has_published &&
       has_flag(session, command, command_flag::kScript | command_flag::kGivesRequestId));
  return may_publish && (cluster.messages_backed_up() || node.shard_status().holds_publishers);
}

[[gnu::always_inline]] inline bool log_lacks_room(Node& node, const Session& session,
                                                  const Command& command,
                                                  resp::Arguments arguments) {
  uint64_t bytes = command.flags & kExec ? session.multi.bytes : 0;
  for (const std::string_view argument : arguments) bytes += argument.size();
  if (node.persistence().must_wait_for_room(bytes)) return true;
  // A client whose replies have just left is served first, so a long pipeline would take all room
  // that a commit frees. Half of it is therefore kept for clients that have no write under way.
  const uint64_t waiting = node.log().waiting_bytes();
  const uint64_t most = node.options().values().max_uncommitted_bytes;
  return waiting > most / 2 && (waiting > most || session.output.gated());
}

[[gnu::noinline]] bool awaits_source(Attempt a) {
  return a.leads() && a.cluster().serves() &&
         pending_source(a.options(), a.node.keyspace()).has_value();
}

enum class Verdict : uint8_t { kRun, kHold };

struct HoldRule {
  Verdict verdict;
  bool (*applies)(const Attempt&);
};

// Without a rule the command runs.
constexpr HoldRule kHoldRules[] = {
    {Verdict::kRun, [](const Attempt& a) { return a.session.peer != storage::NodeId{0}; }},
    // This node is stopping, and another one is the leader. Commands that were taken before are
    // answered, and no new ones are taken. So a client whose connection is closed knows that
    // commands without an answer were not executed.
    {Verdict::kHold,
     [](const Attempt& a) {
       return stopping(a) && !a.leads() && a.cluster().voters > 1 && !a.is(kShutsDown) &&
              !is_from_other_cluster(a.command, a.arguments);
     }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return paused(a, ClientPause::Mode::kAll) && !is_from_other_cluster(a.command, a.arguments);
     }},
    // Inside MULTI a command is only queued.
    {Verdict::kRun, [](const Attempt& a) { return a.session.multi.open && !a.is(kExec); }},
    // Reads wait too, as they can expire keys.
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.node.shard_status().paused && is_about_data(a.session, a.command);
     }},
    // A script might never end.
    {Verdict::kHold, [](const Attempt& a) { return stopping(a) && a.does(kScript); }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.cluster().time_unknown && a.does(kWrite | kReadOnly | kKeyspaceWide | kWatches);
     }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.is(kPubSub | kScript | kExec | kGivesRequestId) &&
              waits_for_messages(a.node, a.session, a.command);
     }},
    // Without a lease this node may step down before it can confirm the read: the next leader
    // answers it.
    {Verdict::kHold,
     [](const Attempt& a) {
       return (a.cluster().transferring || a.cluster().being_removed) && !a.does(kChanges) &&
              (a.does(kReadOnly | kWatches) || is_placed_like_read(a.session, a.command) ||
               (a.is(kExec) && !a.session.watches.empty())) &&
              !a.node.cluster_interface().quorum().lease_covers(a.node.clock().monotonic_us());
     }},
    {Verdict::kRun, [](const Attempt& a) { return !a.does(kChanges); }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.cluster().transferring || stopping(a) || a.node.migration_status().holds_writes;
     }},
    // A key that came before the leader's first tick would keep it from following its source.
    {Verdict::kHold,
     [](const Attempt& a) { return !a.options().replicaof.empty() && awaits_source(a); }},
    // Neither the old rules nor the new ones are certain to hold for this write.
    {Verdict::kHold, [](const Attempt& a) { return a.cluster().changes_write_rules; }},
    // A new leader learns within an election timeout whether the write's quorum is there.
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.cluster().awaited_voters != 0 && a.needs_write_quorum() &&
              missing_voters(a.node, a.session) != 0;
     }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.cluster().membership_busy && a.is(kOfMembers) && a.is(kSetsOptions);
     }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return paused(a, ClientPause::Mode::kWrite) && !of_scripts_or_options(a.session, a.command);
     }},
    {Verdict::kHold,
     [](const Attempt& a) {
       return a.leads() && (a.cluster().being_removed ||
                            log_lacks_room(a.node, a.session, a.command, a.arguments));
     }},
};

}  // namespace

KVORUM_FLATTEN bool is_held(Node& node, const Session& session, const Command& command,
                            resp::Arguments arguments) {
  const HoldRule* rule = first_rule<kHoldRules>({node, session, command, arguments});
  return rule != nullptr && rule->verdict == Verdict::kHold;
}

}  // namespace kvorum::server
