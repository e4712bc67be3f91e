#include "server/cluster/forwarding/own_commands.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/buffers.h"
#include "base/check.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/forwarder.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/row_choice.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

// It acts only through the log, and leaves the session as it was.
bool can_be_repeated(const Command& command) {
  constexpr uint64_t kActsOtherwise = kAdmin | kPubSub | kWatches | kSendsKeys | kCopiesAllData;
  return !(command.flags & kActsOtherwise) && is_about_data(command);
}

// Its reply holds whatever becomes of the commands before it.
bool has_fixed_reply(const Command& command) {
  return (command.flags & kRunsAhead) && (command.flags & (kNoEffect | kRunsInMulti));
}

}  // namespace

void OwnCommands::note_transaction(const Session& session) {
  transaction_.clear();
  const Multi& multi = session.multi;
  // Messages leave only when their record is committed.
  const auto fits = [](const QueuedCommand& each) {
    return can_be_repeated(*each.command) || publishes(*each.command) ||
           (each.command->flags & kNoEffect) != 0;
  };
  const bool watches = !session.watches.keys().empty();
  // Nil would be wrong if another attempt with that id has been executed.
  if (watches && any_queued_has(session, kGivesRequestId)) return;
  if (!multi.open || multi.broken || multi.bytes > kMaxQueuedBytes ||
      !std::ranges::all_of(multi.queued, fits))
    return;
  if (watches) return peer::append_words(std::array<std::string_view, 1>{"watch"}, transaction_);
  for (const QueuedCommand& each : multi.queued) peer::append_words(each.arguments, transaction_);
}

void OwnCommands::keep(Session& session, const Command& command, resp::Arguments arguments) {
  if (has_fixed_reply(command)) return;
  OutputQueue& output = session.output;
  const bool is_exec = (command.flags & kExec) != 0;
  size_t bytes = output.kept_bytes() + (is_exec ? transaction_.size() : 0);
  for (const std::string_view argument : arguments) bytes += argument.size();
  const bool forwards = session.forwarding.commands != 0 || session.forwarding.watches;
  if (forwards || bytes > kMaxQueuedBytes ||
      (is_exec ? transaction_.empty() : !can_be_repeated(command))) {
    return output.forget_commands();
  }
  if (is_exec) {
    constexpr size_t kReusedBytes = 64 << 10;
    output.command_buffer() += transaction_;
    base::clear_for_reuse(transaction_, kReusedBytes);
  }
  peer::append_words(arguments, output.command_buffer());
  output.keep_command();
}

void OwnCommands::repeat(Session& session) {
  CHECK(session.forwarding.commands == 0 && session.waits_for == nullptr);
  Multi begun_since = std::exchange(session.multi, {});
  for (const OutputQueue::Repeated& each : session.output.take_repeated()) {
    if (each.is_push) {  // now, or later messages would overtake it
      node_.gates().push(session, each.output, {});
    } else if (each.command.empty()) {
      session.output.buffer() += each.output;
      seal_in_order(session);
    } else {
      forward(session, each.command);
    }
  }
  session.multi = std::move(begun_since);
}

void OwnCommands::forward(Session& session, std::string_view words) {
  std::vector<std::string_view> arguments;
  std::string error;
  while (true) {
    CHECK(peer::take_words(words, arguments));
    const Command* command = node_.commands().resolve(session, arguments, error);
    CHECK(command != nullptr);
    if (command->flags & kWatches) {  // it held under this node's leadership only
      session.writer().null_array();
      return seal_in_order(session);
    }
    if (words.empty()) {
      if (command->flags & kRowMayDiffer)
        command = &choose_row(node_, session, *command, arguments);
      return forwarder_.take(session, *command, arguments, /*again=*/true);
    }
    session.multi.open = true;
    CHECK(session.multi.add(*command, arguments).empty());
  }
}

void OwnCommands::seal_in_order(Session& session) {
  if (session.forwarding.commands != 0) return forwarder_.hold_reply(session);
  node_.gates().seal_now(session);
}

}  // namespace kvorum::server
