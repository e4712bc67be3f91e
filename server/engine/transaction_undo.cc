#include "server/engine/transaction_undo.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/engine/node.h"
#include "server/engine/rights.h"
#include "server/engine/session/command_traits.h"

namespace kvorum::server {

namespace {

bool cannot_be_undone(const QueuedCommand& queued) {
  const Command& command = *queued.command;
  if (command.flags & command_flag::kNoAuth) {
    const std::vector<std::string_view> words(queued.arguments.begin(), queued.arguments.end());
    return password_in(command, words).has_value();
  }
  return changes_what_is_pushed(command);
}

}  // namespace

std::unique_ptr<TransactionUndo> TransactionUndo::prepare(const Session& session) {
  const bool needed = std::ranges::any_of(session.multi.queued, [](const QueuedCommand& each) {
    return each.command->group == "connection" || changes_subscriptions(*each.command);
  });
  return needed ? std::make_unique<TransactionUndo>(session) : nullptr;
}

TransactionUndo::TransactionUndo(const Session& session)
    : database_(session.database),
      protocol_(session.protocol),
      name_(session.name),
      library_name_(session.library_name),
      library_version_(session.library_version),
      settings_(session.settings),
      regions_(session.regions) {
  for (const QueuedCommand& each : session.multi.queued) {
    changes_client_ |= each.command->name == "hello" || each.command->name.starts_with("client|");
    irreversible_ |= cannot_be_undone(each);
  }
}

bool TransactionUndo::has_changed(const Session& session) const {
  return irreversible_ || changes_client_ || session.database != database_;
}

void TransactionUndo::undo(Session& session) const {
  session.database = database_;
  session.protocol = protocol_;
  session.name = name_;
  session.library_name = library_name_;
  session.library_version = library_version_;
  session.settings = settings_;
  session.regions.read_quorum = regions_.read_quorum;
  session.regions.write_quorum = regions_.write_quorum;
}

void TransactionUndo::follow_reply(Node& node, Session& session, bool failed) const {
  if (failed) return undo(session);
  if (!session.open() || !session.output.gated() || !has_changed(session)) return;
  session.output.watch_last_reply();
  auto wait = std::make_unique<Blocked>();
  wait->unblockable = false;
  wait->try_finish = [before = *this](Session& held) {
    const OutputQueue::Fate fate = held.output.fate_of_watched();
    if (fate != OutputQueue::Fate::kReplaced) return fate == OutputQueue::Fate::kKept;
    before.undo(held);
    if (before.irreversible_) held.close_when_sent();
    return true;
  };
  node.waits().block(session, std::move(wait));
}

}  // namespace kvorum::server
