// Adds white space to normalised text, for people to read. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::json {

struct Layout {
  std::string_view indent;   // once for each level
  std::string_view newline;  // before each child, and after the last
  std::string_view space;    // after each colon

  bool is_compact() const { return indent.empty() && newline.empty() && space.empty(); }
};

// The size of lay_out()'s result, which can be many times that of the text. Takes no memory.
[[nodiscard]] uint64_t laid_out_bytes(std::string_view text, const Layout& layout);
[[nodiscard]] std::string lay_out(std::string_view text, const Layout& layout);

}  // namespace kvorum::json
