#include "storage/shards/slot_set.h"

#include "base/text.h"

namespace kvorum::storage {

void add_slots(SlotRange range, SlotSet& slots) {
  slots |= (~SlotSet() >> (kHashSlots - 1 - (range.last - range.first))) << range.first;
}

std::vector<SlotRange> ranges_of(const SlotSet& slots) {
  std::vector<SlotRange> ranges;
  // These two extensions of libstdc++ look at a word at a time.
  const SlotSet others = ~slots;
  for (size_t first = slots._Find_first(); first < kHashSlots;
       first = slots._Find_next(ranges.back().last))
    ranges.push_back({first, others._Find_next(first) - 1});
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
