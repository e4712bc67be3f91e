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

#include "storage/search/matcher.h"
#include "storage/search/ranking.h"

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

  // The context outlives it.
  Contenders(Order order, const Field* sort_field, const QueryContext& context)
      : order_(order), sort_field_(sort_field), context_(context) {}

  // Leaves out the matches that come after `last`, if there is one, or after `wanted` others. Valid
  // until the next call. REQUIRES: wanted > 0; an order by score has scores.
  std::span<const Contender> pick(const DocumentPage& matches, PageScores* scores,
                                  const Result* last, uint64_t wanted);
  void clear() { kept_ = std::vector<Contender>(); }

 private:
  [[nodiscard]] RankKey key_of(const Result& result) const;
  [[nodiscard]] uint64_t age_key(storage::Hlc stamp) const;
  template <class ValueOf>
  std::span<const Contender> pick_by(const DocumentPage& matches, RankKey bar, uint64_t wanted,
                                     ValueOf value_of);

  const Order order_;
  const Field* const sort_field_;
  const QueryContext& context_;
  std::vector<Contender> kept_;
};

}  // namespace kvorum::search
