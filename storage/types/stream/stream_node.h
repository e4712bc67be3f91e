// Where Redis would begin a new node of a stream (StreamNode). Clients see that in how much a trim
// with `~` leaves. Pure functions, any thread.
#pragma once

#include <cstdint>

#include "storage/types/stream/stream_rows.h"

namespace kvorum::storage {

// stream-node-max-entries and stream-node-max-bytes; 0: no limit.
struct StreamNodeLimits {
  uint64_t entries = 100;
  uint64_t bytes = 4096;
};

// True: the node gets a row of its own, and the entry goes into a new, empty one.
[[nodiscard]] bool is_full(const StreamNode& node, const NewStreamEntry& entry,
                           const StreamNodeLimits& limits);
void add_to_node(const NewStreamEntry& entry, StreamNode& node);

}  // namespace kvorum::storage
