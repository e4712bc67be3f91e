// Which fields of a hash a change names or removes. Belongs to the node's loop.
#pragma once

#include <string_view>
#include <vector>

#include "storage/keyspace/entry.h"
#include "storage/values/field_expiry.h"

namespace kvorum::storage {

// The names are ordered by expiry time, and valid until the hash changes.
[[nodiscard]] std::vector<std::string_view> names_of_due_fields(const Entry& hash,
                                                                const DueFields& due);

// `old`: the key's entry before the change, or null. The result points into `old` and `change`.
// REQUIRES: is_change(ValueType::kHash, change).
[[nodiscard]] std::vector<std::string_view> changed_fields(const Entry* old,
                                                           std::string_view change);

}  // namespace kvorum::storage
