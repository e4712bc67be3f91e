// Frames messages as a byte stream, each after its length (4 bytes, little-endian). The stream may
// be cut anywhere, so short messages share a DATA unit (link_wire.h) and long ones span many.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

namespace kvorum::server {

class OutgoingMessages {
 public:
  void add(std::string message);
  [[nodiscard]] size_t bytes() const { return bytes_; }
  // Moves the next bytes of the stream to the end of `out`. REQUIRES: count <= bytes().
  void take(size_t count, std::string& out);

 private:
  std::deque<std::string> messages_;
  size_t taken_ = 0;  // bytes taken of the first message, including its length
  size_t bytes_ = 0;
};

class IncomingMessages {
 public:
  enum class Result : unsigned char { kMessage, kNeedMore, kBadLength };

  explicit IncomingMessages(size_t max_message_bytes) : max_bytes_(max_message_bytes) {}

  // Takes bytes off the front of `input` until a message is whole, and moves that into `message`.
  // REQUIRES: no earlier call has returned kBadLength.
  Result next(std::string_view& input, std::string& message);

 private:
  const size_t max_bytes_;
  size_t length_ = 0;
  size_t length_bytes_ = 0;  // how much of the length has arrived
  std::string begun_;
};

}  // namespace kvorum::server
