#include "server/engine/dispatch/busy_dispatch.h"

#include <string>
#include <string_view>
#include <vector>

#include "server/engine/arguments.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/dispatch/renamed_commands.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/dispatch/uncommitted_settings.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"

namespace kvorum::server {

namespace {

// Whether SHUTDOWN with these options will stop the node without a snapshot.
bool is_valid_nosave(resp::Arguments options) {
  bool no_save = false;
  for (const std::string_view word : options) {
    if (is_word(word, "nosave")) {
      no_save = true;
    } else if (!is_word(word, "now") && !is_word(word, "force") && !is_word(word, "failover")) {
      return false;
    }
  }
  return no_save;
}

}  // namespace

Execution execute_while_busy(Node& node, Session& session, resp::Arguments arguments) {
  using namespace command_flag;
  if (session.forwarding.commands != 0) return Execution::kComeAgain;  // replies keep their order
  std::vector<std::string_view> copy;
  Refusal refusal = other_refusal(
      use_table_names(node.commands(), node.options().values(), session, arguments, copy));
  const Command* command =
      refusal ? nullptr : node.commands().resolve(session, arguments, refusal.reason);
  if (!refusal && !admit_while_busy(node, session, *command)) refusal = node.scripts().busy_error();
  if (!refusal) refusal.reason = check_rights(node, session, *command, arguments);
  if (!refusal) find_refusal(node, session, *command, arguments, refusal);
  // No gate opens before the script ends.
  if (refusal && refusal_gate(node, command, refusal.kind)) refusal = node.scripts().busy_error();
  if (!refusal) {
    if (command->flags & (kFromPeers | kWatches)) return Execution::kComeAgain;
    const bool shuts_down = (command->flags & kShutsDown) != 0;
    if (shuts_down && is_valid_nosave(arguments.subspan(1))) {
      node.scripts().kill();
      return Execution::kComeAgain;
    }
    if (shuts_down || !(command->flags & kAllowBusy)) refusal = node.scripts().busy_error();
  }
  session.reads.command_done();
  if (refusal) {
    node.dispatch().refuse(session, command, refusal);
  } else if (session.multi.open && !runs_inside_multi(*command)) {
    node.dispatch().queue_in_transaction(session, *command, arguments);
  } else {
    CommandContext context{node, node.keys(), session, *command, arguments, session.writer()};
    session.output.forget_commands();
    command->handler(context);
    account_for_call(context, 0, session.output.unsealed());
    session.apply_reply_mode();
    node.gates().seal_now(session);
  }
  return Execution::kDone;
}

void refuse_while_busy(Node& node, Session& session) {
  node.dispatch().refuse(session, nullptr, node.scripts().busy_error());
}

}  // namespace kvorum::server
