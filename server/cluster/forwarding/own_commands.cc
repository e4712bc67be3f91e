#include "server/cluster/forwarding/own_commands.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/buffers.h"
#include "base/check.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/forwarder.h"
#include "server/engine/dispatch/row_choice.h"
#include "server/engine/node.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/session/transactions.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

// It acts only through the log, and leaves the session as it was, but for its watches.
bool can_be_repeated(const Command& command) {
  constexpr uint64_t kActsOtherwise = kAdmin | kPubSub | kSendsKeys | kCopiesAllData | kOfCursor;
  return !(command.flags & kActsOtherwise) && is_about_data(command);
}

// Its reply holds whatever becomes of the commands before it.
bool has_fixed_reply(const Command& command) {
  return (command.flags & kRunsAhead) && (command.flags & (kNoEffect | kRunsInMulti));
}

}  // namespace

void OwnCommands::note_transaction(const Session& session) {
  transaction_.clear();
  repeats_transaction_ = false;
  const Multi& multi = session.multi;
  // Messages leave only when their record is committed.
  const auto fits = [](const QueuedCommand& each) {
    return can_be_repeated(*each.command) || publishes(*each.command) ||
           (each.command->flags & kNoEffect) != 0;
  };
  watches_ = session.watches.set();
  // Nil would be wrong if another attempt with that id has been executed.
  if (watches_ != nullptr && any_queued_has(session, kGivesRequestId)) return;
  if (!multi.open || multi.broken || multi.bytes > kMaxQueuedBytes ||
      !std::ranges::all_of(multi.queued, fits))
    return;
  repeats_transaction_ = true;
  for (const QueuedCommand& each : multi.queued) peer::append_words(each.arguments, transaction_);
}

void OwnCommands::keep(Session& session, const Command& command, resp::Arguments arguments) {
  if (has_fixed_reply(command)) return;
  if (session.multi.open) return session.output.forget_commands();  // a misplaced WATCH
  OutputQueue& output = session.output;
  const bool is_exec = (command.flags & kExec) != 0;
  size_t bytes = output.kept_bytes() + (is_exec ? transaction_.size() : 0);
  for (const std::string_view argument : arguments) bytes += argument.size();
  const bool forwards = session.forwarding.commands != 0 || session.forwarding.watches;
  if (forwards || bytes > kMaxQueuedBytes ||
      !(is_exec ? repeats_transaction_ : can_be_repeated(command))) {
    return output.forget_commands();
  }
  if (is_exec) {
    constexpr size_t kReusedBytes = 64 << 10;
    output.command_buffer() += transaction_;
    base::clear_for_reuse(transaction_, kReusedBytes);
  }
  peer::append_words(arguments, output.command_buffer());
  output.keep_command();
  if (is_exec && watches_ != nullptr) output.keep_watches({std::move(watches_)});
  if (command.flags & kWatches) output.keep_watches(session.watches.newest());
}

void OwnCommands::repeat(Session& session) {
  CHECK(session.forwarding.commands == 0 && session.waits_for == nullptr);
  Multi begun_since = std::exchange(session.multi, {});
  std::shared_ptr<WatchSet> watched_now = session.watches.set();
  for (const OutputQueue::Repeated& each : session.output.take_repeated()) {
    if (each.is_push) {  // now, or later messages would overtake it
      node_.gates().push(session, each.output, {});
    } else if (each.command.empty()) {
      session.output.buffer() += each.output;
      seal_in_order(session);
    } else {
      forward(session, each.command, each.watches);
    }
  }
  switch_watches(session, std::move(watched_now));
  session.multi = std::move(begun_since);
}

// Gives the session the watches that it had at a repeated command. If it had others before that, an
// UNWATCH or DISCARD has ended them, which is not among the kept commands.
void OwnCommands::switch_watches(Session& session, std::shared_ptr<WatchSet> set) {
  if (session.watches.set() != set) forwarder_.unwatch(session);
  node_.transactions().replace_watches(session, std::move(set));
}

void OwnCommands::forward(Session& session, std::string_view words, const WatchSpan& watches) {
  std::vector<std::string_view> arguments;
  std::string error;
  while (true) {
    CHECK(peer::take_words(words, arguments));
    const Command* command = node_.commands().resolve(session, arguments, error);
    CHECK(command != nullptr);
    if (words.empty()) {
      if (command->flags & (kWatches | kExec)) switch_watches(session, watches.set);
      if (command->flags & kWatches) watches.set->keep_first(watches.begin);  // it adds them again
      session.multi.open = (command->flags & kExec) != 0;
      if (command->flags & kRowMayDiffer)
        command = &choose_row(node_, session, *command, arguments);
      return forwarder_.take(session, *command, arguments, /*again=*/true);
    }
    CHECK(session.multi.add(*command, arguments).empty());
  }
}

void OwnCommands::seal_in_order(Session& session) {
  if (session.forwarding.commands != 0) return forwarder_.hold_reply(session);
  node_.gates().seal_now(session);
}

}  // namespace kvorum::server
