// Carries PUBLISH between the leaders of shards, in order and at most once. A message is kept until
// all shards confirm it, and sent again over a new link: its id keeps a node from delivering it
// twice. A shard that is slow or long absent loses messages, and holds up no publisher. Belongs to
// the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "server/shards/exchange/shard_links.h"
#include "server/shards/state/shard_state.h"

namespace kvorum::server {

class MessageRelay {
 public:
  // Of each queue: at the sender, on a link, and before this cluster's own links.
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
  void receive(const storage::ShardId& from, const shard_link::Answer& answer);
  void tick();
  void leadership_ends();

 private:
  struct Outgoing {
    storage::Lsn gate;
    int64_t published_us = 0;
    std::string bytes;
  };
  // The numbers are those of the first message that is not sent, or not confirmed.
  struct Receiver {
    uint64_t sent = 0, confirmed = 0;
    std::shared_ptr<LinkChannel> channel = nullptr;
    storage::NodeId leader{0};
    storage::Term term{0};
    int64_t ask_us = 0;
  };

  void deliver(bool despite_backlog);
  void note_commit();
  void send_committed();
  void send_to(const ShardLink& link, Receiver& to);
  void forget_first();

  const ShardContext& context_;
  const ShardState& state_;
  const ShardLinks& links_;
  uint64_t& dropped_;
  const uint64_t publisher_ = context_.task.host.random() | 1;  // for messages without an id
  uint64_t serial_ = 0;
  // Numbers begin at random, so that answers to other questions are not taken for confirmations.
  uint64_t first_ = publisher_ / 2;  // of outgoing_
  uint64_t committed_ = first_;      // the first uncommitted message
  uint64_t served_ = first_;         // the first that was not offered to the links
  std::map<storage::ShardId, Receiver> receivers_;
  std::deque<Outgoing> outgoing_;
  std::deque<shard_link::Published> incoming_;
  size_t outgoing_bytes_ = 0, incoming_bytes_ = 0;
};

}  // namespace kvorum::server
