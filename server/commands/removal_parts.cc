#include "server/commands/removal_parts.h"

#include <utility>

#include "server/engine/keys/key_access.h"
#include "server/engine/node.h"
#include "server/engine/session/multi.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

namespace {

// Fits into the smallest max-record-bytes.
constexpr uint64_t kRemovalPartBytes = 512 << 10;

// Transactions, scripts and ONCE promise all or nothing, and a region sends whole records.
bool may_take_parts(CommandContext& context) {
  Node& node = context.node;
  const bool has_limit =
      context.keys.guards_memory() || node.options().values().smallest_witness_bytes != 0;
  return has_limit && !context.session.inside.any() && !context.session.has_request_id &&
         !node.clock().replays() && !node.region_status().active;
}

}  // namespace

RemovalParts RemovalParts::of_names(CommandContext& context, resp::Arguments names) {
  uint64_t bytes = 0;
  for (const std::string_view name : names) bytes += removal_bytes(name);
  return {context, bytes > kRemovalPartBytes && bytes < kMaxTransactionBytes &&
                       may_take_parts(context) && !context.keys.record_fits_removal(bytes) &&
                       context.keys.heap_fits_removal(bytes)};
}

// A record and its undo are copied when they grow, so in one piece they need twice their size.
RemovalParts RemovalParts::of_found(CommandContext& context, uint64_t keys, uint64_t bytes) {
  const uint64_t with_undo = bytes + keys * MemoryGuard::kUndoStepBytes;
  return {context, bytes > kRemovalPartBytes && may_take_parts(context) &&
                       !(context.keys.record_fits_removal(bytes) &&
                         context.keys.heap_fits_removal(2 * with_undo))};
}

// Many of the names may not exist. So the first part is as long as any write may be.
bool RemovalParts::seal_if_full(uint64_t bytes) {
  const bool is_full =
      bytes > context_.keys.room_in_record() ||
      (sealed_bytes_ != 0 && context_.node.log().open_bytes() >= kRemovalPartBytes);
  if (!is_full || context_.keys.refused()) return false;
  sealed_bytes_ += context_.node.log().open_bytes();
  context_.keys.seal_part();
  // All parts go into one frame of the WAL, whose length is limited.
  if (sealed_bytes_ >= kMaxTransactionBytes) context_.keys.refuse(kNoRoomToWork);
  return true;
}

resp::Arguments RemovalParts::take_batch(resp::Arguments& names) const {
  if (!in_parts_) return std::exchange(names, resp::Arguments());
  size_t count = 0;
  for (uint64_t bytes = 0; count < names.size(); ++count) {
    bytes += removal_bytes(names[count]);
    if (count != 0 && bytes > kRemovalPartBytes) break;
  }
  return std::exchange(names, names.subspan(count)).first(count);
}

}  // namespace kvorum::server
