// A vector as an index stores it, and as hashes and queries have it: its elements one after the
// other, little-endian. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/search/vectors/vector_field.h"

namespace kvorum::search {

// Of a hash's field.
absl::Status check_vector_blob(const VectorField& field, std::string_view value);
// `value`: a JSON array. After an error `out` may have a part of it.
absl::Status append_json_vector(const VectorField& field, std::string_view value, std::string& out);

}  // namespace kvorum::search
