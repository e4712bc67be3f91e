#include "server/engine/dispatch/growing_reply.h"

#include <algorithm>

#include "base/long_work.h"

namespace kvorum::server {

// A buffer that grows is held twice for a moment. So it grows only here, after asking.
size_t GrowingReply::raise(size_t buffer_bytes) {
  constexpr size_t kSpareBytes = 4096;  // for what is appended without asking
  const bool moves = buffer_bytes + kSpareBytes > buffer_.capacity();
  if (buffer_bytes > last_bytes_ || (moves && !keys_.has_room(buffer_bytes))) return 0;
  if (moves) base::reserve_long(buffer_, buffer_bytes + kSpareBytes - buffer_.size());
  return std::min(last_bytes_, buffer_.capacity() - kSpareBytes);
}

}  // namespace kvorum::server
