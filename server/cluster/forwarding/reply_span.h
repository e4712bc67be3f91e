// Where one reply ends among many, without reading what is in it. Pure; any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvorum::server {

// The offset behind the RESP reply (2 or 3, with all its elements) that begins at `begin`; npos if
// the bytes do not hold all of it, or are not RESP. REQUIRES: begin <= bytes.size().
[[nodiscard]] size_t reply_end(std::string_view bytes, size_t begin);

inline constexpr std::string_view kTooLongToRelay =
    "-ERR the command was executed, but its reply is too long to pass from node to node\r\n";

struct ReplyBatch {
  std::string bytes;
  size_t replies = 0;
  size_t consumed = 0;  // bytes of the input
};
// As many whole replies from the start of `bytes` as fit in `max_bytes`. If the first alone does
// not, kTooLongToRelay takes its place.
ReplyBatch batch_replies(std::string_view bytes, size_t max_bytes);

}  // namespace kvorum::server
