// What a key can hold, and what every value has besides its bytes.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvorum::storage {

// The numbers are part of the record and snapshot formats.
enum class ValueType : uint8_t {
  kString = 0,
  kHash = 1,
  kSet = 2,
  kList = 3,
  kSortedSet = 4,
  kStream = 5,
  kDocument = 6,
  kFilter = 7,
  kSuggestions = 8,
};
inline constexpr size_t kValueTypeCount = 9;
static_assert(kValueTypeCount <= 16, "entries, snapshots and digests have four bits for a type");

[[nodiscard]] constexpr bool is_known(ValueType type) {
  return static_cast<size_t>(type) < kValueTypeCount;
}
// Strings and collections. For the others see type_table.h.
[[nodiscard]] constexpr bool is_built_in(ValueType type) { return type <= ValueType::kSortedSet; }

// Milliseconds since the Unix epoch; 0 means the key does not expire.
using ExpiryMs = int64_t;

}  // namespace kvorum::storage
