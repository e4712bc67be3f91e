// Empties strings and vectors and frees their memory, which clear() and "= {}" do not. Any thread.
#pragma once

#include <cstddef>
#include <utility>

namespace kvorum::base {

// Also for a struct that holds buffers.
template <typename Buffer>
void clear_and_free(Buffer& buffer) {
  [[maybe_unused]] const Buffer old = std::exchange(buffer, Buffer());
}

// Keeps the memory for the next use, unless there is room for more than `kept_capacity` elements:
// one long value must not cost its size for ever.
template <typename Buffer>
void clear_for_reuse(Buffer& buffer, size_t kept_capacity) {
  buffer.clear();
  if (buffer.capacity() > kept_capacity) buffer.shrink_to_fit();
}

}  // namespace kvorum::base
