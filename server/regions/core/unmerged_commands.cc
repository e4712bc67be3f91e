#include "server/regions/core/unmerged_commands.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "server/engine/command/command_traits.h"
#include "server/engine/command/named_keys.h"

namespace kvorum::server {

namespace {

using namespace command_flag;

// Some commands reach keys by a pattern, in the place of an option, or in another database.
bool reaches_unnamed_shared_keys(const Command& command, bool in_shared_database) {
  constexpr std::array<std::string_view, 4> kAcrossDatabases = {"move", "copy", "swapdb",
                                                                "flushall"};
  constexpr std::array<std::string_view, 5> kByOption = {"sort", "sort_ro", "georadius",
                                                         "georadiusbymember", "migrate"};
  if (std::ranges::count(kAcrossDatabases, command.name) > 0) return true;
  if (!in_shared_database || (command.flags & (kScript | kGivesRequestId))) return false;
  if (!has_keys(command)) return (command.flags & kWrite) || reads(command);
  return std::ranges::count(kByOption, command.name) > 0;
}

bool meets_unmerged_key_in(int database, Node& node, const Merger& merger, const Session& session,
                           const Invocation& invocation) {
  const auto [command, arguments] = without_request_id(node.commands(), session, invocation);
  // To wait out a short merge is better than to be taken back for a key that was not declared.
  if ((command.flags & kScript) && !merger.merges_for_long()) return true;
  bool meets = reaches_unnamed_shared_keys(command, node.region_status().is_shared(database));
  for_each_key(command, arguments,
               [&](std::string_view key) { meets = meets || merger.is_unmerged(database, key); });
  return meets;
}

bool transaction_meets_unmerged_key(Node& node, const Merger& merger, const Session& session) {
  for (size_t i = 0; i < session.watches.size(); ++i) {
    const auto& [database, key] = session.watches.key(i);
    if (merger.is_unmerged(database, key)) return true;
  }
  int database = session.database;
  for (const QueuedCommand& queued : session.multi.queued) {
    const std::vector<std::string_view> arguments(queued.arguments.begin(), queued.arguments.end());
    database = database_selected_by(*queued.command, arguments, node.options().values().databases)
                   .value_or(database);
    if (meets_unmerged_key_in(database, node, merger, session, {*queued.command, arguments}))
      return true;
  }
  return false;
}

}  // namespace

bool meets_unmerged_key(Node& node, const Merger& merger, const Session& session,
                        const Invocation& invocation) {
  if (!merger.merging()) return false;
  return invocation.command.flags & kExec
             ? transaction_meets_unmerged_key(node, merger, session)
             : meets_unmerged_key_in(session.database, node, merger, session, invocation);
}

}  // namespace kvorum::server
