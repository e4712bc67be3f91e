#include "server/commands/transaction/once.h"

#include <string>
#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "server/engine/dispatch/oversized_keys.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

// SELECT, HELLO, SUBSCRIBE, CONFIG SET and their like. A retry on another connection or node would
// get the stored reply, although the command has never run there.
bool is_about_connection_or_node(const Command& command) {
  using namespace command_flag;
  if ((command.flags & (kSelects | kAdmin | kSetsOptions)) || command.name.starts_with("acl|"))
    return true;
  return (command.flags & kNoScript) &&
         (command.group == "connection" || command.group == "pubsub");
}

}  // namespace

// ONCE id [command [argument ...]]
void once_command(CommandContext& context) {
  Session& session = context.session;
  if (session.inside.any()) return context.reply.ok();  // EXEC has taken the id
  std::string error;
  const auto wrapped = wrapped_command(context.node.commands(), session, context.arguments, error);
  if (!wrapped.has_value()) return context.reply.error(error);

  IdentifiedRequest request(context, context.arguments[1]);
  request.add(*wrapped);
  if (request.answer_retry()) return;
  CommandContext inner{context.node,     context.keys,       session,
                       wrapped->command, wrapped->arguments, context.reply};
  request.execute([&] {
    inner.command.handler(inner);
    refuse_oversized_keys(inner);
    // A reply that is not whole must not be stored.
    if (!inner.reply.has_room(0)) context.keys.refuse(kReplyTooLong);
  });

  if (Blocked* wait = session.waits_for.get()) {  // it runs again with its id
    wait->command = &context.command;
    wait->arguments.insert(wait->arguments.begin(),
                           {std::string(context.arguments[0]), std::string(context.arguments[1])});
  }
}

bool identify_transaction(CommandContext& context, std::span<const QueuedCommand> transaction,
                          std::optional<IdentifiedRequest>& request) {
  if (const auto id = request_id_of(transaction)) {
    request.emplace(context, *id);
    // Its reply is an array, so it must not pass for the same command outside of a transaction.
    request->add({context.command, context.arguments});
    transaction = transaction.subspan(1);
  }
  std::vector<std::string_view> arguments;
  base::LongLoop loop;
  for (const QueuedCommand& each : transaction) {
    loop.step();
    if (each.command->flags & command_flag::kGivesRequestId) {
      context.keys.refuse("ERR in a transaction ONCE comes first, and has only an id");
      return false;
    }
    if (!request.has_value()) continue;
    if (is_about_connection_or_node(*each.command)) {
      context.keys.refuse("ERR commands about the connection or the node cannot have a request id");
      return false;
    }
    arguments.assign(each.arguments.begin(), each.arguments.end());
    request->add({*each.command, arguments});
    base::keep_alive();
  }
  return true;
}

}  // namespace kvorum::server
