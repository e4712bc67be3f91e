// SUBSCRIBE and the like, and PUBLISH.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/long_work.h"
#include "server/commands/pubsub/handlers.h"
#include "server/engine/client_memory.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/node.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/replies/reply_gates.h"
#include "server/engine/replies/sentinel_channels.h"
#include "server/engine/session/session.h"

namespace kvorum::server {
namespace {

// Channels and patterns count together, shard channels by themselves.
int64_t count_of(const Session& session, Subscription kind) {
  const auto count = [&](Subscription each) { return std::ssize(session.subscriptions.of(each)); };
  return kind == Subscription::kShardChannel
             ? count(kind)
             : count(Subscription::kChannel) + count(Subscription::kPattern);
}

void confirm(CommandContext& context, Subscription kind, std::optional<std::string_view> name) {
  Session& session = context.session;
  const size_t begin = session.output.buffer().size();
  context.reply.push(3);
  context.reply.bulk(context.command.name);
  if (name.has_value()) {
    context.reply.bulk(*name);
  } else {
    context.reply.null();
  }
  context.reply.integer(count_of(session, kind));
  // CLIENT REPLY drops the reply, but a confirmation is sent like a message, whatever it says.
  if (session.reply_mode == ReplyMode::kOff || session.reply_mode == ReplyMode::kSkip) {
    context.node.gates().push(session, session.output.buffer().substr(begin), {});
  }
}

// A reply without room becomes an error, although the subscriptions have changed. So the client
// is closed.
void finish_change(CommandContext& context) {
  const auto names = context.arguments.subspan(1);
  if (names.empty() || !std::ranges::all_of(names, is_sentinel_channel)) {
    context.node.cluster_interface().messages().order_subscriptions(
        context.session, adds_subscriptions(context.command));
  }
  if (!context.reply.has_room(0)) context.session.close_when_sent();
}

bool is_of_keyspace_events(std::string_view name) {
  return name.starts_with("__keyspace") || name.starts_with("__keyevent") ||
         name.starts_with("__key*") || name.starts_with("__subkey");
}

void subscribe(CommandContext& context, Subscription kind) {
  // A node makes those events from its own keys.
  if (!context.node.role().serves_keys &&
      std::ranges::any_of(context.arguments.subspan(1), is_of_keyspace_events)) {
    return context.reply.error(kWitnessHasNoKeys);
  }
  base::LongLoop loop;
  for (const std::string_view name : context.arguments.subspan(1)) {
    loop.step_over(name.size());
    context.node.pubsub().subscribe(context.session, kind, name);
    confirm(context, kind, name);
  }
  finish_change(context);
  context.node.gates().output_grew(context.session,
                                   bytes_of_listed_names(context.arguments.size() - 1, 0));
}

void unsubscribe(CommandContext& context, Subscription kind) {
  std::vector<std::string> all;
  std::vector<std::string_view> names(context.arguments.begin() + 1, context.arguments.end());
  if (names.empty()) {
    const auto& subscribed = context.session.subscriptions.of(kind);
    all.assign(subscribed.begin(), subscribed.end());
    names.assign(all.begin(), all.end());
  }
  base::LongLoop loop;
  for (const std::string_view name : names) {
    loop.step_over(name.size());
    context.node.pubsub().unsubscribe(context.session, kind, name);
    confirm(context, kind, name);
  }
  if (names.empty()) confirm(context, kind, std::nullopt);
  finish_change(context);
}

// The message is sent when what its publisher wrote before it, or in the same transaction, is
// committed. That includes a request id.
void publish(CommandContext& context, Subscription kind) {
  Node& node = context.node;
  const std::string_view channel = context.arguments[1], message = context.arguments[2];
  Session& session = context.session;
  size_t receivers = 0;
  const bool has_id = session.activity.last_command->flags & command_flag::kGivesRequestId;
  // The message is dropped if that record is undone, and then this reply has to tell of the loss.
  const bool may_be_dropped = session.last_write.lsn > node.log().commit().lsn;
  if (may_be_dropped) context.keys.depend_on(session.last_write.lsn);
  if (session.inside.any() || has_id || may_be_dropped) {
    receivers = node.pubsub().receivers(kind, channel);
    node.publications().add(kind, std::string(channel), message);
  } else {
    receivers = node.pubsub().publish(session, kind, channel, message, session.last_write);
  }
  if (counts_remote_subscribers(context)) {
    receivers += node.pubsub().remote().receivers(kind, channel);
  }
  context.reply.integer(static_cast<int64_t>(receivers));
}

}  // namespace

// PSUBSCRIBE pattern [pattern ...]
void psubscribe_command(CommandContext& context) { subscribe(context, Subscription::kPattern); }

// PUBLISH channel message
void publish_command(CommandContext& context) { publish(context, Subscription::kChannel); }

// PUNSUBSCRIBE [pattern [pattern ...]]
void punsubscribe_command(CommandContext& context) { unsubscribe(context, Subscription::kPattern); }

// SPUBLISH shardchannel message
void spublish_command(CommandContext& context) { publish(context, Subscription::kShardChannel); }

// SSUBSCRIBE shardchannel [shardchannel ...]
void ssubscribe_command(CommandContext& context) {
  subscribe(context, Subscription::kShardChannel);
}

// SUBSCRIBE channel [channel ...]
void subscribe_command(CommandContext& context) { subscribe(context, Subscription::kChannel); }

// SUNSUBSCRIBE [shardchannel [shardchannel ...]]
void sunsubscribe_command(CommandContext& context) {
  unsubscribe(context, Subscription::kShardChannel);
}

// UNSUBSCRIBE [channel [channel ...]]
void unsubscribe_command(CommandContext& context) { unsubscribe(context, Subscription::kChannel); }

}  // namespace kvorum::server
