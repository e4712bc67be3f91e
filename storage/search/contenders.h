// Picks from a page's matches the few that may enter a Ranking, by the columns alone. The others
// cost neither a Result nor a step in the heap. One thread.
#pragma once

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "storage/search/document_page.h"

namespace kvorum::search {

// Stands for a match's place in an order. Of two keys that differ, the lower one comes first.
struct RankKey {
  static constexpr uint64_t kWithoutValue = UINT64_MAX;

  static uint64_t of_number(double number, bool descending) {
    if (std::isnan(number)) return kWithoutValue;
    const auto bits = std::bit_cast<uint64_t>((descending ? -number : number) + 0.0);  // never -0
    return bits >> 63 != 0 ? ~bits : bits | uint64_t{1} << 63;
  }
  // By its first seven bytes.
  static uint64_t of_text(std::string_view text, bool descending) {
    uint64_t front = 0;
    for (size_t i = 0; i < std::min<size_t>(text.size(), 7); ++i)
      front |= uint64_t{static_cast<uint8_t>(text[i])} << (48 - 8 * i);
    return descending ? (uint64_t{1} << 56) - front : front;
  }
  auto operator<=>(const RankKey&) const = default;

  uint64_t value = kWithoutValue, age = UINT64_MAX;
};

class Contenders {
 public:
  struct Contender {
    RankKey key;
    DocumentNumber document = 0;
  };

  // Leaves out the matches that come after `bar`, or after `wanted` others. The two functions give
  // the parts of a document's key. Valid until the next call. REQUIRES: wanted > 0.
  template <class ValueOf, class AgeOf>
  std::span<const Contender> pick(const DocumentPage& matches, RankKey bar, uint64_t wanted,
                                  ValueOf value_of, AgeOf age_of) {
    kept_.clear();
    matches.for_each([&](DocumentNumber document) {
      const uint64_t value = value_of(document);
      if (value > bar.value) return;
      if (const RankKey key = {value, age_of(document)}; key <= bar)
        kept_.push_back({key, document});
    });
    if (kept_.size() / 2 <= wanted) return kept_;
    const auto last = kept_.begin() + static_cast<ptrdiff_t>(wanted - 1);
    std::ranges::nth_element(kept_, last, {}, &Contender::key);
    std::erase_if(kept_, [key = last->key](const Contender& each) { return each.key > key; });
    return kept_;
  }

 private:
  std::vector<Contender> kept_;
};

}  // namespace kvorum::search
