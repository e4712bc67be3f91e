#include "server/engine/dispatch/rights.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/sentinel_channels.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server {

namespace {

using namespace command_flag;
using Reason = Denial::Reason;

// Rights go by the command that the client has named, not by the row that runs it (row_choice.h).
const Command& named_row(Node& node, const Command& command, resp::Arguments arguments) {
  if (!(command.flags & (kScript | kSetsOptions))) return command;
  const Command& named = *node.commands().find(arguments[0]);
  return named.subcommands.empty() ? named : *find_subcommand(named, arguments[1]);
}

Denial check_named(Node& node, Account& account, const Session& session, const Command& command,
                   resp::Arguments arguments) {
  const Command& row = named_row(node, command, arguments);
  const Denial denial = account.check(row, arguments);
  if (!denial || session.proxy.client == nullptr || session.inside.script) return denial;
  // What the client's node sends of its own accord: UNWATCH after a transaction that it has ended,
  // and EVAL in place of an EVALSHA whose script the leader may lack.
  if (row.name == "unwatch") return {};
  if (row.name != "eval" && row.name != "eval_ro") return denial;
  const Command& by_sha = *node.commands().find(row.name == "eval" ? "evalsha" : "evalsha_ro");
  const std::string sha = node.scripts().sha_of(arguments[1]);  // a rule may name it
  std::vector<std::string_view> as_sent(arguments.begin(), arguments.end());
  as_sent[1] = sha;
  return account.check(by_sha, as_sent) ? denial : Denial();
}

std::string_view transaction_reason(Reason reason) {
  if (reason == Reason::kCommand) return "no permission to execute the command or subcommand";
  return reason == Reason::kChannel
             ? "no permission to access one of the channels used as arguments"
             : "no permission to touch the specified keys";
}

bool shapes_later_commands(const Command& command) {
  return command.name == "select" || command.name == "multi" || command.name == "watch" ||
         command.name.starts_with("client|");
}

bool tells_of_connection_or_node(const Command& command) {
  constexpr std::string_view kNames[] = {"acl|cat",     "acl|whoami", "discard", "info",
                                         "member|list", "multi",      "role",    "shard|list",
                                         "time",        "unwatch"};
  if (command.flags & kNoAuth) return true;
  if (command.group == "sentinel") return command.name != "sentinel|failover";
  if (command.group == "connection" || command.name.starts_with("cluster|")) {
    return !(command.flags & (kAdmin | kReadOnly)) && command.name != "client|tracking";
  }
  return std::ranges::count(kNames, command.name) != 0 || command.name.ends_with("unsubscribe") ||
         command.name == "command" || command.name.starts_with("command|") ||
         command.name == "readonly" || command.name == "readwrite";
}

// What clients ask of a Sentinel to find the leader, and to hear of a new one.
bool is_sentinel_query(const Command& command, resp::Arguments arguments) {
  constexpr std::string_view kQueries[] = {"ping",
                                           "unsubscribe",
                                           "sentinel|get-master-addr-by-name",
                                           "sentinel|get-primary-addr-by-name",
                                           "sentinel|master",
                                           "sentinel|masters",
                                           "sentinel|primary",
                                           "sentinel|primaries",
                                           "sentinel|replicas",
                                           "sentinel|slaves",
                                           "sentinel|sentinels"};
  if (command.name != "subscribe") return std::ranges::count(kQueries, command.name) != 0;
  return std::ranges::all_of(arguments.subspan(1), is_sentinel_event);
}

// A rule such as `+@all -acl` must keep its user from replacing other shards' users, too.
Denial check_changes_of_settings(Node& node, Account& account) {
  constexpr std::string_view kCalls[][4] = {
      {"acl", "setuser"}, {"config", "set"}, {"function", "load"}};
  for (const auto& words : kCalls) {
    const Command& command = *find_subcommand(*node.commands().find(words[0]), words[1]);
    if (const Denial denial = account.check(command, words)) return denial;
  }
  return {};
}

}  // namespace

Denial find_denial(Node& node, const Session& session, const Command& command,
                   resp::Arguments arguments) {
  if (is_from_other_cluster(command, arguments)) return {};
  if (session.link != nullptr) return {Reason::kNoLogin};
  if (session.peer != storage::NodeId{0} || is_peer_hello(command, arguments)) return {};
  if (!session.authenticated) {
    const bool open = (command.flags & kNoAuth) ||
                      (node.options().values().sentinel_without_password &&
                       !session.login.revoked && is_sentinel_query(command, arguments));
    return {open ? Reason::kNone : Reason::kNoLogin};
  }
  if (!session.login.restricted) return {};
  return find_denial(node, *session.login.account, session, command, arguments);
}

