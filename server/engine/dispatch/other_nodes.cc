#include "server/engine/dispatch/other_nodes.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <string_view>

#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/node.h"
#include "server/engine/options/client_ids.h"
#include "server/engine/replies/sentinel_channels.h"

namespace kvorum::server {

namespace {

// `test` takes a command and its arguments.
template <class Test>
bool any_call(const Session& session, const Command& command, resp::Arguments arguments,
              const Test& test) {
  if (!(command.flags & command_flag::kExec)) return test(command, arguments);
  return std::ranges::any_of(session.multi.queued, [&](const QueuedCommand& each) {
    return test(*each.command, each.arguments);
  });
}

template <class Arguments>
bool names_client_of_other_node(Node& node, const Command& command, const Arguments& arguments) {
  bool is_id = command.name == "client|unblock";
  for (const std::string_view word : arguments | std::views::drop(2)) {
    const auto id = is_id ? base::parse_integer<uint64_t>(word) : std::nullopt;
    if (id && other_node_of_client(node.options().values(), *id) != storage::kNobody &&
        !node.sessions().contains(*id)) {
      return true;
    }
    is_id = id.has_value() || base::equal_ignoring_case(word, "id");
  }
  return false;
}

}  // namespace

bool subscribes(const Session& session, const Command& command) {
  return any_call(session, command, {},
                  [](const Command& each, const auto&) { return adds_subscriptions(each); });
}

bool subscribes_to_other_nodes(const Session& session, const Command& command,
                               resp::Arguments arguments) {
  return any_call(session, command, arguments, [](const Command& each, const auto& words) {
    return adds_subscriptions(each) &&
           !std::ranges::all_of(words | std::views::drop(1), is_sentinel_channel);
  });
}

bool is_placed_among_nodes(const Session& session, const Command& command) {
  const auto is = [](const Command& each) {
    using enum CommandKind;
    return each.kind == kSubscription || each.kind == kCount || each.kind == kFence;
  };
  return is(command) || ((command.flags & command_flag::kExec) &&
                         std::ranges::any_of(session.multi.queued, [&](const QueuedCommand& each) {
                           return is(*each.command);
                         }));
}

bool only_listens_to_sentinel(const Session& session, const Command& command,
                              resp::Arguments arguments) {
  return adds_subscriptions(command) && !subscribes_to_other_nodes(session, command, arguments);
}

bool counts_at_other_nodes(const Node& node, const Session& session, const Command& command) {
  return has_kind(session, command, CommandKind::kCount) && !node.appears_as_redis_cluster();
}

bool acts_at_other_nodes(Node& node, const Session& session, const Command& command,
                         resp::Arguments arguments) {
  return any_call(session, command, arguments, [&](const Command& each, const auto& words) {
    return each.kind == CommandKind::kFence &&
           (each.name.ends_with("pause") || names_client_of_other_node(node, each, words));
  });
}

}  // namespace kvorum::server
