// What a session can subscribe to.
#pragma once

#include <cstdint>

namespace kvorum::server {

// There is only one shard, so shard channels are a second set of channels. The numbers are sent
// between nodes.
enum class Subscription : uint8_t { kChannel = 0, kPattern = 1, kShardChannel = 2 };

inline constexpr Subscription kSubscriptionKinds[] = {
    Subscription::kChannel, Subscription::kPattern, Subscription::kShardChannel};

}  // namespace kvorum::server
