#include "storage/shards/slot_set.h"

#include "base/text.h"

namespace kvorum::storage {

void add_slots(SlotRange range, SlotSet& slots) {
  slots |= (~SlotSet() >> (kHashSlots - 1 - (range.last - range.first))) << range.first;
}

std::vector<SlotRange> ranges_of(const SlotSet& slots) {
  std::vector<SlotRange> ranges;
  for (size_t slot = 0; slot < kHashSlots; ++slot) {
    if (!slots[slot]) continue;
    if (slot == 0 || !slots[slot - 1]) ranges.push_back({slot, slot});
    ranges.back().last = slot;
  }
  return ranges;
}

std::string slots_text(const SlotSet& slots) {
  std::string text;
  for (const auto [first, last] : ranges_of(slots)) {
    text += base::concat(text.empty() ? "" : " ", first);
    if (last != first) text += base::concat("-", last);
  }
  return text;
}

std::string name_slots(const SlotSet& slots) {
  constexpr size_t kShownBytes = 40;
  const std::string text = slots_text(slots);
  const size_t cut = text.find(' ', kShownBytes);
  return base::concat(slots.count() == 1 ? "slot " : "slots ", text.substr(0, cut),
                      cut == std::string::npos ? "" : " and more");
}

}  // namespace kvorum::storage
