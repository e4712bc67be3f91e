#include "server/engine/recorded_replies.h"

#include <utility>

#include "server/engine/record_log.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::server {

void ReplyRecorder::command_begins(uint64_t sequence, uint64_t oldest_unanswered) {
  sequence_ = sequence;
  wants_reply_ = oldest_unanswered != 0;
  while (!earlier_.empty() && earlier_.front().sequence < oldest_unanswered) earlier_.pop_front();
}

void ReplyRecorder::keep(std::string_view reply) {
  if (reply.empty() || !std::exchange(wants_reply_, false)) return;
  if (reply.size() > kMaxEarlierBytes || earlier_.size() == kMaxEarlier) return;
  earlier_.push_back({sequence_, log_.undone_records(), std::string(reply)});
}

std::string ReplyRecorder::take_with(std::string_view reply) {
  std::string replies;
  const auto add = [&](uint64_t sequence, std::string_view bytes) {
    storage::append_varint(sequence_ - sequence, replies);
    storage::append_sized(bytes, replies);
  };
  for (const Earlier& each : earlier_) {
    // Otherwise it may show a write that was undone because the disk was full.
    if (each.undone_records == log_.undone_records()) add(each.sequence, each.reply);
  }
  earlier_.clear();
  if (!reply.empty() && std::exchange(wants_reply_, false) && reply.size() <= kMaxOwnBytes) {
    add(sequence_, reply);
  }
  return replies;
}

std::optional<RecordedReply> take_recorded_reply(std::string_view& replies) {
  RecordedReply reply;
  if (!storage::take_varint(replies, reply.commands_before) ||
      !storage::take_sized(replies, reply.bytes)) {
    return std::nullopt;
  }
  return reply;
}

}  // namespace kvorum::server
