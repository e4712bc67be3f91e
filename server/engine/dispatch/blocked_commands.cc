#include "server/engine/dispatch/blocked_commands.h"

#include <algorithm>

#include "server/engine/dispatch/holds.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/key_waiters.h"

namespace kvorum::server {

namespace {

// A key whose waiter could not be served stays among the unserved ones.
bool may_write_at_timeout(Node& node, const Blocked& wait) {
  if (wait.command->flags & command_flag::kGivesRequestId) return true;  // nil is stored, too
  if (wait.claim_idle_ms.has_value()) return true;  // time alone may have brought something
  return node.waits().key_waiters().any_unserved() &&
         std::any_of(wait.keys.begin(), wait.keys.end(), [&](const KeyWaiters::Key& key) {
           return node.keyspace().find(key.first, key.second) != nullptr;
         });
}

}  // namespace

BlockedCommands::BlockedCommands(Node& node, Dispatch& dispatch)
    : node_(node), dispatch_(dispatch), waits_(node.waits()) {}

void BlockedCommands::serve() {
  if (serving_ || !node_.log().leading()) return;
  serving_ = true;
  waits_.key_waiters().serve(node_.keyspace(), static_cast<uint64_t>(node_.clock().now_ms()),
                             [this](Session& session) { return run_again(session); });
  serving_ = false;
}

void BlockedCommands::end_expired() {
  for (Session* session : waits_.expired_on_keys()) {
    if (!session->awaits_key_here() || session->closing()) continue;
    run_again(*session);
    if (waits_.key_waiters().any_filled()) serve();
  }
}

void BlockedCommands::refuse_if_keys_moved() {
  for (Session* session : waits_.on_keys()) {
    if (!session->awaits_key_here() || session->closing()) continue;
    const Blocked& wait = *session->waits_for;
    const std::vector<std::string_view> arguments(wait.arguments.begin(), wait.arguments.end());
    if (dispatch_.refusal_of_place(*session, *wait.command, arguments)) run_again(*session);
  }
}

WaiterOutcome BlockedCommands::run_again(Session& session) {
  const Blocked& wait = *session.waits_for;
  const Command& command = *wait.command;
  const std::vector<std::string_view> arguments(wait.arguments.begin(), wait.arguments.end());
  const Refusal of_place = dispatch_.refusal_of_place(session, command, arguments);
  // If its keys have moved, nothing would wake it after the hold.
  if (!of_place && is_held(node_, session, command, arguments)) return WaiterOutcome::kNobody;
  Refusal refusal = other_refusal(check_rights(node_, session, command, arguments));
  if (!refusal) refusal = of_place;
  if (refusal) {
    waits_.try_again(session, [&] { dispatch_.refuse(session, &command, refusal); });
    take_back_call(session, command);  // it counts as rejected
    return WaiterOutcome::kDone;
  }
  find_refusal(node_, session, command, arguments, refusal);
  if (refusal && serving_) return WaiterOutcome::kRefused;
  // Its time is over. Nil would say that there is nothing to take; if that is so, it only reads.
  if (refusal && may_write_at_timeout(node_, wait)) {
    waits_.try_again(session, [&] { dispatch_.refuse(session, &command, refusal); });
    return WaiterOutcome::kDone;
  }
  node_.clock().command_begins();
  waits_.try_again(session, [&] { dispatch_.run(session, command, arguments); });
  // Its first run has counted as the call; this one only adds its time, and its error.
  take_back_call(session, command);
  return WaiterOutcome::kDone;
}

void BlockedCommands::take_back_call(Session& session, const Command& command) {
  const auto decrease = [](uint64_t& count) { count -= count > 0 ? 1 : 0; };  // CONFIG RESETSTAT
  if (session.proxy.call_report != nullptr) {
    decrease(node_.statistics().commands_for_other_nodes);
  } else {
    decrease(node_.statistics().commands[&command].calls);
    decrease(node_.statistics().commands_processed);
  }
}

}  // namespace kvorum::server
