// Replies of forwarded commands, kept in the log: the client's node finds them there if the leader
// is lost before it has relayed them. A record has the reply of its own command, and those of
// earlier commands of the pipeline that have made no record. docs/internals/replication.md,
// Commands without an answer. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "server/engine/log/log_fence.h"

namespace kvorum::server {

// Collects the replies of one forwarded stream, at the leader.
class ReplyRecorder {
 public:
  // Longer replies are left out, except a blocking pop's. The limit for commands without a record
  // is low, as otherwise all that a pipeline reads would go to the disks.
  static constexpr size_t kMaxOwnBytes = size_t{1} << 20;
  static constexpr size_t kMaxEarlierBytes = 256;
  static constexpr size_t kMaxAllEarlierBytes = size_t{2} << 20;  // kept for one record

  explicit ReplyRecorder(const RecordLog& log) : log_(log) {}

  // The client's node has the replies before `oldest_unanswered`. 0: this command's reply must not
  // be recorded.
  void command_begins(uint64_t sequence, uint64_t oldest_unanswered);
  // Returns the replies to store in the current command's record: the kept ones, and `reply` unless
  // it has more than `longest` bytes.
  std::string take_with(std::string_view reply, size_t longest);
  // Keeps the reply for the next record, unless take_with() has seen it.
  void keep(std::string_view reply);

 private:
  struct Earlier {
    uint64_t sequence = 0;
    LogFence fence;
    std::string reply;
    size_t bytes() const { return sizeof(Earlier) + reply.size(); }
  };

  const RecordLog& log_;
  uint64_t sequence_ = 0;
  bool wants_reply_ = false;
  std::deque<Earlier> earlier_;
  size_t earlier_bytes_ = 0;
};

}  // namespace kvorum::server
