// Tells the leader whether a reply has reached its client's node. A cursor needs that: if its page
// is lost between the nodes, the client gets an error, and a further read would skip those rows.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

namespace kvorum::server {

enum class ReplyFate : uint8_t { kOnItsWay, kReceived, kLost };

// For one stream of forwarded commands. All replies that are on their way share the newest's fate.
class ReplyReceipts {
 public:
  // The result may outlive the stream.
  [[nodiscard]] std::shared_ptr<const ReplyFate> follow(uint64_t sequence) {
    if (fate_ == nullptr) fate_ = std::make_shared<ReplyFate>(ReplyFate::kOnItsWay);
    sequence_ = sequence;
    return fate_;
  }
  // True if that reply is on its way in this stream, so that no later one arrives without it.
  [[nodiscard]] bool follows(const ReplyFate& fate) const { return fate_.get() == &fate; }

  void received_through(uint64_t sequence) {
    if (sequence >= sequence_) decide(ReplyFate::kReceived);
  }
  void stream_ended() { decide(ReplyFate::kLost); }

 private:
  void decide(ReplyFate fate) {
    if (fate_ != nullptr) *std::exchange(fate_, nullptr) = fate;
  }

  std::shared_ptr<ReplyFate> fate_;
  uint64_t sequence_ = 0;
};

}  // namespace kvorum::server
