// Helpers for commands that remove entries from the middle of a stream. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "server/commands/stream/access.h"

namespace kvorum::server {

// What becomes of an entry that groups still refer to.
enum class References : uint8_t {
  kKeep,     // KEEPREF: the entry is removed, but stays pending
  kDelete,   // DELREF: the entry is removed, also from the pending lists
  kRespect,  // ACKED: the entry is kept
};
[[nodiscard]] std::optional<References> parse_references(std::string_view word);

// The ID up to which entries were delivered to every group; kMaxStreamId if there is no group.
[[nodiscard]] StreamId delivered_to_all(const Stream& stream);
// Visits the pending entries of all groups with an ID from `first` to `last`.
void visit_pending(const Stream& stream, StreamId first, StreamId last,
                   absl::FunctionRef<void(const StreamPending&)> visit);

// Removes the stream nodes that lose their last entry, and stores `head`. If the open (newest) node
// is removed, the last remaining one is reopened. `ids`: the removed entries, sorted. The first
// `gone_nodes` go too, and their entries are not among the `ids`.
void take_emptied_nodes(const Stream& stream, const std::vector<StreamId>& ids,
                        storage::StreamHead head, StreamEdit& edit, uint64_t gone_nodes = 0);

// True if naming `count` pending entries would make the record too long: see must_log_range().
[[nodiscard]] bool must_log_pending_as_range(const CommandContext& context, std::string_view group,
                                             uint64_t count);
// Takes the pending entries of all groups whose entries are in the stream, up to `last`.
void take_references(const CommandContext& context, const Stream& stream, StreamId last,
                     StreamEdit& edit);

}  // namespace kvorum::server
