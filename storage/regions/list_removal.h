// Finds values in a list, for the changes that remove them. Pure, any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "storage/values/elements.h"

namespace kvorum::storage {

// Changes of a list, to be applied in this order.
using ListExchanges = absl::InlinedVector<std::string, 1>;

// What removes each of `rows` once, where it is nearest to that end. Reads the list only as far as
// the last one that it finds, unless one is missing. `effect_bytes`: what an exchange costs by
// itself; fewer bytes between two removals are written again instead.
[[nodiscard]] ListExchanges plan_removal(const Elements& list, std::string_view rows,
                                         bool from_right, size_t effect_bytes);

}  // namespace kvorum::storage