Denial find_denial(Node& node, Account& account, const Session& session, const Command& command,
                   resp::Arguments arguments) {
  if (command.flags & kNoAuth) return {};
  const Denial denial = check_named(node, account, session, command, arguments);
  if (!denial && command.name == "shard|align") return check_changes_of_settings(node, account);
  if (denial || !(command.flags & kGivesRequestId)) return denial;
  const Invocation inner = without_request_id(node.commands(), session, {command, arguments});
  return check_named(node, account, session, inner.command, inner.arguments);
}

std::string denial_text(std::string_view user, const Denial& denial, bool names_object) {
  const std::string_view what = denial.reason == Reason::kKey ? "key" : "channel";
  if (denial.reason == Reason::kSortPattern) {
    return base::concat(denial.object,
                        " option of SORT denied due to insufficient ACL permissions.");
  }
  if (denial.reason == Reason::kCommand) {
    return base::concat("User ", user, " has no permissions to run the '", denial.object,
                        "' command");
  }
  if (!names_object) return base::concat("No permissions to access a ", what);
  return base::concat("User ", user, " has no permissions to access the '", denial.object, "' ",
                      what);
}

// A restored node loads its data only when its new cluster has formed.
std::string why_users_unknown(Node& node) {
  if (!node.loaded()) return node.cluster_interface().why_not_serving();
  const std::string never = node.cluster_interface().why_cannot_elect();
  return never.empty() ? "LOADING This node is getting its users from the leader" : never;
}

std::string deny(Node& node, Session& session, const Command& command, const Denial& denial) {
  using Place = DeniedAttempt::Place;
  if (denial.reason == Reason::kNoLogin) {
    if (node.access().users().known()) return "NOAUTH Authentication required.";
    // It may be logged in a moment later. What it sends next must not run in another database, or
    // outside its transaction.
    if (shapes_later_commands(command)) session.close_when_sent();
    return why_users_unknown(node);
  }
  const Place place = session.inside.script                              ? Place::kScript
                      : session.inside.transaction || session.multi.open ? Place::kTransaction
                                                                         : Place::kTopLevel;
  // The client's line names the command that it has sent.
  const Command* last = session.activity.last_command;
  if (!session.inside.any()) session.activity.last_command = &command;
  note_denied_attempt(
      node, session,
      {denial.reason, place, std::string(denial.object.substr(0, DenialLog::kMaxTextBytes)),
       std::string(user_name_of(session))});
  session.activity.last_command = last;
  const std::string text = denial_text(user_name_of(session), denial, /*names_object=*/false);
  if (denial.reason == Reason::kSortPattern) return base::concat("ERR ", text);
  if (session.inside.script) return base::concat("ERR ACL failure in script: ", text);
  if (!session.inside.transaction) return base::concat("NOPERM ", text);
  return base::concat(
      "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "
      "call. This command is no longer allowed for the following reason: ",
      transaction_reason(denial.reason));
}

void note_denied_attempt(Node& node, const Session& session, DeniedAttempt attempt) {
  if (CallReport* report = session.proxy.call_report) {
    return report->add_denied(pack_denied_attempt(attempt));
  }
  Statistics& statistics = node.statistics();
  ++(attempt.reason == Reason::kCommand         ? statistics.denied_commands
     : attempt.reason == Reason::kChannel       ? statistics.denied_channels
     : attempt.reason == Reason::kWrongPassword ? statistics.denied_authentication
                                                : statistics.denied_keys);
  node.access().denials().add(std::move(attempt), node.describe_client(session),
                              node.clock().now_ms());
}

std::optional<GivenPassword> password_in(const Command& command, resp::Arguments arguments) {
  if (command.name == "auth") {
    return GivenPassword{arguments.size() == 2 ? kDefaultUser : arguments[1], arguments.back()};
  }
  std::optional<GivenPassword> given;
  for (size_t i = 2; command.name == "hello" && i + 2 < arguments.size(); i += 2) {
    if (!base::equal_ignoring_case(arguments[i], "auth")) continue;
    given = {arguments[i + 1], arguments[i + 2]};
    ++i;
  }
  return given;
}

bool serves_in_outage(const Command& command) {
  constexpr std::string_view kPrefixes[] = {"acl|log",    "client|list", "commandlog|",
                                            "config|get", "config|set",  "latency|",
                                            "shutdown",   "slowlog|"};
  return std::ranges::any_of(kPrefixes, [&](auto each) { return command.name.starts_with(each); });
}

bool runs_with_stale_users(const Session& session, const Command& command) {
  // Whoever can open the socket is on this machine, and may have a cluster to repair.
  if (session.connection.unix_socket || session.peer != storage::NodeId{0}) return true;
  if (command.flags & kFromPeers) return true;
  if (!(command.flags & kExec)) return tells_of_connection_or_node(command);
  return session.multi.broken ||
         std::ranges::all_of(session.multi.queued, [](const QueuedCommand& each) {
           return tells_of_connection_or_node(*each.command);
         });
}

}  // namespace kvorum::server
