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

using shard_link::kMessageQueueBytes;

static_assert(kMessageQueueBytes < kShardLinks.max_message_bytes);

bool MessageRelay::is_in_use() const {
  const storage::ShardMap* const map = state_.map();
  return map != nullptr && map->shards.size() > 1 && !map->stopped();
}

void MessageRelay::pass_on(std::string_view channel, std::string_view text, MessageId id,
                           storage::Lsn gate) {
  if (!is_in_use() || PubSub::is_shard_channel(channel)) return;
  const storage::ShardMap& map = *state_.map();
  const auto lacks_room = [&] {
    return outgoing_bytes_ + channel.size() + text.size() > kMessageQueueBytes;
  };
  while (lacks_room() && first_ < served_) drop_first();
  Outgoing message{gate, context_.task.clock.patience_us(), {}};
  if (lacks_room()) {
    const auto is_present = [&](const storage::Shard& each) { return !map.is_gone(each); };
    dropped_ += static_cast<uint64_t>(std::ranges::count_if(map.shards, is_present)) - 1;
  } else if (map.serves_with_others()) {
    if (id.publisher == 0) id = {publisher_, ++serial_, 0};
    // A publisher's number is unique only within its cluster.
    id.publisher ^= std::bit_cast<std::array<uint64_t, 2>>(map.shards[map.self].id)[0];
    message.bytes = encode(shard_link::Published{std::string(channel), std::string(text), id});
  }
  enqueue(std::move(message));
  note_commit();
}

void MessageRelay::enqueue(Outgoing message) {
  // One entry stands for consecutive losses, so a full queue stops growing.
  if (message.bytes.empty() && served_ < next_number() && outgoing_.back().bytes.empty()) {
    outgoing_.back().published_us = message.published_us;
    return;
  }
  outgoing_bytes_ += sizeof(Outgoing) + message.bytes.size();
  outgoing_.push_back(std::move(message));
}

bool MessageRelay::end_turn() {
  note_commit();
  if (served_ == committed_) return false;
  send_committed();
  return true;
}

// Does not read the commit position again: a new leader may have replaced the records that these
// messages wait for.
void MessageRelay::leadership_ends() { send_committed(); }

void MessageRelay::tick() {
  if (outgoing_.empty() && all_confirmed_at_ == state_.changes()) return;
  const int64_t too_old_us =
      context_.task.clock.patience_us() - 1000 * context_.task.options.shard_timeout_ms;
  while (first_ < served_ && outgoing_.front().published_us < too_old_us) drop_first();
  const storage::ShardMap* const map = state_.map();
  std::erase_if(receivers_, [map](const auto& row) {
    return map == nullptr || !map->index_of(row.first).has_value();
  });
  send_committed();
}

void MessageRelay::note_commit() {
  while (committed_ < next_number() &&
         outgoing_[committed_ - first_].gate <= context_.task.log.commit().lsn)
    ++committed_;
}

void MessageRelay::drop_first() {
  for (const auto& [shard, to] : receivers_) {
    if (to.sent <= first_ && !outgoing_.front().bytes.empty()) ++dropped_;
  }
  forget_first();
}

void MessageRelay::forget_first() {
  CHECK(first_ < served_);
  forgotten_us_ = outgoing_.front().published_us;
  outgoing_bytes_ -= sizeof(Outgoing) + outgoing_.front().bytes.size();
  outgoing_.pop_front();
  ++first_;
}

void MessageRelay::send_committed() {
  const storage::ShardMap* const map = state_.map();
  const uint64_t start = forgotten_us_.has_value() ? first_ - 1 : first_;
  uint64_t needed = committed_;
  for (size_t i = 0; map != nullptr && i < map->shards.size(); ++i) {
    const storage::Shard& shard = map->shards[i];
    const ShardLink* const link =
        map->serves_with_others() ? links_.to_shard(shard.id, map->deployment) : nullptr;
    if (i == map->self || (link == nullptr && shard.removed())) {
      receivers_.erase(shard.id);
      continue;
    }
    Receiver& to = receivers_.try_emplace(shard.id, Receiver{start, start}).first->second;
    to.linked = link != nullptr;
    if (link != nullptr) send_to(*link, to);
    needed = std::min(needed, to.confirmed);
  }
  served_ = committed_;
  while (first_ < needed) forget_first();
  all_confirmed_at_ = needed == committed_ ? std::optional(state_.changes()) : std::nullopt;
}

