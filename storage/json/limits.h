// The limits of documents and paths.
#pragma once

#include <cstddef>

#include "absl/status/status.h"

namespace kvorum::json {

inline constexpr size_t kMaxTextBytes = size_t{64} << 20;
inline constexpr size_t kMaxDepth = 128;  // arrays and objects inside each other

inline constexpr size_t kMaxPathParts = 16384;  // selectors and conditions
inline constexpr size_t kMaxFilterDepth = 32;   // filters and parentheses inside each other
// Each step of a path such as $..*..*..* multiplies the matches and the work.
inline constexpr size_t kMaxMatches = size_t{1} << 22;
constexpr size_t max_scanned_bytes(size_t document_bytes) {
  return (size_t{64} << 20) + 32 * document_bytes;
}

inline absl::Status too_long_error() {
  return absl::OutOfRangeError("the document would be longer than 64 MiB");
}
inline absl::Status too_deep_error() {
  return absl::OutOfRangeError("the document would be nested deeper than 128 levels");
}

}  // namespace kvorum::json
