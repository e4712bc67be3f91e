#include "server/regions/core/unmerged_commands.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "server/engine/session/command_traits.h"
#include "server/engine/session/named_keys.h"

namespace kvorum::server {

namespace {

// They reach keys by a pattern, in another database, or in the place of an option.
bool reaches_unnamed_keys(const Command& command) {
  using namespace command_flag;
  if (command.flags & (kScript | kGivesRequestId)) return false;
  if (!has_keys(command)) return (command.flags & kWrite) || reads(command);
  constexpr std::array<std::string_view, 5> kNames = {"sort", "sort_ro", "move", "copy", "migrate"};
  return std::ranges::count(kNames, command.name) > 0;
}

bool transaction_meets_unmerged_key(Node& node, const Merger& merger, const Session& session) {
  const auto is_unmerged = [&merger](const auto& watched) {
    return merger.is_unmerged(static_cast<uint8_t>(watched.first), watched.second);
  };
  const auto meets_one = [&](const QueuedCommand& queued) {
    const std::vector<std::string_view> arguments(queued.arguments.begin(), queued.arguments.end());
    return meets_unmerged_key(node, merger, session, {*queued.command, arguments});
  };
  return std::ranges::any_of(session.watches.keys(), is_unmerged) ||
         std::ranges::any_of(session.multi.queued, meets_one);
}

}  // namespace

bool meets_unmerged_key(Node& node, const Merger& merger, const Session& session,
                        const Invocation& invocation) {
  if (!merger.merging()) return false;
  const auto [command, arguments] = without_request_id(node.commands(), session, invocation);
  if (command.flags & command_flag::kExec) {
    return transaction_meets_unmerged_key(node, merger, session);
  }
  bool meets = reaches_unnamed_keys(command);
  for_each_key(command, arguments, [&](std::string_view key) {
    meets = meets || merger.is_unmerged(static_cast<uint8_t>(session.database), key);
  });
  return meets;
}

}  // namespace kvorum::server
