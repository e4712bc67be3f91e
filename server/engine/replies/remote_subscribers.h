// How many subscribers channels and patterns have at the other nodes, as those have reported it.
// Only for counting: messages go to all nodes, whatever is known here. Belongs to the loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "server/engine/session/subscription.h"

namespace kvorum::server {

class RemoteSubscribers {
 public:
  // Where reports come from. It must stay at its address until forget() was called for it.
  struct Source {
    bool reachable = false;  // if not, its counts are kept, but left out of all answers
    size_t names = 0;        // that have subscribers there
  };

  void set(Source& source, Subscription kind, std::string_view name, uint32_t count);
  void forget(const Source& source);

  // Subscribers of exactly this name.
  size_t subscribers(Subscription kind, std::string_view name) const;
  // Subscribers of the channel or shard channel, and of the patterns that match a channel.
  size_t receivers(Subscription kind, std::string_view channel) const;
  // The channels or patterns that have subscribers. Valid until the next change.
  std::vector<std::string_view> names(Subscription kind) const;

 private:
  struct Count {
    const Source* source;
    uint32_t subscribers;
  };
  // One row for all sources, so that PUBLISH matches a pattern once, however many nodes have it.
  using Table = absl::btree_map<std::string, std::vector<Count>, std::less<>>;

  static size_t sum(const std::vector<Count>& counts);
  const Table& of(Subscription kind) const { return tables_[static_cast<size_t>(kind)]; }

  std::array<Table, std::size(kSubscriptionKinds)> tables_;
};

}  // namespace kvorum::server
