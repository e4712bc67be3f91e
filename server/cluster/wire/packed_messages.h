// The wire encoding of Pub/Sub messages, many in one message between nodes (peer::Messages).
// docs/internals/replication.md has the format. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/engine/session/message_id.h"
#include "storage/disk/types.h"

namespace kvorum::server::peer {

// The views point into the bytes, or into the sender's memory.
struct PackedMessage {
  std::string_view channel, text;  // the channel as PubSub::fanned_out_name() has it
  // If `number` > 0, this is message `number` of the log record `record`. Otherwise `record` is the
  // end of the leader's log at the time of publishing, or zero if a follower sent the message.
  storage::Position record;
  uint32_t number = 0;
  MessageId id;
};

// Takes the place of a message, and says that earlier ones may be missing. Release 0.7.0 skips it,
// as it knows no such kind of channel.
struct Gap {
  static constexpr std::string_view kChannel = "g";

  // The node whose subscribers have missed messages. kNobody: all have missed another shard's.
  storage::NodeId node = storage::kNobody;
  int64_t age_us = 0;  // of the newest missed message
};
std::string text_of(const Gap& gap);
// Nothing if it is no gap.
std::optional<Gap> gap_in(const PackedMessage& message);

void append_message(const PackedMessage& message, std::string& out);
// Decodes and removes one message from the front of `bytes`. False: none is left, or malformed.
[[nodiscard]] bool take_message(std::string_view& bytes, PackedMessage& message);

}  // namespace kvorum::server::peer
