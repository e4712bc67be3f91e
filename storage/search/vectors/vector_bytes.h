// A vector as an index stores it, and as hashes and queries have it: its elements one after the
// other, little-endian. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/search/vectors/vector_field.h"

namespace kvorum::search {

// `value`: of a hash's field, or a JSON array. After an error `out` may have a part of it.
absl::Status append_vector(const VectorField& field, std::string_view value, bool is_json,
                           std::string& out);

}  // namespace kvorum::search
