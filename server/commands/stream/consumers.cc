#include "server/commands/stream/consumers.h"

#include <algorithm>

namespace kvorum::server {

namespace {

// By how much `idle` may be too high. Up to 50 consumers, a group that has nothing to do makes at
// most ten records a second, however fast they poll.
int64_t pause_between_empty_visits_ms(const Stream& stream, std::string_view group) {
  constexpr uint64_t kMsPerConsumer = 100, kLongestMs = 5000;
  return static_cast<int64_t>(
      std::min(kMsPerConsumer * stream.consumers(group).size(), kLongestMs));
}

}  // namespace

storage::CollectionEvent note_consumer(CommandContext& context, const Stream& stream,
                                       std::string_view group, std::string_view name,
                                       ConsumerVisit visit, StreamEdit& edit) {
  using storage::CollectionEvent;
  const auto known = stream.find_consumer(group, name);
  if (visit == ConsumerVisit::kFoundNothing && known && known->seen_ms <= stream_time_ms(context) &&
      idle_ms(context, known->seen_ms) < pause_between_empty_visits_ms(stream, group)) {
    return CollectionEvent::kNone;
  }
  storage::StreamConsumer consumer{group, name, stream_time_ms(context)};
  if (visit != ConsumerVisit::kActive) {
    consumer.active_ms = known ? known->active_ms : storage::kNeverActive;
  }
  if (!known || known->seen_ms != consumer.seen_ms || known->active_ms != consumer.active_ms) {
    edit.put(consumer);
  }
  return known ? CollectionEvent::kNone : CollectionEvent::kStreamCreateConsumer;
}

}  // namespace kvorum::server
