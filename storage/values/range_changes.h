// The changes that remove many rows without naming them, so that a short record can free a full
// node. Since version 16. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::storage {

// A whole CollectionChange::kTakeRange. take_exchanged_range() reads it behind its kind.
[[nodiscard]] std::string encode_taken_range(uint64_t rank, uint64_t count);

// The first `count` rows of a list that are equal to `element`, or the last ones.
struct EqualElements {
  uint64_t count = 0;
  bool from_end = false;
  std::string_view element = {};
};
// A whole CollectionChange::kTakeEqual.
[[nodiscard]] std::string encode_equal_elements(const EqualElements& equal);
// `change`: behind its kind. False if it is not well-formed.
[[nodiscard]] bool parse_equal_elements(std::string_view change, EqualElements& equal);

}  // namespace kvorum::storage
