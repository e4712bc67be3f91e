// What a key can hold, and what every value has besides its bytes.
#pragma once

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
};

// Milliseconds since the Unix epoch; 0 means the key does not expire.
using ExpiryMs = int64_t;

}  // namespace kvorum::storage
