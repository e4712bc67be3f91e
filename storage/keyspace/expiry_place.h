// A place in an ExpiryIndex that stays valid when entries come and go. Plain value.
#pragma once

#include <compare>
#include <cstdint>

#include "storage/values/value_type.h"

namespace kvorum::storage {

struct ExpiryPlace {
  ExpiryMs expiry_ms = INT64_MIN;
  uint32_t tag = 0;
  auto operator<=>(const ExpiryPlace&) const = default;
};

}  // namespace kvorum::storage
