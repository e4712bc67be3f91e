#include "server/engine/log/recorded_replies.h"

#include <utility>

#include "storage/log/record_output.h"

namespace kvorum::server {

void ReplyRecorder::command_begins(uint64_t sequence, uint64_t oldest_unanswered) {
  sequence_ = sequence;
  wants_reply_ = oldest_unanswered != 0;
  for (; !earlier_.empty() && earlier_.front().sequence < oldest_unanswered; earlier_.pop_front()) {
    earlier_bytes_ -= earlier_.front().bytes();
  }
}

void ReplyRecorder::keep(std::string_view reply) {
  if (reply.empty() || !std::exchange(wants_reply_, false)) return;
  if (reply.size() > kMaxEarlierBytes || earlier_bytes_ >= kMaxAllEarlierBytes) return;
  earlier_.push_back({sequence_, LogFence(log_), std::string(reply)});
  earlier_bytes_ += earlier_.back().bytes();
}

std::string ReplyRecorder::take_with(std::string_view reply, size_t longest) {
  std::string replies;
  for (const Earlier& each : earlier_) {
    // It may show a write that was undone because the disk was full.
    if (!each.fence.nothing_undone()) continue;
    storage::append_reply({sequence_ - each.sequence, each.reply}, replies);
  }
  earlier_.clear();
  earlier_bytes_ = 0;
  if (!reply.empty() && std::exchange(wants_reply_, false) && reply.size() <= longest) {
    storage::append_reply({0, reply}, replies);
  }
  return replies;
}

}  // namespace kvorum::server
