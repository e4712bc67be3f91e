// Carries a MessageRelay over a change of leader. A leader that leaves on purpose logs what other
// shards have not confirmed, and the leader of the next term sends it. A leader that finds no such
// record cannot know what was published, so all other shards hear of a gap.
// docs/internals/shard-protocol.md, Published messages. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "server/shards/leader/message_relay.h"

namespace kvorum::server {

class MessageHandOver {
 public:
  // `kept` is for this process's next relay, and outlives this one. REQUIRES: `relay` is new.
  MessageHandOver(const ShardContext& context, MessageRelay& relay,
                  std::optional<UnconfirmedMessages>& kept);

  // True if it may have given something to a link.
  bool end_turn();
  // Call it before the next relay is made.
  void relay_ends() { kept_ = relay_.unconfirmed(/*with_uncommitted=*/false); }

  // --- See ShardStatus.
  [[nodiscard]] bool delays_leaving() const { return delays_leaving_; }
  [[nodiscard]] bool holds_publishers() const;

 private:
  [[nodiscard]] bool may_save() const;
  void save();
  void remove_key();

  const ShardContext& context_;
  MessageRelay& relay_;
  std::optional<UnconfirmedMessages>& kept_;
  std::optional<int64_t> leaving_since_us_;
  std::optional<uint64_t> saved_until_;  // MessageRelay::next_number() at the last save()
  bool delays_leaving_ = false;
  bool has_key_ = false;
  // The next leader may find a key of this term, and conclude that nothing was published after it.
  bool key_may_count_ = false;
  storage::Lsn removal_{0};  // a record at which the key is gone
};

}  // namespace kvorum::server
