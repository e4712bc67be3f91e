// Published messages as bytes, many in one message between nodes (peer::Messages).
// docs/internals/replication.md has the format. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/session/message_id.h"
#include "storage/disk/types.h"

namespace kvorum::server::peer {

// The views point into the bytes, or into the sender's memory.
struct PackedMessage {
  std::string_view channel, text;  // the channel as PubSub::fanned_out_name() has it
  // With `number`: the record that has this message too, and its place there, from 1. Without: the
  // end of the leader's log when it was published; zero if a follower has sent it.
  storage::Position record;
  uint32_t number = 0;
  MessageId id;
};

void append_message(const PackedMessage& message, std::string& out);
// From the front of `bytes`. False: there is none, or it is malformed.
[[nodiscard]] bool take_message(std::string_view& bytes, PackedMessage& message);

}  // namespace kvorum::server::peer
