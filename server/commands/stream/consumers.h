// Records when a stream consumer last asked for entries and last got one. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/commands/stream/access.h"

namespace kvorum::server {

enum class ConsumerVisit : uint8_t {
  kFoundNothing,  // noted only now and then, so that idle workers who poll make few records
  kSeen,
  kActive,  // the consumer has got a new pending entry
};

// Adds the consumer to `edit` if its times need updating. Returns an event only for a new consumer.
storage::CollectionEvent note_consumer(CommandContext& context, const Stream& stream,
                                       std::string_view group, std::string_view name,
                                       ConsumerVisit visit, StreamEdit& edit);

}  // namespace kvorum::server
