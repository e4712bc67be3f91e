// How far a group has got in its stream: `entries-read` and `lag` of XINFO. Both count entries that
// were ever added, so they can be unknown while deleted ones lie ahead of the group. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "storage/types/stream/stream.h"

namespace kvorum::server {

class StreamProgress {
 public:
  explicit StreamProgress(const storage::Stream& stream);

  // Of the first entry; 0-0 if there is none.
  [[nodiscard]] storage::StreamId first_id() const { return first_id_; }
  // The group is given its next entry.
  void advance(storage::StreamGroup& group, storage::StreamId id) const;
  // The same as Redis 7 counts, which does not notice entries that were trimmed away unread.
  void advance_as_redis_7(storage::StreamGroup& group, storage::StreamId id) const;
  [[nodiscard]] std::optional<int64_t> lag(const storage::StreamGroup& group) const;

 private:
  // Its count is known, and no entry ahead of it was deleted or trimmed.
  [[nodiscard]] bool counts_on(const storage::StreamGroup& group) const;
  // How many were added up to this ID, or kUnknownEntriesRead.
  [[nodiscard]] uint64_t added_up_to(storage::StreamId id) const;

  const storage::StreamHead& head_;
  const uint64_t length_;
  const storage::StreamId first_id_;
  const bool has_gaps_;  // entries after the first were deleted
};

}  // namespace kvorum::server
