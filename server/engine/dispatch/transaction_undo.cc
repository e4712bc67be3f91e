#include "server/engine/dispatch/transaction_undo.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

bool cannot_be_undone(const QueuedCommand& queued) {
  const Command& command = *queued.command;
  if (command.flags & command_flag::kNoAuth) {
    const std::vector<std::string_view> words(queued.arguments.begin(), queued.arguments.end());
    return password_in(command, words).has_value();
  }
  return changes_subscriptions(command) || (command.flags & command_flag::kTracksKeys);
}

std::unique_ptr<TransactionUndo> TransactionUndo::prepare(Node& node, const Session& session,
                                                          const Command& command) {
  if (has_flag(session, command, command_flag::kSetsOptions)) {
    auto undo = std::make_unique<TransactionUndo>(session, node.shared_options().own_values());
    undo->secret_limits_ = node.shared_options().secret_limits();
    return undo;
  }
  const bool needed = std::ranges::any_of(session.multi.queued, [](const QueuedCommand& each) {
    return each.command->group == "connection" || changes_subscriptions(*each.command);
  });
  return needed ? std::make_unique<TransactionUndo>(session, OptionValues()) : nullptr;
}

TransactionUndo::TransactionUndo(const Session& session, OptionValues options)
    : database_(session.database),
      protocol_(session.protocol),
      name_(session.name),
      library_name_(session.library_name),
      library_version_(session.library_version),
      settings_(session.settings),
      regions_(session.regions),
      options_before_(std::move(options)) {
  for (const QueuedCommand& each : session.multi.queued) {
    changes_client_ |= each.command->name == "hello" || each.command->name.starts_with("client|");
    irreversible_ |= cannot_be_undone(each);
  }
}

bool TransactionUndo::has_changed(const Session& session) const {
  return irreversible_ || changes_client_ || session.database != database_ ||
         !options_after_.empty() || !secret_limits_.empty();
}

// A value that another client has set since then stays.
void TransactionUndo::undo_options(Node& node) const {
  OptionValues values;
  for (const auto& [name, value] : node.shared_options().own_values()) {
    const auto after = options_after_.find(name);
    if (after != options_after_.end() && after->second == value)
      values[name] = options_before_.at(name);
  }
  if (const std::string error = node.shared_options().set_own(values); !error.empty()) {
    node.host().log(LogLevel::kWarning,
                    base::concat("cannot roll back the options that a failed command has set; "
                                 "correct them with CONFIG SET: ",
                                 error));
  }
}

// Setting a previous secret, even to the same value or by undo_options(), makes it permanent.
void TransactionUndo::undo_secret_limits(Node& node) const {
  for (const auto& [name, until_us] : secret_limits_) {
    if (node.options().get(*OptionTable::find(name)) == options_before_.at(name))
      node.shared_options().set_secret_limit(name, until_us);
  }
}

void TransactionUndo::undo(Node& node, Session& session) const {
  if (!options_after_.empty()) undo_options(node);
  undo_secret_limits(node);
  session.database = database_;
  session.protocol = protocol_;
  session.name = name_;
  session.library_name = library_name_;
  session.library_version = library_version_;
  session.settings = settings_;
  session.regions.read_quorum = regions_.read_quorum;
  session.regions.write_quorum = regions_.write_quorum;
}

void TransactionUndo::follow_reply(Node& node, Session& session, bool failed) {
  if (!options_before_.empty()) options_after_ = node.shared_options().own_values();
  std::erase_if(options_after_, [&](const auto& option) {
    const auto before = options_before_.find(option.first);
    return before == options_before_.end() || before->second == option.second;
  });
  std::erase_if(secret_limits_, [&](const auto& before) {
    const SharedOptions::SecretLimits& limits = node.shared_options().secret_limits();
    const auto after = limits.find(before.first);
    return after != limits.end() && after->second == before.second;
  });
  if (failed) return undo(node, session);
  if (!session.open() || !session.output.gated() || !has_changed(session)) return;
  session.output.watch_last_reply();
  auto wait = std::make_unique<Blocked>();
  wait->unblockable = false;
  wait->try_finish = [&node, before = *this](Session& held) {
    const OutputQueue::Fate fate = held.output.fate_of_watched();
    if (fate != OutputQueue::Fate::kReplaced) return fate == OutputQueue::Fate::kKept;
    before.undo(node, held);
    if (before.irreversible_) held.close_when_sent();
    return true;
  };
  node.waits().block(session, std::move(wait));
}

}  // namespace kvorum::server
