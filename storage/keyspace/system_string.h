// Reads a string of the system database.
#pragma once

#include <string_view>

#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

// Empty if there is no such string.
[[nodiscard]] inline std::string_view system_string(const Keyspace& keyspace,
                                                    std::string_view key) {
  const Entry* const entry = keyspace.find(kSystemDatabase, key);
  return entry != nullptr && entry->type() == ValueType::kString ? entry->string()
                                                                 : std::string_view();
}

}  // namespace kvorum::storage
