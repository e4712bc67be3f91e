#include "server/shards/leader/message_inbox.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"

namespace kvorum::server {

size_t MessageInbox::size_of(const Item& item) {
  const auto* const arrived = std::get_if<Arrived>(&item);
  if (arrived == nullptr) return sizeof(Item);
  return sizeof(Item) + arrived->message.channel.size() + arrived->message.text.size();
}

void MessageInbox::enqueue(Item item) {
  bytes_ += size_of(item);
  queue_.push_back(std::move(item));
}

// A later leader has sent its predecessor's messages again, or has said that they are lost.
bool MessageInbox::is_overtaken(const storage::Shard& sender) {
  if (const auto row = terms_.find(sender.id); row != terms_.end()) {
    row->second = std::max(row->second, sender.term);
    return sender.term < row->second;
  }
  if (state_.map()->index_of(sender.id).has_value()) terms_.emplace(sender.id, sender.term);
  return false;
}

void MessageInbox::receive(const ShardLink& from, shard_link::Published message) {
  const storage::ShardMap* const map = state_.map();
  if (map == nullptr || is_overtaken(from.status.sender)) return;
  if (!map->serves_with_others() || !from.status.serves_in(map->deployment)) return note_gap(0);
  if (!is_full()) return enqueue(Arrived{std::move(message), context_.task.clock.patience_us()});
  ++dropped_;
  note_gap(0);
}

void MessageInbox::receive(const ShardLink& from, shard_link::Missed missed) {
  if (state_.map() != nullptr && !is_overtaken(from.status.sender)) note_gap(missed.age_us);
}

void MessageInbox::receive(const ShardLink& from, shard_link::Question question) {
  if (!is_full()) enqueue(Asked{from.channel, question});  // otherwise the sender asks again
}

void MessageInbox::note_gap(int64_t age_us) {
  const int64_t published_us = context_.task.clock.patience_us() - age_us;
  Gap* const last = queue_.empty() ? nullptr : std::get_if<Gap>(&queue_.back());
  if (last == nullptr) return enqueue(Gap{published_us});
  last->published_us = std::max(last->published_us, published_us);
}

void MessageInbox::end_turn() {
  if (!queue_.empty()) deliver();
  for (; !asked_.empty() && asked_.front().awaited <= context_.confirmed_messages();
       asked_.pop_front()) {
    bytes_ -= sizeof(Item);
    if (ShardLink* const link = links_.find(*asked_.front().channel))
      link->question = asked_.front().question;
  }
}

void MessageInbox::deliver() {
  const TaskContext& task = context_.task;
  base::LongLoop loop;
  for (; !queue_.empty(); queue_.pop_front()) {
    const Item& item = queue_.front();
    if (const auto* const asked = std::get_if<Asked>(&item)) {
      asked_.push_back({asked->channel, asked->question, awaited_});
      continue;
    }
    // A hand-over waits until the nodes have all messages, so new ones are left to the next leader.
    if (task.cluster.status.transferring || task.cluster->messages().messages_backed_up()) {
      held_up_us_ = task.clock.patience_us();
      return;
    }
    if (const auto* const arrived = std::get_if<Arrived>(&item)) {
      const shard_link::Published& message = arrived->message;
      int64_t delay_us = message.delay_us;
      if (arrived->came_us <= held_up_us_) delay_us += task.clock.patience_us() - arrived->came_us;
      awaited_ =
          std::max(awaited_, context_.deliver(message.channel, message.text, message.id, delay_us));
    } else {
      const int64_t age_us = task.clock.patience_us() - std::get<Gap>(item).published_us;
      awaited_ = std::max(awaited_, context_.announce_gap(std::max<int64_t>(age_us, 0)));
    }
    loop.step_over(size_of(item));
    bytes_ -= size_of(item);
  }
}

}  // namespace kvorum::server
