// How many keys of each type have values of about each size, for INFO keysizes. The size of a
// string is its bytes, that of a collection its elements. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "storage/values/value_type.h"

namespace kvorum::storage {

class SizeHistogram {
 public:
  // Bin 0 counts size 0, and bin n the sizes in [2^(n-1), 2^n). No value reaches 2^32.
  static constexpr size_t kBins = 33;
  using Bins = std::array<uint64_t, kBins>;

  void add(ValueType type, uint64_t size) { ++count(type, size); }
  void remove(ValueType type, uint64_t size) { --count(type, size); }
  [[nodiscard]] const Bins& bins(ValueType type) const { return bins_[static_cast<size_t>(type)]; }
  [[nodiscard]] bool has(ValueType type) const { return bins(type) != Bins(); }

 private:
  uint64_t& count(ValueType type, uint64_t size) {
    const auto bin = static_cast<size_t>(std::bit_width(size));
    return bins_[static_cast<size_t>(type)][std::min(bin, kBins - 1)];
  }

  std::array<Bins, kValueTypeCount> bins_{};
};

}  // namespace kvorum::storage
