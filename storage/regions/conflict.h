// A value that has lost, as its region reports it and as all regions list it. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/regions/version_vector.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

// The strings point into the caller's bytes.
struct Conflict {
  uint8_t database = 0;
  std::string_view key = {};
  std::optional<std::string_view> element = {};  // nullopt: the whole key
  RegionStamp loser = {};
  RegionStamp winner = {};  // zeros: the change was refused
  // Of what the loser showed; nullopt: it showed nothing.
  std::optional<ValueType> type = {};
  std::string_view value = {};  // a string's bytes, or rows
  bool truncated = false;       // key, element or value
};

[[nodiscard]] std::string encode(const Conflict& conflict);
[[nodiscard]] std::optional<Conflict> decode_conflict(std::string_view bytes);

}  // namespace kvorum::storage
