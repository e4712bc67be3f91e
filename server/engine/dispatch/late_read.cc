#include "server/engine/dispatch/late_read.h"

#include <memory>
#include <utility>
#include <vector>

#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {
namespace {

enum class LateOutcome : uint8_t { kWaits, kReady, kTimedOut, kElsewhere };

LateOutcome check_late_read(Node& node, Blocked& wait, const LateRead& read) {
  if (wait.read_gate.has_value()) {
    if (!node.log().leading()) return LateOutcome::kElsewhere;
    if (node.clock().patience_us() >= wait.read_gate->deadline_us) return LateOutcome::kTimedOut;
    if (!node.cluster_interface().quorum().gate_view().opens(*wait.read_gate))
      return LateOutcome::kWaits;
    wait.read_gate.reset();
  }
  return read.is_ready() ? LateOutcome::kReady : LateOutcome::kWaits;
}

bool finish_late_read(Node& node, Session& session, const LateRead& read) {
  Blocked& wait = *session.waits_for;
  const LateOutcome outcome = check_late_read(node, wait, read);
  if (outcome == LateOutcome::kWaits) return false;
  const std::vector<std::string_view> arguments(wait.arguments.begin(), wait.arguments.end());
  CommandContext context{node, node.keys(), session, *wait.command, arguments, session.writer()};
  const int64_t later_us = read.later_us();  // the reply may begin a cursor's next page
  if (outcome == LateOutcome::kReady) read.reply(context);
  if (outcome == LateOutcome::kTimedOut) session.output.buffer() += kTimeoutErrors.read;
  account_for_late_read(context, later_us);
  if (outcome == LateOutcome::kElsewhere) wait.elsewhere = std::move(wait.arguments);
  return true;
}

}  // namespace

// If `expired_unlogged` is set, dispatch replaces the reply, so it must be written at once.
bool may_answer_late(const CommandContext& context) {
  return !context.session.inside.any() && !context.node.clock().replays() &&
         !context.keys.basis().expired_unlogged && !context.keys.refused();
}

void answer_late(CommandContext& context, LateRead read) {
  auto wait = std::make_unique<Blocked>();
  wait->unblockable = false;
  wait->handler_us = 0;
  wait->command = &context.command;
  wait->arguments.assign(context.arguments.begin(), context.arguments.end());
  wait->try_finish = [&node = context.node, read = std::move(read)](Session& session) {
    return finish_late_read(node, session, read);
  };
  // The records that the read saw may have been undone, so make it time out.
  wait->on_undo = [](Blocked& undone) {
    if (undone.read_gate.has_value()) undone.read_gate->deadline_us = INT64_MIN;
  };
  context.node.waits().block(context.session, std::move(wait));
}

}  // namespace kvorum::server
