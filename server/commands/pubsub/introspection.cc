// PUBSUB.
#include <algorithm>
#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "server/commands/command_help.h"
#include "server/commands/pubsub/handlers.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/options/glob.h"
#include "server/engine/replies/pubsub.h"

namespace kvorum::server {
namespace {

// Names that have subscribers at other nodes, and none here.
std::vector<std::string_view> subscribed_only_elsewhere(CommandContext& context,
                                                        Subscription kind) {
  if (!counts_remote_subscribers(context)) return {};
  PubSub& pubsub = context.node.pubsub();
  std::vector<std::string_view> names = pubsub.remote().names(kind);
  base::LongLoop loop;
  std::erase_if(names, [&](std::string_view name) {
    loop.step_over(name.size());
    return pubsub.subscribers(kind, name) > 0;
  });
  return names;
}

void write_channels(CommandContext& context, Subscription kind) {
  if (context.arguments.size() > 3) {
    reply_subcommand_syntax(context);
    return;
  }
  std::vector<std::string_view> channels = context.node.pubsub().names(kind);
  const std::vector<std::string_view> others = subscribed_only_elsewhere(context, kind);
  channels.insert(channels.end(), others.begin(), others.end());
  base::LongLoop loop;
  std::erase_if(channels, [&](std::string_view channel) {
    loop.step_over(channel.size());
    return context.arguments.size() == 3 && !glob_matches(context.arguments[2], channel);
  });
  std::sort(channels.begin(), channels.end(), [&](std::string_view one, std::string_view other) {
    loop.step();
    return one < other;
  });
  context.reply.array(channels.size());
  for (const std::string_view channel : channels) context.reply.bulk(channel);
}

void write_subscribers(CommandContext& context, Subscription kind) {
  PubSub& pubsub = context.node.pubsub();
  const auto channels = context.arguments.subspan(2);
  context.reply.array(channels.size() * 2);
  for (const std::string_view channel : channels) {
    context.reply.bulk(channel);
    size_t count = pubsub.subscribers(kind, channel);
    if (counts_remote_subscribers(context)) count += pubsub.remote().subscribers(kind, channel);
    context.reply.integer(static_cast<int64_t>(count));
  }
}

}  // namespace

bool counts_remote_subscribers(const CommandContext& context) {
  return !context.node.appears_as_redis_cluster();
}

// PUBSUB CHANNELS [pattern]
void pubsub_channels_command(CommandContext& context) {
  write_channels(context, Subscription::kChannel);
}

// PUBSUB NUMPAT
void pubsub_numpat_command(CommandContext& context) {
  const size_t others = subscribed_only_elsewhere(context, Subscription::kPattern).size();
  context.reply.integer(static_cast<int64_t>(context.node.pubsub().pattern_count() + others));
}

// PUBSUB NUMSUB [channel [channel ...]]
void pubsub_numsub_command(CommandContext& context) {
  write_subscribers(context, Subscription::kChannel);
}

// PUBSUB SHARDCHANNELS [pattern]
void pubsub_shardchannels_command(CommandContext& context) {
  write_channels(context, Subscription::kShardChannel);
}

// PUBSUB SHARDNUMSUB [shardchannel [shardchannel ...]]
void pubsub_shardnumsub_command(CommandContext& context) {
  write_subscribers(context, Subscription::kShardChannel);
}

}  // namespace kvorum::server
