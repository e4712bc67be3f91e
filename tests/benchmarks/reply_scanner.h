#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::load {

struct ReplyCounts {
  uint64_t replies = 0;  // all of them, errors and nils included
  uint64_t errors = 0;
  uint64_t nils = 0;  // inside arrays too; empty arrays count
};

// Counts RESP2 and RESP3 replies in a byte stream cut anywhere, and skips pushes. Attributes, blob
// errors and streamed values, which no workload gets, make it malformed for good.
class ReplyScanner {
 public:
  ReplyCounts feed(std::string_view bytes);

  bool malformed() const { return state_ == State::kMalformed; }
  const std::string& first_error() const { return first_error_; }

 private:
  enum class State { kType, kLine, kBulkBody, kMalformed };

  // Returns the bytes used; counts the reply when its line ends it.
  size_t feed_line(std::string_view bytes, ReplyCounts& counts);
  void finish_line(ReplyCounts& counts);
  void finish_value(ReplyCounts& counts);
  // Passes the short bulk strings that `bytes` begin with, as far as they are whole. Returns the
  // bytes used. Long arrays consist of them, and must not take longer to count than to write.
  size_t skip_short_strings(std::string_view bytes, ReplyCounts& counts);

  State state_ = State::kType;
  char type_ = 0;
  std::string line_;            // after the type byte, up to CR LF
  size_t body_bytes_left_ = 0;  // CR LF included
  uint64_t values_left_ = 1;    // of the current reply
  bool in_push_ = false;
  std::string first_error_;
};

}  // namespace kvorum::load
