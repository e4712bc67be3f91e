#include "storage/shards/slot_keys.h"

#include "base/prefetch.h"
#include "storage/keyspace/table.h"

namespace kvorum::storage {

uint64_t keys_in_slots(const Keyspace& keyspace, const SlotSet& slots) {
  const Table::KeysBySlot& by_slot = keyspace.table(0)->keys_by_slot();
  uint64_t keys = 0;
  for (const auto [first, last] : ranges_of(slots)) {
    for (size_t slot = first; slot <= last; ++slot) keys += by_slot[slot];
  }
  return keys;
}

std::vector<const Entry*> scan_slots(const Keyspace& keyspace, const SlotSet& slots,
                                     uint64_t& cursor) {
  constexpr size_t kKeysAtOnce = 32;
  std::vector<const Entry*> found;
  found.reserve(kKeysAtOnce);
  cursor = keyspace.scan(0, cursor, kKeysAtOnce, [&](const Entry& entry) {
    base::prefetch(&entry);
    found.push_back(&entry);
  });
  std::erase_if(found, [&](const Entry* entry) { return !slots[hash_slot(entry->key())]; });
  return found;
}

}  // namespace kvorum::storage
