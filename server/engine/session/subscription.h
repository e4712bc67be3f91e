// What a session can subscribe to, and what it has subscribed to.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/container/btree_set.h"

namespace kvorum::server {

// There is only one shard, so shard channels are a second set of channels. The numbers are sent
// between nodes.
enum class Subscription : uint8_t { kChannel = 0, kPattern = 1, kShardChannel = 2 };

inline constexpr Subscription kSubscriptionKinds[] = {
    Subscription::kChannel, Subscription::kPattern, Subscription::kShardChannel};

// One session's subscriptions. PubSub keeps them in step with its index of all sessions.
class Subscriptions {
 public:
  using Names = absl::btree_set<std::string>;

  const Names& of(Subscription kind) const { return names_[static_cast<size_t>(kind)]; }
  bool any() const { return !names_[0].empty() || !names_[1].empty() || !names_[2].empty(); }
  size_t size() const { return names_[0].size() + names_[1].size() + names_[2].size(); }
  size_t name_bytes() const { return name_bytes_; }

 private:
  friend class PubSub;
  Names& change(Subscription kind) { return names_[static_cast<size_t>(kind)]; }

  std::array<Names, 3> names_;
  size_t name_bytes_ = 0;
};

}  // namespace kvorum::server
