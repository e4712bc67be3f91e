#include "server/cluster/recorded_messages.h"

#include <algorithm>
#include <string_view>
#include <tuple>

#include "server/cluster/cluster.h"
#include "server/engine/node.h"
#include "storage/log/record_output.h"

namespace kvorum::server {

namespace {

constexpr size_t kRememberedMessages = 65'536;
// In election timeouts. A node that catches up must not flood its subscribers with old messages.
constexpr int64_t kMaxMessageAge = 20;
constexpr size_t kMaxAwaitedBytes = size_t{16} << 20;

bool published_before(const peer::Published& a, const peer::Published& b) {
  return std::tie(a.record, a.number) < std::tie(b.record, b.number);
}

}  // namespace

void RecordedMessages::receive(const peer::Published& published) {
  if (published.number == 0) return node_.pubsub().deliver(published.channel, published.message);
  // A leader sends in order, so earlier ones will not come any more.
  while (!awaited_.empty() && published_before(awaited_.front().published, published)) {
    if (!settle_oldest()) break;
  }
  deliver_once(published, PubSub::kAnyTime);
}

void RecordedMessages::command_applied(const storage::RecordView& record) {
  const storage::RecordHeader& header = record.header;
  std::string_view messages = storage::output_of(record).messages;
  // If this node made the record, it queued the messages for its subscribers at that time.
  if (messages.empty() || header.stamp.origin == node_.cluster().identity().node) return;
  const TurnClock& clock = node_.clock();
  const int64_t timeout_ms = node_.cluster().membership().election_timeout_ms;
  const auto now_ms = static_cast<uint64_t>(clock.now_ms());
  const auto age_ms = static_cast<int64_t>(now_ms - std::min(now_ms, header.unix_ms()));
  if (age_ms > kMaxMessageAge * timeout_ms) return;

  uint32_t number = 0;
  while (const auto message = storage::take_message(messages)) {
    peer::Published published{{}, {}, {header.term, header.lsn}, ++number};
    if (delivered(published)) continue;
    if (awaited_bytes_ > kMaxAwaitedBytes) return;
    published.channel = message->channel;
    published.message = message->text;
    awaited_.push_back({std::move(published), clock.monotonic_us() - 1000 * age_ms,
                        clock.patience_us() + 1000 * timeout_ms});
    awaited_bytes_ += awaited_.back().bytes();
  }
}

void RecordedMessages::end_turn() {
  while (!awaited_.empty()) {
    const Awaited& oldest = awaited_.front();
    const bool may_come = !delivered(oldest.published) &&
                          oldest.published.record.term >= node_.log().commit().term &&
                          node_.clock().patience_us() < oldest.due_us;
    if (may_come || !settle_oldest()) return;
  }
}

bool RecordedMessages::settle_oldest() {
  const Awaited& oldest = awaited_.front();
  const storage::Position record = oldest.published.record;
  if (record > node_.log().commit()) return false;
  if (node_.cluster().replica().committed(record).value_or(false)) {
    // A client that has subscribed since may have had the message at another node.
    deliver_once(oldest.published, oldest.published_us);
  }
  awaited_bytes_ -= oldest.bytes();
  awaited_.pop_front();
  return true;
}

bool RecordedMessages::delivered(const peer::Published& published) const {
  const std::pair id(published.record, published.number);
  // It is older than all that are remembered, so it may have been delivered.
  if (delivered_.size() == kRememberedMessages && id < *delivered_.begin()) return true;
  return delivered_.contains(id);
}

void RecordedMessages::deliver_once(const peer::Published& published, int64_t subscribed_by_us) {
  if (delivered(published)) return;
  delivered_.emplace(published.record, published.number);
  if (delivered_.size() > kRememberedMessages) delivered_.erase(delivered_.begin());
  node_.pubsub().deliver(published.channel, published.message, subscribed_by_us);
}

}  // namespace kvorum::server
