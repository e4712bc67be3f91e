// Helpers for commands that remove entries from the middle of a stream. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/commands/stream/access.h"

namespace kvorum::server {

// What becomes of an entry that groups still refer to.
enum class References : uint8_t {
  kKeep,     // KEEPREF: the entry is removed, but stays pending
  kDelete,   // DELREF: the entry is removed, also from the pending lists
  kRespect,  // ACKED: the entry is kept
};
[[nodiscard]] std::optional<References> parse_references(std::string_view word);

// The open (newest) node has lost its last entry, and so have all behind the first `left` nodes.
// The last of those becomes the open one.
void reopen_node(const Stream& stream, uint64_t left, storage::StreamHead& head, StreamEdit& edit);
// Removes the stream nodes that lose their last entry, and stores `head`. `ids`: the removed
// entries, sorted.
void take_emptied_nodes(const Stream& stream, const std::vector<StreamId>& ids,
                        storage::StreamHead head, StreamEdit& edit);

// True if naming `count` pending entries would make the record too long: see must_log_range().
[[nodiscard]] bool must_log_pending_as_range(const CommandContext& context, std::string_view group,
                                             uint64_t count);
// Takes the pending entries of all groups whose entries are in the stream, up to `last`.
// REQUIRES: the stream has an entry.
void take_references(const CommandContext& context, const Stream& stream, StreamId last,
                     StreamEdit& edit);

}  // namespace kvorum::server