void MessageRelay::send_to(const ShardLink& link, Receiver& to) {
  constexpr int64_t kAskIntervalUs = 100'000;
  if (to.channel != link.channel) {
    const storage::Shard& now = link.status.sender;
    // A node that has restarted no longer knows which messages it has delivered.
    if (now.members.front().id == to.leader && now.term != to.term)
      to.not_repeated = std::max(to.not_repeated, to.sent);
    to.sent = to.asked = to.confirmed;
    to.channel = link.channel;
    to.leader = now.members.front().id;
    to.term = now.term;
    to.ask_us = 0;
  }
  const uint64_t oldest = std::max(first_, to.not_repeated);
  const int64_t now_us = context_.task.clock.patience_us();
  base::LongLoop loop;
  while (to.sent < committed_ && to.channel->queued_bytes() <= kMessageQueueBytes) {
    const uint64_t number = std::max(to.sent, oldest - 1);
    const bool is_lost = number < oldest || outgoing_[number - first_].bytes.empty();
    std::string bytes = is_lost ? notice_of_loss(number) : outgoing_[number - first_].bytes;
    if (!is_lost && number < std::max(served_, inherited_))
      shard_link::append_delay(now_us - outgoing_[number - first_].published_us, bytes);
    loop.step_over(bytes.size());
    to.channel->send(std::move(bytes));
    to.sent = number + 1;
  }
  if (to.confirmed == to.sent || now_us < to.ask_us) return;
  to.ask_us = now_us + kAskIntervalUs;
  to.asked = to.sent;
  to.channel->send(encode(shard_link::Question{to.sent}));
}

std::string MessageRelay::notice_of_loss(uint64_t newest_lost) const {
  const int64_t now_us = context_.task.clock.patience_us();
  const int64_t published_us = newest_lost < first_ ? forgotten_us_.value_or(now_us)
                                                    : outgoing_[newest_lost - first_].published_us;
  return encode(shard_link::Missed{std::max<int64_t>(now_us - published_us, 0)});
}

void MessageRelay::receive(const storage::ShardId& from, const shard_link::Answer& answer) {
  const auto row = receivers_.find(from);
  if (row != receivers_.end() && answer.number <= row->second.sent)
    row->second.confirmed = std::max(row->second.confirmed, answer.number);
}

// --- A change of leader.

bool MessageRelay::hurry_confirmations() {
  note_commit();
  for (auto& [shard, to] : receivers_) {
    if (to.asked < committed_) to.ask_us = 0;
  }
  send_committed();
  return std::ranges::any_of(receivers_, [this](const auto& row) {
    return row.second.linked && row.second.confirmed < next_number();
  });
}

UnconfirmedMessages MessageRelay::unconfirmed(bool with_uncommitted) const {
  // They have to reach the next leader well within an election timeout.
  constexpr size_t kMostBytes = 1 << 20;
  uint64_t oldest = next_number();
  for (size_t bytes = 0; oldest > first_; --oldest) {
    bytes += outgoing_[oldest - 1 - first_].bytes.size() + 1;
    if (bytes > kMostBytes) break;
  }
  UnconfirmedMessages all{term_, context_.task.clock.now_ms()};
  for (uint64_t number = oldest; number < next_number(); ++number) {
    const bool stays = with_uncommitted || number < committed_;
    all.messages.push_back(stays ? outgoing_[number - first_].bytes : std::string());
    all.ages_us.push_back(context_.task.clock.patience_us() -
                          outgoing_[number - first_].published_us);
  }
  for (const auto& [shard, to] : receivers_) {
    const uint64_t kept = std::max(oldest, to.not_repeated);
    all.receivers.push_back({shard, to.confirmed < kept, std::max(to.confirmed, kept) - oldest});
  }
  return all;
}

// The time since the messages were saved does not count towards their age: two leaders' clocks may
// differ, and too high an age would leave subscribers out.
void MessageRelay::resume(UnconfirmedMessages earlier) {
  CHECK(outgoing_.empty() && receivers_.empty());
  assume_loss();
  const TaskContext& task = context_.task;
  const bool expired = task.clock.now_ms() - earlier.unix_ms > task.options.shard_timeout_ms;
  earlier.ages_us.resize(earlier.messages.size());
  for (size_t i = 0; i < earlier.messages.size(); ++i) {
    std::string& bytes = earlier.messages[i];
    outgoing_bytes_ += sizeof(Outgoing) + (expired ? 0 : bytes.size());
    outgoing_.push_back({task.log.last().lsn, task.clock.patience_us() - earlier.ages_us[i],
                         expired ? std::string() : std::move(bytes)});
  }
  inherited_ = next_number();
  for (const UnconfirmedMessages::Receiver& each : earlier.receivers) {
    const uint64_t next = first_ + each.confirmed, start = each.lacks_earlier ? first_ - 1 : next;
    receivers_[each.shard] = {.sent = start, .confirmed = start, .not_repeated = next};
  }
}

}  // namespace kvorum::server
