// The report of a value that has lost to another region's concurrent write. Pure, any thread.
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
  int database = 0;
  std::string_view key = {};
  std::optional<std::string_view> element = {};  // nullopt: the whole key
  RegionStamp loser = {};
  RegionStamp winner = {};  // zeros: no winner, the change failed when it was replayed
  // The type of the value that the losing region had; nullopt if it had none.
  std::optional<ValueType> type = {};
  std::string_view value = {};  // a string's bytes, or rows
  bool truncated = false;       // the key, element or value was cut short
};

[[nodiscard]] std::string encode(const Conflict& conflict);
[[nodiscard]] std::optional<Conflict> decode_conflict(std::string_view bytes);

}  // namespace kvorum::storage
