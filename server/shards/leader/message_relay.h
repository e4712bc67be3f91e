// Carries PUBLISH between the leaders of shards, in order and at most once. A slow or absent shard
// loses messages, and holds up no publisher. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "server/shards/exchange/shard_links.h"
#include "server/shards/state/shard_state.h"

namespace kvorum::server {

class MessageRelay {
 public:
  // Of each queue: before the commit, on a link, and before this cluster's own links.
  static constexpr size_t kQueueBytes = size_t{32} << 20;

  // `dropped` counts a message once for each shard that misses it.
  MessageRelay(const ShardContext& context, const ShardState& state, const ShardLinks& links,
               uint64_t& dropped)
      : context_(context), state_(state), links_(links), dropped_(dropped) {}

  // See ShardInterface::pass_on.
  void pass_on(std::string_view channel, std::string_view text, MessageId id, storage::Lsn gate);
  void receive(const ShardLink& from, shard_link::Published message);
  // True if it has given messages to a link.
  bool end_turn();

 private:
  struct Outgoing {
    storage::Lsn gate;
    std::string bytes;
  };

  void send_first(size_t count, const storage::ShardMap& map);

  const ShardContext& context_;
  const ShardState& state_;
  const ShardLinks& links_;
  uint64_t& dropped_;
  std::deque<Outgoing> outgoing_;
  std::deque<shard_link::Published> incoming_;
  size_t outgoing_bytes_ = 0, incoming_bytes_ = 0;
};

}  // namespace kvorum::server
