// Reads a document from CBOR, as dumps of Redis 8.8 and later hold it. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace kvorum::json {

// The normalised text (text.h) of exactly one item. Understands JSON's values and little-endian
// typed arrays (RFC 8746, and tag 65536 for bfloat16). Anything else is an error: other tags, byte
// strings, strings in chunks, names that are not strings, and numbers that a document cannot hold.
absl::StatusOr<std::string> text_of_cbor(std::string_view cbor);

}  // namespace kvorum::json
