#include "server/cluster/pubsub/recorded_messages.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/cluster/pubsub/left_behind.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/engine/replies/pubsub.h"
#include "storage/log/record_output.h"

namespace kvorum::server {

namespace {

constexpr size_t kRememberedMessages = 65'536;
constexpr size_t kMaxAwaitedBytes = size_t{16} << 20;

}  // namespace

void RecordedMessages::receive(const peer::PackedMessage& message, int64_t subscribed_by_us) {
  const Place place(message.record, message.number == 0 ? UINT32_MAX : message.number);
  if (message.record != storage::Position()) {
    received_us_ = task_.clock.patience_us();
    const bool same_leader =
        first_leader_.term == storage::Term{0} || first_leader_.term == message.record.term;
    if (std::exchange(first_leader_.awaits_message, false) && same_leader) {
      first_leader_.first_message = place;
    }
  }
  // A leader sends in order, so earlier ones will not come any more.
  while (!awaited_.empty() && awaited_.front().place < place) {
    if (!settle_oldest()) break;
  }
  if (message.number != 0 && !note_delivery(place)) return;
  const storage::Term term = message.record.term;
  if (term != storage::Term{0} && term < newest_term_)
    return disconnect_(subscribed_by_us, "messages of a former leader, which came too late");
  newest_term_ = std::max(newest_term_, term);
  pubsub_.deliver(message.channel, message.text, subscribed_by_us);
}

void RecordedMessages::command_applied(const storage::RecordView& record) {
  const storage::RecordHeader& header = record.header;
  std::string_view messages = storage::output_of(record).messages;
  // If this node made the record, it queued the messages for its subscribers at that time.
  if (messages.empty() || header.stamp.origin == cluster_.identity().node) return;
  const auto now_ms = static_cast<uint64_t>(task_.clock.now_ms());
  const auto age_ms = static_cast<int64_t>(now_ms - std::min(now_ms, header.unix_ms()));

  uint32_t number = 0;
  while (const auto message = storage::take_message(messages)) {
    const bool is_omitted = message->channel == storage::RecordedMessage::kOmitted;
    number += is_omitted ? base::parse_integer<uint32_t>(message->text).value_or(1) : 1;
    const Place place({header.term, header.lsn}, number);
    if (delivered(place)) continue;
    int64_t published_us = task_.clock.monotonic_us() - 1000 * age_ms;
    if (place < first_leader_.first_message) {
      published_us = std::min(published_us, first_leader_.unheard_us);
    }
    // A node that catches up must not flood its subscribers with old messages.
    if (1000 * age_ms > MessageSender::kKeptUs) {
      missed_us_ = std::max(missed_us_.value_or(published_us), published_us);
      return;
    }
    const bool has_text = !is_omitted && awaited_bytes_ <= kMaxAwaitedBytes;
    const storage::RecordedMessage kept = has_text ? *message : storage::RecordedMessage();
    await({place, std::string(kept.channel), std::string(kept.text), published_us,
           task_.clock.patience_us()});
  }
}

// One entry stands for consecutive ones without a text, so that a full queue stops growing. Their
// records must share their fate, and their copies one sender.
void RecordedMessages::await(Awaited message) {
  if (message.lacks_text() && !awaited_.empty() && awaited_.back().lacks_text()) {
    const storage::Position earlier = awaited_.back().place.first, record = message.place.first;
    if (earlier == record ||
        (earlier.term == record.term && cluster_.replica().committed(record).value_or(false))) {
      awaited_.back() = std::move(message);
      return;
    }
  }
  awaited_bytes_ += message.bytes();
  awaited_.push_back(std::move(message));
}

void RecordedMessages::connection_closed() {
  // The leader may have been heard in this very turn.
  const bool heard =
      first_leader_.term != storage::Term{0} || cluster_.leader() != storage::kNobody;
  if (heard) first_leader_.awaits_message = false;
}

void RecordedMessages::end_turn() {
  if (missed_us_.has_value()) {
    disconnect_(*missed_us_, "messages of writes that were committed too late");
    missed_us_.reset();
  }
  if (first_leader_.term == storage::Term{0}) {
    if (cluster_.leader() == storage::kNobody) {
      first_leader_.unheard_us = task_.clock.monotonic_us();
    } else {
      first_leader_.term = cluster_.term();
    }
  }
  while (!awaited_.empty()) {
    const Awaited& oldest = awaited_.front();
    // While earlier messages keep coming, it is only behind them on a slow link.
    const int64_t due_us =
        std::max(oldest.applied_us, received_us_) + cluster_.election_timeout_us();
    // A leader that still leads sends its copy again, or reports the loss.
    const bool may_come = !delivered(oldest.place) &&
                          oldest.place.first.term >= task_.log.commit().term &&
                          (task_.clock.patience_us() < due_us || needs_leaders_copy(oldest));
    if (may_come || !settle_oldest()) return;
  }
}

// A node that was left behind may lack earlier messages, which no record has.
bool RecordedMessages::needs_leaders_copy(const Awaited& message) const {
  return message.lacks_text() ||
         std::ranges::contains(nodes_left_behind(task_.keyspace()), cluster_.identity().node);
}

bool RecordedMessages::settle_oldest() {
  const Awaited& oldest = awaited_.front();
  const storage::Position record = oldest.place.first;
  if (record > task_.log.commit()) return false;
  if (cluster_.replica().committed(record).value_or(false) && note_delivery(oldest.place)) {
    // A client that has subscribed since may have had the message at another node. One that has got
    // a later leader's messages would get it out of order.
    if (needs_leaders_copy(oldest) || record.term < newest_term_) {
      disconnect_(oldest.published_us, "messages that a lost leader did not send");
    } else {
      pubsub_.deliver(oldest.channel, oldest.text, oldest.published_us);
    }
  }
  awaited_bytes_ -= oldest.bytes();
  awaited_.pop_front();
  return true;
}

bool RecordedMessages::delivered(const Place& place) const {
  // It is older than all that are remembered, so it may have been delivered.
  if (delivered_.size() == kRememberedMessages && place < *delivered_.begin()) return true;
  return delivered_.contains(place);
}

bool RecordedMessages::note_delivery(const Place& place) {
  if (delivered(place)) return false;
  delivered_.insert(place);
  if (delivered_.size() > kRememberedMessages) delivered_.erase(delivered_.begin());
  return true;
}

}  // namespace kvorum::server
