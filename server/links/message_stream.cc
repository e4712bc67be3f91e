#include "server/links/message_stream.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"

namespace kvorum::server {

namespace {

constexpr size_t kStreamLengthBytes = 4;

}  // namespace

void OutgoingMessages::add(std::string message) {
  bytes_ += kStreamLengthBytes + message.size();
  messages_.push_back(std::move(message));
}

void OutgoingMessages::take(size_t count, std::string& out) {
  CHECK(count <= bytes_);
  bytes_ -= count;
  while (count > 0) {
    const std::string& message = messages_.front();
    for (; taken_ < kStreamLengthBytes && count > 0; ++taken_, --count) {
      out += static_cast<char>(message.size() >> (8 * taken_));
    }
    if (count == 0) return;
    const std::string_view piece =
        std::string_view(message).substr(taken_ - kStreamLengthBytes, count);
    out += piece;
    count -= piece.size();
    taken_ += piece.size();
    if (taken_ < kStreamLengthBytes + message.size()) return;
    messages_.pop_front();
    taken_ = 0;
  }
}

IncomingMessages::Result IncomingMessages::next(std::string_view& input, std::string& message) {
  for (; length_bytes_ < kStreamLengthBytes; ++length_bytes_) {
    if (input.empty()) return Result::kNeedMore;
    length_ |= size_t{static_cast<uint8_t>(input.front())} << (8 * length_bytes_);
    input.remove_prefix(1);
  }
  if (length_ == 0 || length_ > max_bytes_) return Result::kBadLength;
  const size_t missing = length_ - begun_.size();
  // A length alone takes no memory. Once much has arrived, the rest is not moved again.
  if (begun_.size() >= base::kStretchBytes && begun_.capacity() < length_) {
    base::reserve_long(begun_, missing);
  }
  const std::string_view piece = input.substr(0, missing);
  begun_ += piece;
  input.remove_prefix(piece.size());
  if (piece.size() < missing) return Result::kNeedMore;
  message = std::exchange(begun_, {});
  length_ = length_bytes_ = 0;
  return Result::kMessage;
}

}  // namespace kvorum::server
