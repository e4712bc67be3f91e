// Identifies a pub/sub message of a forwarded command that makes no record, such as PUBLISH. The
// command is sent again if the leader is lost, and nodes use this id to drop duplicates.
#pragma once

#include <cstdint>

namespace kvorum::server {

struct MessageId {
  uint64_t publisher = 0;  // one client, unique across nodes and restarts; 0: the message has no id
  uint64_t serial = 0;     // of the command; rises for each publisher
  uint32_t index = 0;      // among the messages of that command
};

struct PublisherState {
  bool has_published = false;    // to other nodes, ever
  MessageId message_id;          // of the next message that the running command publishes
  uint64_t awaited_message = 0;  // the Gate::message of the running command's reply
};

}  // namespace kvorum::server
