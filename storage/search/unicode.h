// Letters of UTF-8 text. A byte that belongs to no letter stays as it is. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvorum::search {

void make_lower(std::string& text);
[[nodiscard]] std::string to_lower(std::string_view text);
// For sorting. Unlike the lower case, it makes "ss" of "ß".
[[nodiscard]] std::string fold_case(std::string_view text);

// REQUIRES: the text is not empty.
[[nodiscard]] size_t first_letter_bytes(std::string_view text);

}  // namespace kvorum::search
