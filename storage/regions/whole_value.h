// A key's whole value as one effect. Belongs to the loop, as entries do.
#pragma once

#include <string>

#include "storage/keyspace/entry.h"
#include "storage/regions/value_diff.h"

namespace kvorum::storage {

// A set that gives the target the entry's value and expiry. It points into the entry or into
// `rows`, which must be empty.
[[nodiscard]] Effect set_of_whole_value(const Entry& entry, EffectTarget target, std::string& rows);

}  // namespace kvorum::storage
