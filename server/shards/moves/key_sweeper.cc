#include "server/shards/moves/key_sweeper.h"

#include "storage/shards/slot_keys.h"

namespace kvorum::server {

bool KeySweeper::tick(const storage::Arrival* incoming) {
  // Clients' writes queue behind these records, and a commit frees all their entries at once.
  constexpr uint64_t kBacklogBytes = 4 << 20;
  TaskContext& task = parts_.context.task;
  const storage::ShardMap* const map = parts_.serving_map();
  if (map == nullptr || !map->hides_keys || !parts_.keeper.may_change() || !task.may_write({}))
    return false;
  const storage::SlotSet kept =
      kept_slots(*map) | (incoming != nullptr ? incoming->slots : storage::SlotSet());
  const storage::SlotSet unwanted = ~kept;
  uint64_t left = keys_in_slots(task.keyspace(), unwanted);
  if (left == 0 && kept == map->slots_of(map->self))
    parts_.keeper.change([](storage::ShardMap& next) { next.hides_keys = false; });
  if (left == 0) return false;
  TimeSlice time(task.budget, kMoveSliceUs);
  do {
    for (const storage::Entry* const entry : scan_slots(task.keyspace(), unwanted, cursor_)) {
      task.changes.apply_here({.kind = storage::EffectKind::kDelete, .key = entry->key()});
      --left;
      if (task.log.open_bytes() >= kLongRecordBytes) task.changes.seal();
    }
  } while (left > 0 && !time.over_now());
  task.changes.seal();
  return task.log.uncommitted_bytes() < kBacklogBytes;
}

}  // namespace kvorum::server
