#include "server/engine/command/command_traits.h"

#include <algorithm>

#include "base/text.h"

namespace kvorum::server {

using namespace command_flag;

bool has_keys(const Command& command) {
  return command.keys.first != 0 || (command.flags & kMovableKeys) != 0;
}

bool reads(const Command& command) {
  return (command.flags & kReadOnly) &&
         (has_keys(command) || (command.flags & (kKeyspaceWide | kOfCursor)));
}

bool runs_inside_multi(const Command& command) { return (command.flags & kRunsInMulti) != 0; }

bool any_queued_has(const Session& session, uint64_t flag) {
  return std::any_of(session.multi.queued.begin(), session.multi.queued.end(),
                     [&](const QueuedCommand& each) { return each.command->flags & flag; });
}

bool writes_only_options(const Session& session, const Command& command) {
  constexpr uint64_t kSettings = kSetsOptions | kSetsUsers;
  if (!(command.flags & kExec)) return (command.flags & kWrite) && (command.flags & kSettings);
  const auto changes_data = [](const QueuedCommand& each) {
    return (each.command->flags & (kWrite | kMayReplicate)) && !(each.command->flags & kSettings);
  };
  return std::none_of(session.multi.queued.begin(), session.multi.queued.end(), changes_data) &&
         any_queued_has(session, kWrite);
}

bool changes_roles(const Command& command) {
  return (command.flags & kAdmin) &&
         (command.name == "failover" || command.name == "replicaof" || command.name == "slaveof");
}

bool accompanies_role_change(const Command& command) {
  return command.name == "client|pause" || command.name == "client|unpause" ||
         command.name == "client|kill" || command.name == "config|rewrite";
}

bool is_reconfiguration(std::span<const QueuedCommand> queued) {
  const auto has = [&](bool (*is)(const Command&)) {
    return std::ranges::any_of(queued,
                               [&](const QueuedCommand& each) { return is(*each.command); });
  };
  return has(changes_roles) && has(accompanies_role_change);
}

bool changes_membership(const Command& command) {
  return (command.flags & (kOfMembers | kWrite)) == (kOfMembers | kWrite);
}

bool speaks_of_keyspace(const Command& command) {
  const bool of_keys = (command.flags & (kWrite | kReadOnly | kKeyspaceWide)) != 0;
  return of_keys || has_keys(command) || waits_for_followers(command);
}

bool is_about_data(const Command& command) {
  if (command.flags & (kOfMembers | kOfRegions | kOfScripts | kSetsOptions | kSetsUsers))
    return false;
  return has_keys(command) || (command.flags & (kWrite | kScript)) || reads(command);
}

bool is_about_data(const Session& session, const Command& command) {
  if (!(command.flags & kExec)) return is_about_data(command);
  return std::any_of(session.multi.queued.begin(), session.multi.queued.end(),
                     [](const QueuedCommand& each) { return is_about_data(*each.command); });
}

bool needs_membership(const Command& command) {
  return speaks_of_keyspace(command) || (command.flags & (kOfMembers | kPubSub)) != 0;
}

bool has_kind(const Session& session, const Command& command, CommandKind kind) {
  const auto is_of_kind = [&](const QueuedCommand& each) { return each.command->kind == kind; };
  return command.kind == kind ||
         ((command.flags & kExec) && std::ranges::any_of(session.multi.queued, is_of_kind));
}

bool is_placed_like_read(const Session& session, const Command& command) {
  return has_kind(session, command, Kind::kSubscription) || has_kind(session, command, Kind::kTime);
}

bool waits_for_followers(const Command& command) {
  return (command.flags & kWaitsForFollowers) != 0;
}

TimeoutForm timeout_form(const Command& command, resp::Arguments arguments) {
  if (command.keys.streams_from != 0) {
    return find_stream_arguments(arguments).timeout == 0 ? TimeoutForm::kNone
                                                         : TimeoutForm::kBlockOption;
  }
  if (waits_for_followers(command)) return TimeoutForm::kMilliseconds;
  if (!(command.flags & kBlocking) || !has_keys(command)) return TimeoutForm::kNone;
  return (command.flags & kMovableKeys) != 0 ? TimeoutForm::kSecondsFirst : TimeoutForm::kSeconds;
}

const Command* find_subcommand(const Command& container, std::string_view name) {
  for (const Command& row : container.subcommands) {
    const std::string_view own = row.name.substr(container.name.size() + 1);
    if (base::equal_ignoring_case(own, name)) return &row;
  }
  return nullptr;
}

}  // namespace kvorum::server
