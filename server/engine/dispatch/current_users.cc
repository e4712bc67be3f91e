#include "server/engine/dispatch/current_users.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/access/access.h"
#include "server/engine/access/login_change.h"
#include "server/engine/access/password.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

bool trusts_stale_users(Node& node, const Session& session) {
  return node.options().values().trust_stale_users || session.connection.unix_socket;
}

bool filters_by_user(const Command& command, resp::Arguments arguments) {
  if (command.name != "client|kill" && command.name != "client|list") return false;
  return std::ranges::any_of(arguments, [](std::string_view word) {
    return base::equal_ignoring_case(word, "user") || base::equal_ignoring_case(word, "not-user");
  });
}

bool sets_password(const Command& command, resp::Arguments arguments) {
  return (command.flags & command_flag::kSetsOptions) && (command.flags & command_flag::kWrite) &&
         read_login_change(arguments).sets_password;
}

// The session may be a stranger's, or have a password that the cluster has withdrawn.
Placement place_without_cluster_login(Node& node, Session& session, const Command& command) {
  using Kind = Placement::Kind;
  // CONFIG GET hides the secrets meanwhile.
  if (runs_with_stale_users(session, command) || command.name == "config|get") return {};
  if (!node.cluster_status().started) {
    // No data can be reached yet.
    if (!has_flag(session, command, command_flag::kAdmin | command_flag::kPubSub)) return {};
    return {Kind::kRefused, {RefusalKind::kUnavailable, why_users_unknown(node)}};
  }
  if (session.forwarding.commands != 0) return {Kind::kRetryLater};
  Placement placement = node.cluster_interface().routing().catch_up(session);
  if (placement.refusal.kind == RefusalKind::kNoLeader) {
    const std::string never = node.cluster_interface().why_cannot_elect();
    if (!never.empty()) return {Kind::kRefused, {RefusalKind::kUnavailable, never}};
  }
  if (placement.kind != Kind::kHere) return placement;
  const int64_t now_us = node.clock().patience_us();
  if (!session.reads.wait.has_value()) session.reads.wait = ReadWait{.since_us = now_us};
  if (now_us - session.reads.wait->since_us < 1000 * node.options().values().write_timeout_ms)
    return {Kind::kRetryLater};
  return {Kind::kRefused,
          {RefusalKind::kTryAgain, "This node does not know the cluster's login yet. Ask again."}};
}

}  // namespace

bool needs_newest_users(Node& node, const Session& session, const Command& command,
                        resp::Arguments arguments) {
  using namespace command_flag;
  Logins& logins = node.access().logins();
  if (session.proxy.client != nullptr) return false;  // its own node has seen to that
  if ((command.flags & kSetsUsers) || sets_password(command, arguments))
    return !logins.is_verified(session.login);
  if (command.flags & kShowsUsers) return true;
  const std::optional<GivenPassword> given = password_in(command, arguments);
  if (!given.has_value() && !filters_by_user(command, arguments)) return false;
  if (!trusts_stale_users(node, session) && node.cluster_interface().routing().can_catch_up())
    return true;
  return given.has_value() &&
         !logins.accepts(given->user, {Evidence::kPassword, hash_password(given->password)});
}

Placement place_by_newest_users(Node& node, Session& session) {
  using Kind = Placement::Kind;
  if (!node.loaded()) return {Kind::kHere};
  const Users& users = node.access().users();
  const bool has_to_know =
      (users.in_log() || users.in_files()) && !trusts_stale_users(node, session);
  // A transaction of another node's client is queued in one go.
  const bool may_wait = session.proxy.client == nullptr || !session.multi.open;
  if (node.log().leading() && !(has_to_know && may_wait)) return {Kind::kHere};
  if (session.forwarding.commands != 0) return {Kind::kRetryLater};
  Placement placement = node.cluster_interface().routing().catch_up(session);
  if (placement.kind != Kind::kRefused || has_to_know) return placement;
  // The last known requirepass holds without a leader, but not at a node that is merely behind.
  const bool may_be_withdrawn = users.password().in_log() && !trusts_stale_users(node, session) &&
                                placement.refusal.kind != RefusalKind::kNoLeader;
  return may_be_withdrawn ? placement : Placement{Kind::kHere};
}

Placement place_by_trusted_users(Node& node, Session& session, const Command& command) {
  if (!node.access().logins().knows_cluster_login())
    return place_without_cluster_login(node, session, command);
  // The only voter leads a moment after its start, and has all its users then: that is waited for.
  const bool may_run = runs_with_stale_users(session, command);
  if (may_run && (!node.cluster_status().only_voter || (command.flags & command_flag::kFromPeers)))
    return {};
  node.access().update_trust();
  if (node.access().trusts_users_at(node.clock().monotonic_us())) return {};
  if (session.forwarding.commands != 0) return {Placement::Kind::kRetryLater};
  Placement placement = node.cluster_interface().routing().catch_up(session);
  const bool outage = placement.refusal.kind == RefusalKind::kNoLeader;
  if (placement.refusal && (may_run || (outage && serves_in_outage(command)))) return {};
  return placement;
}

}  // namespace kvorum::server
