// What a node does when a real Sentinel tries to reconfigure it. docs/develop/sentinel.md, Real
// Sentinels.
#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/cluster/commands/sentinel_watch.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/rights.h"

namespace kvorum::server {

namespace {

// SLAVEOF, CONFIG REWRITE, and CLIENT KILL for each type of client.
bool is_sentinels_transaction(std::span<const QueuedCommand> queued) {
  return queued.size() >= 3 &&
         (queued[0].command->name == "slaveof" || queued[0].command->name == "replicaof") &&
         queued[1].command->name == "config|rewrite" &&
         std::ranges::all_of(queued.subspan(2), [](const QueuedCommand& each) {
           return each.command->name == "client|kill";
         });
}

// A Sentinel accepts as master only the replica that it has chosen, which is seldom the one that
// was elected. It watches INFO and ignores replies, so nobody waits for the leader's answer.
bool ask_for_leadership(Node& node) {
  Cluster& cluster = cluster_of(node);
  SentinelWatch& watch = sentinel_watch_of(node);
  if (!cluster.started() || !cluster.replica().is_voter() || !watch.may_be_promoted() ||
      cluster.requests().link_to(cluster.leader()) == nullptr) {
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

}  // namespace

bool answer_real_sentinel(CommandContext& context, std::span<const QueuedCommand> queued,
                          bool (*first)(CommandContext&, std::span<const QueuedCommand>)) {
  if (!is_sentinels_transaction(queued)) return false;
  // The right may have been withdrawn since the command was queued.
  const std::vector<std::string_view> words(queued[0].arguments.begin(), queued[0].arguments.end());
  const std::string denial = check_rights(context.node, context.session, *queued[0].command, words);
  if (!denial.empty()) {
    context.reply.error(base::concat("EXECABORT Transaction discarded because of: ", denial));
    return true;
  }
  if (first(context, queued)) return true;
  const bool promotes = is_word(words[1], "no") && is_word(words[2], "one") &&
                        context.session.proxy.client == nullptr;
  const bool asked = promotes && ask_for_leadership(context.node);
  context.reply.error(base::concat(
      "EXECABORT Transaction discarded because of: kvorum's nodes elect their leader, and are not "
      "reconfigured by Sentinels",
      asked ? "; the leader was asked to hand over to this node" : ""));
  return true;
}

}  // namespace kvorum::server
