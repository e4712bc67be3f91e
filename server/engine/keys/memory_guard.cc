#include "server/engine/keys/memory_guard.h"

#include <algorithm>
#include <utility>

#include "server/engine/host/allocator.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/keys/request_id_usage.h"
#include "server/engine/options/memory_limit.h"
#include "storage/keyspace/script_keys.h"
#include "storage/values/collection.h"

namespace kvorum::server {

namespace {

using storage::Effect;
using storage::EffectKind;

// Only its own type can read the change of a stream or a document, so there the memory decides.
bool is_removal(const Effect& effect, int64_t growth) {
  if (effect.kind == EffectKind::kDelete || effect.kind == EffectKind::kFlush) return true;
  if (effect.kind != EffectKind::kChange) return false;
  return is_built_in(effect.type) ? storage::only_takes(effect.value) : growth <= 0;
}

// A member that is too small for maxmemory is ignored: it must not stop the others' writes.
uint64_t usable_at_smallest(const Options& options) {
  const uint64_t own = usable_memory(options), smallest = options.smallest_member.usable_bytes;
  if (smallest == 0 || options.maxmemory > smallest) return own;
  return own == 0 ? smallest : std::min(own, smallest);
}

}  // namespace

bool MemoryGuard::has_room(uint64_t bytes, bool to_remove) {
  Allocator* const allocator = options_.memory_limit == 0 ? nullptr : host_.allocator();
  if (allocator == nullptr) return true;
  const int64_t taken = allocator->taken_bytes();
  // Looking at the heap takes time. And a snapshot or a slot move may fill it, while usual
  // transactions and scripts have to go on.
  const auto step = static_cast<int64_t>(MemoryBudget::notable_bytes(options_));
  if (!std::exchange(running_.knows_room, true)) running_.room_until = taken + 2 * step;
  const int64_t wanted = taken + static_cast<int64_t>(std::min<uint64_t>(bytes, INT64_MAX / 2));
  if (wanted <= running_.room_until) return true;
  // Work that has only removed so far may use most of the reserve above HeapMarks::full_bytes, or a
  // full node could not be emptied. Before its first change, only the caller knows what it will do.
  constexpr uint64_t kReservePercent = 8;
  const uint64_t extra_bytes = (to_remove || changes() != 0) && only_removes()
                                   ? usable_memory(options_) * kReservePercent / 100
                                   : 0;
  if (!heap_room_.make(bytes, extra_bytes)) return false;
  running_.room_until = wanted + step;
  return true;
}

bool MemoryGuard::may_go_on(uint64_t record_bytes) {
  return has_room(std::max(record_bytes, changes() * kUndoStepBytes));
}

// Options and users have to change at a full node too, and request ids have a limit of their own.
// A copy shares its value until the next start, and a cache has evicted enough by then.
bool MemoryGuard::counts_as_data(const Effect& effect) const {
  if (effect.database == storage::kSystemDatabase)
    return effect.key == storage::kScriptsKey || effect.key == storage::kFunctionsKey;
  return effect.kind != EffectKind::kCopy || !options_.maxmemory_policy.starts_with("allkeys");
}

void MemoryGuard::note_change(const Effect& effect, int64_t growth) {
  Running::Changes& changes = running_.changes;
  ++changes.count;
  // The undo takes as much as a removal frees, so has_room() would never look at the heap.
  running_.freed_bytes += static_cast<uint64_t>(std::max<int64_t>(-growth, 0));
  if (MemoryBudget::is_notable(running_.freed_bytes, options_)) {
    running_.freed_bytes = 0;
    host_.release_free_memory(/*may_wait=*/false);
  }
  // A removal never counts as growth, though even a leaf that shrinks may be divided.
  if (!counts_as_data(effect) || is_removal(effect, growth)) return;
  changes.any_writes = true;
  if (growth <= 0) return;
  changes.any_grows = true;
  unchecked_growth_ += static_cast<uint64_t>(growth);
}

bool MemoryGuard::measure_data(const storage::Keyspace& keyspace, uint64_t record_bytes) {
  // A witness holds a record once, beside its clients' buffers and its recent log.
  const uint64_t of_witness = options_.smallest_witness_bytes;
  if (of_witness != 0 && record_bytes > std::max(of_witness / 4 * 3, options_.max_record_bytes))
    return false;
  const uint64_t usable = usable_at_smallest(options_);
  if (usable == 0) return true;
  const HeapMarks marks = heap_marks(usable);
  const uint64_t most = std::max(marks.tight_bytes, options_.maxmemory) + usable / 50;
  const uint64_t data = keyspace.kept_bytes() - request_id_bytes(keyspace);
  // Other regions, and other leaders, add data that is not noted here. So allow only a little.
  allowed_growth_ = std::min(most - std::min(most, data), usable / 200);
  unchecked_growth_ = 0;
  if (data > most && running_.changes.any_grows) return false;
  // A follower may hold a record twice: while the next one arrives, or as an earlier release does.
  return std::min(data, most) + 2 * record_bytes <= most + marks.full_bytes - marks.tight_bytes;
}

}  // namespace kvorum::server
