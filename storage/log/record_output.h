// The replies and messages in a record (RecordOutput), one by one. docs/internals/wal-format.md has
// the bytes. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {

struct RecordedReply {
  uint64_t commands_before = 0;  // 0: of the command that has made the record
  std::string_view bytes;
};

struct RecordedMessage {
  // The channel of a last entry that stands for the messages which did not fit. Its text is their
  // count, in decimal.
  static constexpr std::string_view kOmitted = "g";

  std::string_view channel;  // with the prefix `c`, or `s` for a shard channel
  std::string_view text;
};

inline void append_reply(const RecordedReply& reply, std::string& replies) {
  append_varint(reply.commands_before, replies);
  append_sized(reply.bytes, replies);
}

inline void append_message(const RecordedMessage& message, std::string& messages) {
  append_sized(message.channel, messages);
  append_sized(message.text, messages);
}

// Both take from the front. nullopt: at the end, or the rest is malformed.
inline std::optional<RecordedReply> take_reply(std::string_view& replies) {
  RecordedReply reply;
  if (take_varint(replies, reply.commands_before) && take_sized(replies, reply.bytes)) return reply;
  return std::nullopt;
}

inline std::optional<RecordedMessage> take_message(std::string_view& messages) {
  RecordedMessage message;
  if (take_sized(messages, message.channel) && take_sized(messages, message.text)) return message;
  return std::nullopt;
}

}  // namespace kvorum::storage
