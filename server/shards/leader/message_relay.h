// Sends PUBLISH to the leaders of the other shards, in order. A message is kept until all shards
// confirm it, and sent again over a new link: its id keeps a node from delivering it twice. A shard
// that is slow or long absent holds up no publisher: it loses messages, and is told so. Belongs to
// the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "server/shards/exchange/shard_links.h"
#include "server/shards/exchange/unconfirmed_messages.h"
#include "server/shards/state/shard_state.h"

namespace kvorum::server {

class MessageRelay {
 public:
  // `dropped` counts a message once for each shard that misses it.
  MessageRelay(const ShardContext& context, const ShardState& state, const ShardLinks& links,
               uint64_t& dropped)
      : context_(context), state_(state), links_(links), dropped_(dropped) {}

  // False while no other shard can expect messages from this one.
  [[nodiscard]] bool is_in_use() const;
  // See ShardInterface::pass_on.
  void pass_on(std::string_view channel, std::string_view text, MessageId id, storage::Lsn gate);
  // True if it has given messages to a link.
  bool end_turn();
  void receive(const storage::ShardId& from, const shard_link::Answer& answer);
  void tick();
  void leadership_ends();

  // --- For a change of leader. The first two come before any other call.
  // Every other shard may have missed messages that were published before now.
  void assume_loss() { forgotten_us_ = context_.task.clock.patience_us(); }
  void resume(UnconfirmedMessages earlier);
  // Rises with each message.
  [[nodiscard]] uint64_t next_number() const { return first_ + outgoing_.size(); }
  // Asks without the usual interval. True while a shard with a link has not confirmed everything.
  bool hurry_confirmations();
  // Without `with_uncommitted`, messages whose records may be undone count as lost.
  [[nodiscard]] UnconfirmedMessages unconfirmed(bool with_uncommitted) const;

 private:
  struct Outgoing {
    storage::Lsn gate;
    int64_t published_us = 0;
    std::string bytes;  // empty: it stands for messages that are lost to all shards
  };
  // The numbers are those of the first message that is not sent, not confirmed, or not covered by a
  // question. They are below first_ if the shard may lack messages that are forgotten.
  struct Receiver {
    uint64_t sent = 0, confirmed = 0, asked = 0;
    uint64_t not_repeated = 0;  // the messages before this one are not sent again
    std::shared_ptr<LinkChannel> channel = nullptr;
    storage::NodeId leader{0};
    storage::Term term{0};
    int64_t ask_us = 0;
    bool linked = false;
  };

  void enqueue(Outgoing message);
  void note_commit();
  void send_committed();
  void send_to(const ShardLink& link, Receiver& to);
  [[nodiscard]] std::string notice_of_loss(uint64_t newest_lost) const;
  void drop_first();
  void forget_first();

  const ShardContext& context_;
  const ShardState& state_;
  const ShardLinks& links_;
  uint64_t& dropped_;
  const storage::Term term_ = context_.cluster.term();
  const uint64_t publisher_ = context_.task.host.random() | 1;  // for messages without an id
  uint64_t serial_ = 0;
  // Numbers begin at random, so that answers to other questions are not taken for confirmations.
  uint64_t first_ = publisher_ / 2 + 1;  // of outgoing_
  uint64_t committed_ = first_;          // the first uncommitted message
  uint64_t served_ = first_;             // the first that was not offered to the links
  uint64_t inherited_ = first_;          // the first that is not from an earlier leader
  // When the last message before first_ was published, at the latest; nullopt: there was none.
  std::optional<int64_t> forgotten_us_;
  // ShardState::changes() when all shards last had confirmed everything.
  std::optional<uint64_t> all_confirmed_at_;
  std::map<storage::ShardId, Receiver> receivers_;
  std::deque<Outgoing> outgoing_;
  size_t outgoing_bytes_ = 0;
};

}  // namespace kvorum::server
