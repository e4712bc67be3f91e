// The limits of documents and paths.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>

#include "absl/status/status.h"

namespace kvorum::json {

inline constexpr size_t kMaxTextBytes = size_t{64} << 20;
inline constexpr size_t kMaxDepth = 128;  // arrays and objects inside each other

inline constexpr size_t kMaxPathParts = 16384;    // selectors and conditions
inline constexpr size_t kMaxConditionDepth = 32;  // conditions and parentheses inside each other
// Each step of a path such as $..*..*..* multiplies the matches and the work.
inline constexpr size_t kMaxMatches = size_t{1} << 22;
constexpr size_t max_scanned_bytes(size_t document_bytes) {
  return (size_t{64} << 20) + 32 * document_bytes;
}

inline constexpr size_t kMaxPatternBytes = 4096;
// A string's length times the instructions of a pattern. Nothing can interrupt one search.
inline constexpr size_t kMaxSearchWork = size_t{1} << 25;

// Is asked before so many bytes are allocated. False ends the work with no_memory_error().
using MayAllocate = std::function<bool(size_t bytes)>;
inline bool any_memory(size_t /*bytes*/) { return true; }

// Whether the vector or string may get `more` elements.
template <class Container>
bool may_grow(const Container& container, size_t more, const MayAllocate& may_allocate) {
  const size_t size = container.size() + more;
  return size <= container.capacity() ||
         may_allocate(std::max(size, 2 * container.capacity()) * sizeof(container[0]));
}

inline absl::Status no_memory_error() { return absl::ResourceExhaustedError("out of memory"); }
inline absl::Status too_long_error() {
  return absl::OutOfRangeError("the document would be longer than 64 MiB");
}
inline absl::Status too_deep_error() {
  return absl::OutOfRangeError("the document would be nested deeper than 128 levels");
}

}  // namespace kvorum::json
