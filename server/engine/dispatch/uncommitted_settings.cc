#include "server/engine/dispatch/uncommitted_settings.h"

#include <algorithm>
#include <utility>

#include "server/engine/access/access.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/shared_options.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

bool is_uncommitted(Node& node, std::string_view system_key) {
  if (!node.log().leading()) return false;
  const storage::Entry* entry = node.keyspace().find(storage::kSystemDatabase, system_key);
  return entry != nullptr && entry->stamp().hlc > node.log().commit_hlc();
}

bool waits_for_settings(Node& node, const Session& session) {
  const std::optional<ReadWait>& wait = session.reads.wait;
  return wait.has_value() && wait->for_settings &&
         node.clock().patience_us() - wait->since_us <
             1000 * node.options().values().write_timeout_ms;
}

bool anyone_waits_for_settings(Node& node) {
  bool found = false;
  const auto look_at = [&](const Session& session) { found |= waits_for_settings(node, session); };
  for (const auto& [id, session] : node.sessions()) look_at(*session);
  node.cluster_interface().routing().for_each_remote_session(look_at);
  return found;
}

constexpr uint64_t kCoveredByGate = kWrite | kReadOnly | kScript | kWatches;

// All that the command does is in its record or its reply. For EXEC: all that was queued.
bool is_covered_by_gate(const Session& session, const Command& command) {
  if (!(command.flags & kExec)) return (command.flags & kCoveredByGate) != 0;
  return std::ranges::all_of(session.multi.queued, [](const QueuedCommand& each) {
    return (each.command->flags & kCoveredByGate) != 0;
  });
}

bool needs_committed_users(const Session& session, const Command& command) {
  if (command.name == "quit") return false;
  if (has_flag(session, command, kNoAuth | kShowsUsers)) return true;
  if (session.multi.open && !runs_inside_multi(command)) return false;  // only queued
  // Nothing is committed while a script runs, and an operator may have to log in to kill it.
  if (has_flag(session, command, kScript)) return true;
  return !is_covered_by_gate(session, command) && !runs_with_stale_users(session, command) &&
         !waits_for_followers(command);
}

// The users that the session met when it connected were not committed, and may have been lost.
void repeat_first_login(Node& node, Session& session) {
  if (!node.access().users().known() || !std::exchange(session.login.awaits_users, false)) return;
  if (session.login.credential.evidence != Evidence::kPassword && session.link == nullptr)
    node.access().logins().begin(session);
}

bool would_store_uncommitted_options(Node& node) {
  const ClusterStatus& status = node.cluster_status();
  return has_uncommitted_options(node) || (status.membership_busy && status.members > 1);
}

Placement wait_for_settings(Node& node, Session& session) {
  const int64_t now_us = node.clock().patience_us();
  if (!session.reads.wait.has_value()) session.reads.wait = ReadWait{.since_us = now_us};
  session.reads.wait->for_settings = true;
  if (waits_for_settings(node, session)) return {Placement::Kind::kRetryLater};
  return {Placement::Kind::kRefused,
          {RefusalKind::kTryAgain,
           "A change of users or options was not committed in time. Ask again."}};
}

}  // namespace

bool has_uncommitted_users(Node& node) {
  return is_uncommitted(node, storage::kUsersKey) || is_uncommitted(node, storage::kPasswordKey);
}

bool has_uncommitted_options(Node& node) { return is_uncommitted(node, kOptionsKey); }

bool shows_uncommitted_settings(Node& node, const Session& session, const Command& command) {
  return (is_covered_by_gate(session, command) && has_uncommitted_users(node)) ||
         (has_flag(session, command, kCoveredByGate) && has_uncommitted_options(node));
}

bool admit_while_busy(Node& node, Session& session, const Command& command) {
  if ((command.flags & kFromPeers) || command.name == "quit") return true;
  if (has_uncommitted_users(node)) return !(command.flags & kNoAuth) && !session.login.awaits_users;
  repeat_first_login(node, session);
  return true;
}

Placement place_by_committed_settings(Node& node, Session& session, const Command& command) {
  using Kind = Placement::Kind;
  if (command.flags & kFromPeers) return {Kind::kHere};
  const bool uncommitted = has_uncommitted_users(node);
  if (!uncommitted) repeat_first_login(node, session);
  if (!node.log().leading()) return {Kind::kHere};
  if ((uncommitted && needs_committed_users(session, command)) ||
      (command.name == "config|rewrite" && would_store_uncommitted_options(node))) {
    return wait_for_settings(node, session);
  }
  const bool has_waited = waits_for_settings(node, session);
  if (has_waited) session.reads.wait->for_settings = false;
  if (!has_flag(session, command, kSetsUsers)) return {Kind::kHere};
  // Those who wait go first, or a steady flow of changes would keep them waiting.
  if (!has_waited && anyone_waits_for_settings(node)) return {Kind::kRetryLater};
  if (!uncommitted) {
    for (const auto& [id, each] : node.sessions()) repeat_first_login(node, *each);
  }
  return {Kind::kHere};
}

}  // namespace kvorum::server
