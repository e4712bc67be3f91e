#include "server/cluster/forwarding/split_transaction.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/cluster/forwarding/reply_span.h"
#include "server/engine/access/user.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/node.h"

namespace kvorum::server {

using namespace command_flag;

bool belongs_to_own_node(const Command& command) {
  return command.kind != Kind::kCount &&
         !(command.flags & (kWrite | kReadOnly | kKeyspaceWide | kMayReplicate | kScript |
                            kSelects | kWatches | kWaitsForFollowers | kNoEffect));
}

bool needs_own_connection(const Command& command) {
  // AUTH, HELLO and CLIENT, but for its subcommands that are about other clients.
  return changes_subscriptions(command) || command.name == "monitor" ||
         (command.flags & kFromPeers) ||
         (command.group == "connection" && (command.flags & (kNoScript | kAdmin)) == kNoScript);
}

bool may_split(const Session& session) {
  // The commands after it would run with the rights of the user before it.
  const auto changes_rights = [&](const QueuedCommand& each) {
    return each.command->name == "auth" &&
           (session.login.restricted ||
            (each.arguments.size() > 2 && each.arguments[1] != kDefaultUser));
  };
  if (std::ranges::any_of(session.multi.queued, changes_rights)) return false;
  if (is_reconfiguration(session.multi.queued)) return false;
  return !session.settings.rolls_back && !any_queued_has(session, kGivesRequestId) &&
         std::none_of(session.multi.queued.begin(), session.multi.queued.end(),
                      [](const QueuedCommand& each) {
                        return each.command->name == "hello" ||
                               changes_subscriptions(*each.command);
                      });
}

const Command* obstacle_to_forwarding(const Session& session) {
  if (session.multi.queued.empty() || may_split(session)) return nullptr;
  for (const QueuedCommand& each : session.multi.queued) {
    if (needs_own_connection(*each.command)) return each.command;
  }
  return nullptr;
}

std::vector<KeptCommand> split_transaction(Session& session) {
  std::vector<KeptCommand> kept;
  std::vector<QueuedCommand>& queued = session.multi.queued;
  size_t others = 0;
  for (size_t place = 0; place < queued.size(); ++place) {
    if (belongs_to_own_node(*queued[place].command)) {
      kept.push_back({place, std::move(queued[place])});
    } else if (others++ != place) {
      queued[others - 1] = std::move(queued[place]);
    }
  }
  queued.resize(others);
  return kept;
}

void complete_transaction(Node& node, Session& session, const std::vector<KeptCommand>& kept,
                          std::string_view reply) {
  const size_t head = reply.find("\r\n");
  const size_t others = base::parse_integer<size_t>(reply.substr(1, head - 1)).value_or(0);
  session.writer().array(others + kept.size());
  session.inside.transaction = true;
  std::vector<std::string_view> arguments;
  size_t begin = head + 2, place = 0;
  for (const KeptCommand& each : kept) {
    size_t end = begin;
    for (; place < each.place && end < reply.size(); ++place) end = reply_end(reply, end);
    base::append_long(session.output.buffer(), reply.substr(begin, end - begin));
    begin = std::min(end, reply.size());
    ++place;
    arguments.assign(each.queued.arguments.begin(), each.queued.arguments.end());
    CommandContext context{node,      node.keys(),     session, *each.queued.command,
                           arguments, session.writer()};
    const size_t reply_begin = session.output.buffer().size();
    node.dispatch().call_if_allowed(context);
    if (!node.keys().refused()) continue;
    // The leader has run the others, so only this command can fail.
    session.output.drop_from(reply_begin);
    session.writer().error(node.keys().take_back());
  }
  base::append_long(session.output.buffer(), reply.substr(begin));
  session.inside.transaction = false;
}

}  // namespace kvorum::server
