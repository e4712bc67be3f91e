// Finds values in a list, for the changes that remove them. Pure, any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "storage/values/elements.h"

namespace kvorum::storage {

// Encoded *exchanges*, each of which replaces a range of a list. Apply them in order.
using ListExchanges = absl::InlinedVector<std::string, 1>;

// Plans the removal of the first occurrence of each of `rows`, searching from the left or right.
// Stops reading once all are found. `effect_bytes`: the overhead of one exchange; removals at most
// that far apart share an exchange, which rewrites the rows between them.
[[nodiscard]] ListExchanges plan_removal(const Elements& list, std::string_view rows,
                                         bool from_right, size_t effect_bytes);

}  // namespace kvorum::storage
