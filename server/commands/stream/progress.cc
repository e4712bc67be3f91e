#include "server/commands/stream/progress.h"

namespace kvorum::server {

using storage::kUnknownEntriesRead;
using storage::StreamGroup;
using storage::StreamId;

StreamProgress::StreamProgress(const storage::Stream& stream)
    : head_(stream.head()),
      length_(stream.length()),
      first_id_(length_ == 0 ? StreamId() : stream.entries().front().id),
      has_gaps_(head_.max_deleted_id >= first_id_) {}

bool StreamProgress::counts_on(const StreamGroup& group) const {
  return group.entries_read != kUnknownEntriesRead && group.last_id >= first_id_ &&
         group.last_id > head_.max_deleted_id;
}

uint64_t StreamProgress::added_up_to(StreamId id) const {
  if (id == head_.last_id) return head_.entries_added;
  if (has_gaps_ || id > first_id_) return kUnknownEntriesRead;
  return head_.entries_added - length_ + (id == first_id_ ? 1 : 0);
}

void StreamProgress::advance(StreamGroup& group, StreamId id) const {
  group.entries_read = counts_on(group) ? group.entries_read + 1 : added_up_to(id);
  group.last_id = id;
}

void StreamProgress::advance_as_redis_7(StreamGroup& group, StreamId id) const {
  const bool counts = group.entries_read != kUnknownEntriesRead && id > head_.max_deleted_id;
  group.entries_read = counts ? group.entries_read + 1 : added_up_to(id);
  group.last_id = id;
}

std::optional<int64_t> StreamProgress::lag(const StreamGroup& group) const {
  if (length_ == 0) return 0;
  const uint64_t read = counts_on(group) ? group.entries_read : added_up_to(group.last_id);
  if (read == kUnknownEntriesRead) return std::nullopt;
  return static_cast<int64_t>(head_.entries_added - read);
}

}  // namespace kvorum::server
