// Takes the published messages of other shards, and gives them to this cluster's subscribers in
// order. It disconnects subscribers at a gap. A sender's question is answered only when the nodes
// have all that came before it, so the next leader gets whatever this one leaves unfinished.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <variant>

#include "server/shards/exchange/shard_links.h"
#include "server/shards/state/shard_state.h"

namespace kvorum::server {

class MessageInbox {
 public:
  // `dropped` counts the messages that find no room.
  MessageInbox(const ShardContext& context, const ShardState& state, ShardLinks& links,
               uint64_t& dropped)
      : context_(context), state_(state), links_(links), dropped_(dropped) {}

  void receive(const ShardLink& from, shard_link::Published message);
  void receive(const ShardLink& from, shard_link::Missed missed);
  // Sets ShardLink::question when it may be answered.
  void receive(const ShardLink& from, shard_link::Question question);
  void end_turn();

 private:
  struct Arrived {
    shard_link::Published message;
    int64_t came_us = 0;  // TurnClock::patience_us()
  };
  struct Gap {
    int64_t published_us = 0;  // of the newest lost message; TurnClock::patience_us()
  };
  struct Asked {
    std::shared_ptr<LinkChannel> channel;
    shard_link::Question question;
    uint64_t awaited = 0;  // see ShardContext::confirmed_messages
  };
  using Item = std::variant<Arrived, Gap, Asked>;

  [[nodiscard]] static size_t size_of(const Item& item);
  [[nodiscard]] bool is_full() const { return bytes_ > shard_link::kMessageQueueBytes; }
  [[nodiscard]] bool is_overtaken(const storage::Shard& sender);
  void enqueue(Item item);
  void note_gap(int64_t age_us);
  void deliver();

  const ShardContext& context_;
  const ShardState& state_;
  ShardLinks& links_;
  uint64_t& dropped_;
  std::deque<Item> queue_;
  std::deque<Asked> asked_;  // all before them is delivered, but perhaps not confirmed by the nodes
  size_t bytes_ = 0;         // of both queues
  uint64_t awaited_ = 0;     // for the next question
  int64_t held_up_us_ = INT64_MIN;  // when deliver() last had to leave messages in the queue
  std::map<storage::ShardId, storage::Term> terms_;  // of each shard's newest messages
};

}  // namespace kvorum::server
