// Collections as plain containers, and random changes of them.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/values/elements.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

struct ModelElement {
  std::string name;
  std::string value = {};
  double score = 0;
  ExpiryMs expiry_ms = 0;
};
using ModelCollection = std::vector<ModelElement>;

ModelCollection parse_rows(ValueType type, std::string_view rows);
// In one order, whatever that of the elements is: hashes and sets by name, sorted sets by score.
std::string print_rows(ValueType type, ModelCollection elements);

// The rows of a collection in the order of print_rows().
std::string model_rows(ValueType type, const Elements& elements);
// What a change makes of such rows.
std::string change_rows(ValueType type, std::string_view rows, std::string_view change);
// `below(n)`: a random number below n. A few names, so that they meet; some values are long.
std::string random_change(ValueType type, uint64_t size,
                          const std::function<uint64_t(uint64_t)>& below);

}  // namespace kvorum::storage
