// Copies long bytes out of a buffer that is not needed afterwards, and gives the buffer's pages
// back to the system on the way. So the bytes are resident once, not twice. Any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvorum::base {

// Fewer bytes are only copied.
inline constexpr size_t kLeastErasedBytes = size_t{8} << 20;

// Like append_long(). Afterwards the contents of `bytes` are undefined, but their memory stays
// valid. REQUIRES: they are on the heap or in a private mapping, and nobody reads them again.
void append_and_erase(std::string& out, std::string_view bytes);
// The same, like copy_of_long().
[[nodiscard]] std::string copy_and_erase(std::string_view bytes);

}  // namespace kvorum::base
