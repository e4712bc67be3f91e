// The rows of the commands for publish and subscribe; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/commands/pubsub/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kPubsubSubcommands[] = {
    {"pubsub|channels", -2, Kind::kCount | kPubSub | kLoading | kStale, kNoKeys,
     pubsub_channels_command, "pubsub", "2.8.0", "pattern<pattern>?",
     "Channels that have subscribers"},
    help_row("pubsub|help", "pubsub", "6.2.0"),
    {"pubsub|numpat", 2, Kind::kCount | kPubSub | kLoading | kStale, kNoKeys, pubsub_numpat_command,
     "pubsub", "2.8.0", "", "How many patterns are subscribed to"},
    {"pubsub|numsub", -2, Kind::kCount | kPubSub | kLoading | kStale, kNoKeys,
     pubsub_numsub_command, "pubsub", "2.8.0", "channel?*",
     "How many subscribers each channel has"},
    {"pubsub|shardchannels", -2, Kind::kCount | kPubSub | kLoading | kStale, kNoKeys,
     pubsub_shardchannels_command, "pubsub", "7.0.0", "pattern<pattern>?",
     "Shard channels that have subscribers"},
    {"pubsub|shardnumsub", -2, Kind::kCount | kPubSub | kLoading | kStale, kNoKeys,
     pubsub_shardnumsub_command, "pubsub", "7.0.0", "shardchannel?*",
     "How many subscribers each shard channel has"},
};

constexpr Command kPubsubTable[] = {
    {"psubscribe", -2, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed, kNoKeys,
     psubscribe_command, "pubsub", "2.0.0", "pattern{pattern<pattern>}*",
     "Receive what is published to channels that match"},
    {"publish", 3, Kind::kMessage | kPubSub | kLoading | kStale | kFast | kMayReplicate, kNoKeys,
     publish_command, "pubsub", "2.0.0", "channel message",
     "Send a message to a channel's subscribers"},
    container("pubsub", "pubsub", "2.8.0", "Who listens to what", kPubsubSubcommands),
    {"punsubscribe", -1, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed, kNoKeys,
     punsubscribe_command, "pubsub", "2.0.0", "pattern<pattern>?*",
     "End subscriptions to patterns; to all, if none is named"},
    {"spublish", 3, Kind::kMessage | kPubSub | kLoading | kStale | kFast | kMayReplicate,
     one_key("not_key"), spublish_command, "pubsub", "7.0.0", "shardchannel message",
     "Send a message to a shard channel's subscribers"},
    {"ssubscribe", -2, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed,
     keys_at(1, -1, 1, "not_key"), ssubscribe_command, "pubsub", "7.0.0", "shardchannel*",
     "Receive what is published to shard channels"},
    {"subscribe", -2, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed, kNoKeys,
     subscribe_command, "pubsub", "2.0.0", "channel*", "Receive what is published to channels"},
    {"sunsubscribe", -1, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed,
     keys_at(1, -1, 1, "not_key"), sunsubscribe_command, "pubsub", "7.0.0", "shardchannel?*",
     "End subscriptions to shard channels; to all, if none is named"},
    {"unsubscribe", -1, Kind::kSubscription | kPubSub | kAnyTime | kWhileSubscribed, kNoKeys,
     unsubscribe_command, "pubsub", "2.0.0", "channel?*",
     "End subscriptions to channels; to all, if none is named"},
};

}  // namespace

std::span<const Command> pubsub_commands() { return kPubsubTable; }

}  // namespace kvorum::server
