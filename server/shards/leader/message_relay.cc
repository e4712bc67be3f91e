#include "server/shards/leader/message_relay.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "base/check.h"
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
  const auto lacks_room = [&] {
    return outgoing_bytes_ + channel.size() + text.size() > kQueueBytes;
  };
  while (lacks_room() && first_ < served_) forget_first();
  if (lacks_room()) {
    const auto is_present = [map](const storage::Shard& each) { return !map->is_gone(each); };
    dropped_ += static_cast<uint64_t>(std::ranges::count_if(map->shards, is_present)) - 1;
    return;
  }
  if (id.publisher == 0) id = {publisher_, ++serial_, 0};
  // A publisher's number is unique only within its cluster.
  id.publisher ^= std::bit_cast<std::array<uint64_t, 2>>(map->shards[map->self].id)[0];
  outgoing_.push_back({gate, context_.task.clock.patience_us(),
                       encode(shard_link::Published{std::string(channel), std::string(text), id})});
  outgoing_bytes_ += sizeof(Outgoing) + outgoing_.back().bytes.size();
  note_commit();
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

void MessageRelay::deliver(bool despite_backlog) {
  base::LongLoop loop;
  while (!incoming_.empty() &&
         (despite_backlog || !context_.task.cluster->messages().messages_backed_up())) {
    const shard_link::Published& message = incoming_.front();
    context_.deliver(message.channel, message.text, message.id);
    loop.step_over(message.text.size());
    incoming_bytes_ -= queued_size(message);
    incoming_.pop_front();
  }
}

bool MessageRelay::end_turn() {
  deliver(/*despite_backlog=*/false);
  note_commit();
  if (served_ == committed_) return false;
  send_committed();
  return true;
}

// Does not read the commit position again: a new leader may have replaced the records that these
// messages wait for.
void MessageRelay::leadership_ends() {
  deliver(/*despite_backlog=*/true);
  send_committed();
}

void MessageRelay::tick() {
  if (outgoing_.empty()) return;
  const int64_t too_old_us =
      context_.task.clock.patience_us() - 1000 * context_.task.options.shard_timeout_ms;
  while (first_ < served_ && outgoing_.front().published_us < too_old_us) forget_first();
  send_committed();
}

void MessageRelay::note_commit() {
  while (committed_ - first_ < outgoing_.size() &&
         outgoing_[committed_ - first_].gate <= context_.task.log.commit().lsn)
    ++committed_;
}

void MessageRelay::forget_first() {
  CHECK(first_ < served_);
  outgoing_bytes_ -= sizeof(Outgoing) + outgoing_.front().bytes.size();
  outgoing_.pop_front();
  ++first_;
}

void MessageRelay::send_committed() {
  const storage::ShardMap* const map = state_.map();
  uint64_t needed = committed_;
  for (size_t i = 0; map != nullptr && i < map->shards.size(); ++i) {
    const storage::Shard& shard = map->shards[i];
    const ShardLink* const link = links_.to_shard(shard.id, map->deployment);
    if (i == map->self || (link == nullptr && shard.removed())) {
      receivers_.erase(shard.id);
      continue;
    }
    Receiver& to = receivers_.try_emplace(shard.id, Receiver{served_, served_}).first->second;
    if (to.sent < first_) dropped_ += first_ - std::exchange(to.sent, first_);
    to.confirmed = std::max(to.confirmed, first_);
    if (link != nullptr) send_to(*link, to);
    needed = std::min(needed, to.confirmed);
  }
  served_ = committed_;
  while (first_ < needed) forget_first();
}

void MessageRelay::send_to(const ShardLink& link, Receiver& to) {
  constexpr int64_t kAskIntervalUs = 100'000;
  if (to.channel != link.channel) {
    const storage::Shard& now = link.status.sender;
    // A node that has restarted no longer knows which messages it has delivered.
    const bool may_have_restarted = now.members.front().id == to.leader && now.term != to.term;
    const uint64_t next = may_have_restarted ? to.sent : to.confirmed;
    to = {next, next, link.channel, now.members.front().id, now.term};
  }
  base::LongLoop loop;
  for (; to.sent < committed_ && to.channel->queued_bytes() <= kQueueBytes; ++to.sent) {
    const std::string& bytes = outgoing_[to.sent - first_].bytes;
    to.channel->send(bytes);
    loop.step_over(bytes.size());
  }
  const int64_t now_us = context_.task.clock.patience_us();
  if (to.confirmed == to.sent || now_us < to.ask_us) return;
  to.ask_us = now_us + kAskIntervalUs;
  to.channel->send(encode(shard_link::Question{to.sent}));
}

void MessageRelay::receive(const storage::ShardId& from, const shard_link::Answer& answer) {
  const auto row = receivers_.find(from);
  if (row != receivers_.end() && answer.number <= row->second.sent)
    row->second.confirmed = std::max(row->second.confirmed, answer.number);
}

}  // namespace kvorum::server
