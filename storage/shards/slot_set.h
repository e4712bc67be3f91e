// Sets of hash slots. Pure.
#pragma once

#include <bitset>
#include <cstddef>
#include <string>
#include <vector>

#include "storage/keyspace/hash_slot.h"

namespace kvorum::storage {

using SlotSet = std::bitset<kHashSlots>;

struct SlotRange {
  size_t first = 0, last = 0;  // both belong to it
  bool operator==(const SlotRange&) const = default;
};

void add_slots(SlotRange range, SlotSet& slots);
// Ascending, and as long as possible.
[[nodiscard]] std::vector<SlotRange> ranges_of(const SlotSet& slots);
// "0-99 512", as CLUSTER NODES has it.
[[nodiscard]] std::string slots_text(const SlotSet& slots);
// For an error: "slot 512", or "slots 0-99 512". A long list is cut. REQUIRES: slots.any().
[[nodiscard]] std::string name_slots(const SlotSet& slots);

}  // namespace kvorum::storage
