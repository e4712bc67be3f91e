#include "server/shards/leader/message_relay.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "base/long_work.h"
#include "server/engine/host/link_protocol.h"
#include "server/engine/replies/pubsub.h"

namespace kvorum::server {

namespace {

static_assert(MessageRelay::kQueueBytes < kShardLinks.max_message_bytes);

size_t queued_size(const shard_link::Published& message) {
  return sizeof(message) + message.channel.size() + message.text.size();
}

}  // namespace

void MessageRelay::pass_on(std::string_view channel, std::string_view text, MessageId id,
                           storage::Lsn gate) {
  const storage::ShardMap* const map = state_.map();
  if (map == nullptr || !map->serves_with_others() || PubSub::is_shard_channel(channel)) return;
  if (outgoing_bytes_ + channel.size() + text.size() > kQueueBytes) {
    const auto is_present = [map](const storage::Shard& each) { return !map->is_gone(each); };
    dropped_ += static_cast<uint64_t>(std::ranges::count_if(map->shards, is_present)) - 1;
    return;
  }
  // A publisher's number is unique only within its cluster.
  if (id.publisher != 0)
    id.publisher ^= std::bit_cast<std::array<uint64_t, 2>>(map->shards[map->self].id)[0];
  outgoing_.push_back(
      {gate, encode(shard_link::Published{std::string(channel), std::string(text), id})});
  outgoing_bytes_ += sizeof(Outgoing) + outgoing_.back().bytes.size();
}

void MessageRelay::receive(const ShardLink& from, shard_link::Published message) {
  const storage::ShardMap* const map = state_.map();
  if (map == nullptr || !map->serves_with_others() || !from.status.serves_in(map->deployment))
    return;
  if (incoming_bytes_ > kQueueBytes) {
    ++dropped_;
    return;
  }
  incoming_bytes_ += queued_size(message);
  incoming_.push_back(std::move(message));
}

bool MessageRelay::end_turn() {
  base::LongLoop loop;
  while (!incoming_.empty() && !context_.task.cluster->messages().messages_backed_up()) {
    const shard_link::Published& message = incoming_.front();
    context_.deliver(message.channel, message.text, message.id);
    loop.step_over(message.text.size());
    incoming_bytes_ -= queued_size(message);
    incoming_.pop_front();
  }
  size_t due = 0;
  while (due < outgoing_.size() && outgoing_[due].gate <= context_.task.log.commit().lsn) ++due;
  if (due == 0) return false;
  if (state_.map() != nullptr) send_first(due, *state_.map());
  for (; due > 0; --due, outgoing_.pop_front())
    outgoing_bytes_ -= sizeof(Outgoing) + outgoing_.front().bytes.size();
  return true;
}

void MessageRelay::send_first(size_t count, const storage::ShardMap& map) {
  base::LongLoop loop;
  for (const storage::Shard& shard : map.shards) {
    if (&shard == &map.shards[map.self]) continue;
    const ShardLink* const to = links_.to_shard(shard.id, map.deployment);
    if (to == nullptr && shard.removed()) continue;
    for (size_t i = 0; i < count; ++i) {
      if (to == nullptr || to->channel->queued_bytes() > kQueueBytes) {
        dropped_ += count - i;
        break;
      }
      to->channel->send(outgoing_[i].bytes);
      loop.step_over(outgoing_[i].bytes.size());
    }
  }
}

}  // namespace kvorum::server
