// What a node does when a real Sentinel tries to reconfigure it. docs/develop/sentinel.md, Real
// Sentinels.
#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/cluster/commands/sentinel_watch.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

// REPLICAOF NO ONE at the client's own node.
bool promotes(const Session& session, const QueuedCommand& each) {
  return changes_roles(*each.command) && each.arguments.size() == 3 &&
         each.command->name != "failover" && is_word(each.arguments[1], "no") &&
         is_word(each.arguments[2], "one") && session.proxy.client == nullptr;
}

bool may_run(CommandContext& context, std::span<const QueuedCommand> queued) {
  // Valkey's Sentinels also disconnect clients in a transaction that names no role.
  if (is_named_as_sentinel(context.session)) {
    return std::ranges::none_of(queued, [](const QueuedCommand& each) {
      return changes_roles(*each.command) || accompanies_role_change(*each.command);
    });
  }
  if (!is_reconfiguration(queued)) return true;
  // Only one change of roles succeeds in a transaction: promoting the node that leads already.
  const Cluster& cluster = cluster_of(context.node);
  return (cluster.leads() || cluster.only_voter()) &&
         !context.node.migration_status().follows_source() &&
         std::ranges::all_of(queued, [&](const QueuedCommand& each) {
           return changes_roles(*each.command) ? promotes(context.session, each)
                                               : each.command->name != "client|kill";
         });
}

// The REPLICAOF of a transaction whose other commands only tidy up around it; otherwise null.
const QueuedCommand* find_replicaof(std::span<const QueuedCommand> queued) {
  const QueuedCommand* replicaof = nullptr;
  for (const QueuedCommand& each : queued) {
    const Command& command = *each.command;
    if (command.name == "failover") {
      if (each.arguments.size() != 2 || !is_word(each.arguments[1], "abort")) return nullptr;
    } else if (changes_roles(command) && replicaof == nullptr) {
      replicaof = &each;
    } else if (!accompanies_role_change(command) || command.name == "client|pause") {
      return nullptr;
    }
  }
  return replicaof;
}

// A Sentinel accepts as master only the replica that it has chosen, which is seldom the one that
// was elected. It watches INFO and ignores replies, so nobody waits for the leader's answer.
bool ask_for_leadership(Node& node) {
  Cluster& cluster = cluster_of(node);
  SentinelWatch& watch = sentinel_watch_of(node);
  if (!cluster.started() || !cluster.replica().is_voter() || !watch.may_be_promoted() ||
      cluster.ready_link(cluster.leader()) == nullptr) {
    return false;
  }
  const HostAndPort own = address_of(cluster.membership().find(cluster.replica().id())->address);
  const std::string port = std::to_string(own.port);
  const std::string_view words[] = {"FAILOVER", "TO", own.host, port};
  std::ignore = cluster.requests().ask(cluster.leader(), words, resp::Protocol::kResp2);
  watch.promotion_asked();
  node.host().log(LogLevel::kInfo, "a Sentinel has chosen this node: asking for leadership");
  return true;
}

// Valkey's coordinated failover: CLIENT PAUSE, then FAILOVER TO host port. Returns that FAILOVER.
const QueuedCommand* find_coordinated_failover(std::span<const QueuedCommand> queued) {
  const auto is_pause = [](const QueuedCommand& each) {
    return each.command->name == "client|pause";
  };
  if (static_cast<size_t>(std::ranges::count_if(queued, is_pause)) + 1 != queued.size())
    return nullptr;
  const QueuedCommand& other = *std::ranges::find_if_not(queued, is_pause);
  const bool names_target = other.arguments.size() >= 4 && is_word(other.arguments[1], "to");
  return other.command->name == "failover" && names_target ? &other : nullptr;
}

// A Sentinel that is refused waits for minutes, and follows no other failover meanwhile. A
// hand-over holds writes by itself. The Sentinel's pause and timeout would hold them for those
// minutes if the target failed, so they are left out. Returns the error, or empty.
std::string begin_hand_over(CommandContext& context, const QueuedCommand& failover) {
  const std::vector<std::string_view> words(failover.arguments.begin(),
                                            failover.arguments.begin() + 4);
  std::string reply = check_rights(context.node, context.session, *failover.command, words);
  if (!reply.empty()) return reply;
  CommandContext alone{context.node,      context.keys, context.session,
                       *failover.command, words,        {reply, resp::Protocol::kResp2}};
  failover_command(alone);
  return reply.starts_with('-') ? reply.substr(1, reply.size() - 3) : "";
}

}  // namespace

bool is_named_as_sentinel(const Session& session) {
  return session.name.starts_with("sentinel-") && session.name.ends_with("-cmd");
}

bool answer_real_sentinel(CommandContext& context, std::span<const QueuedCommand> queued,
                          ReplicaofHandler try_answer) {
  if (may_run(context, queued)) return false;
  constexpr std::string_view kDiscarded = "EXECABORT Transaction discarded because of: ";
  const QueuedCommand* const failover = find_coordinated_failover(queued);
  if (failover != nullptr && is_named_as_sentinel(context.session)) {
    if (const std::string error = begin_hand_over(context, *failover); !error.empty()) {
      context.reply.error(base::concat(kDiscarded, error));
      return true;
    }
    context.reply.array(queued.size());
    for (size_t i = 0; i < queued.size(); ++i) context.reply.ok();
    return true;
  }
  bool asked = false;
  if (const QueuedCommand* const replicaof = find_replicaof(queued)) {
    // The right may have been withdrawn since the command was queued.
    const std::vector<std::string_view> words(replicaof->arguments.begin(),
                                              replicaof->arguments.end());
    const std::string denial =
        check_rights(context.node, context.session, *replicaof->command, words);
    if (!denial.empty()) {
      context.reply.error(base::concat(kDiscarded, denial));
      return true;
    }
    if (try_answer(context, queued, *replicaof)) return true;
    asked = promotes(context.session, *replicaof) && ask_for_leadership(context.node);
  }
  context.reply.error(base::concat(
      kDiscarded,
      "kvorum's nodes elect their leader, and are not reconfigured by Sentinels or transactions",
      asked ? "; the leader was asked to hand over to this node" : ""));
  return true;
}

}  // namespace kvorum::server
