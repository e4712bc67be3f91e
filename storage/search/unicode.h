// Letters of UTF-8 text. A byte that belongs to no letter stays as it is. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::search {

[[nodiscard]] bool is_ascii(std::string_view text);
void make_lower(std::string& text);
[[nodiscard]] std::string to_lower(std::string_view text);
// For sorting. Unlike the lower case, it makes "ss" of "ß".
[[nodiscard]] std::string fold_case(std::string_view text);

struct DecodedLetter {
  int32_t code_point = -1;  // -1: a byte that begins no letter
  size_t bytes = 1;
};
// REQUIRES: the text is not empty, as for the two below.
[[nodiscard]] DecodedLetter decode_letter(std::string_view text);
[[nodiscard]] inline DecodedLetter first_letter(std::string_view text) {
  return static_cast<unsigned char>(text.front()) < 0x80 ? DecodedLetter{text.front()}
                                                         : decode_letter(text);
}
[[nodiscard]] inline size_t first_letter_bytes(std::string_view text) {
  return first_letter(text).bytes;
}
void append_letter(int32_t code_point, std::string& out);
// Of the letter to which this byte belongs. REQUIRES: at < text.size().
[[nodiscard]] size_t start_of_letter(std::string_view text, size_t at);

}  // namespace kvorum::search
