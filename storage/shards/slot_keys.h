// Finds the keys of some slots. There is no index by slot, which would cost every key memory.
// Belongs to the loop, as the keyspace does.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/keyspace/keyspace.h"
#include "storage/shards/slot_set.h"

namespace kvorum::storage {

[[nodiscard]] uint64_t keys_in_slots(const Keyspace& keyspace, const SlotSet& slots);
// Looks at a few keys of database 0 from `cursor` on, and moves that as Keyspace::scan() does.
[[nodiscard]] std::vector<const Entry*> scan_slots(const Keyspace& keyspace, const SlotSet& slots,
                                                   uint64_t& cursor);

}  // namespace kvorum::storage
