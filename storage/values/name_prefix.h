// The rows whose names begin alike, among rows that are sorted by name. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/values/elements.h"

namespace kvorum::storage {

// The least name above all that begin with `prefix`; nullopt if there is none.
[[nodiscard]] inline std::optional<std::string> name_after_prefix(std::string_view prefix) {
  std::string name(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  if (name.empty()) return std::nullopt;
  name.back() = static_cast<char>(static_cast<uint8_t>(name.back()) + 1);
  return name;
}

[[nodiscard]] inline Elements::Place place_after_prefix(const Elements& rows,
                                                        std::string_view prefix) {
  const std::optional<std::string> name = name_after_prefix(prefix);
  return name.has_value() ? rows.lower_bound(*name) : rows.end();
}

}  // namespace kvorum::storage
