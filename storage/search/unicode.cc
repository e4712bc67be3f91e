#include "storage/search/unicode.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::search {
namespace {

constexpr size_t kLongestLetter = 4;

// The code point is -1 for a byte that begins no letter.
std::pair<utf8proc_int32_t, size_t> decode_letter(std::string_view text) {
  utf8proc_int32_t letter = -1;
  const utf8proc_ssize_t bytes = utf8proc_iterate(
      reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
      static_cast<utf8proc_ssize_t>(std::min(text.size(), kLongestLetter)), &letter);
  return bytes > 0 ? std::pair(letter, static_cast<size_t>(bytes)) : std::pair(-1, size_t{1});
}

}  // namespace

void make_lower(std::string& text) {
  unsigned all_bits = 0;
  for (char& c : text) {
    all_bits |= static_cast<unsigned char>(c);
    c = base::lower(c);
  }
  if (all_bits < 0x80) return;
  std::string lower;
  base::LongLoop loop;
  for (std::string_view rest = text; !rest.empty(); loop.step()) {
    const auto [letter, bytes] = decode_letter(rest);
    if (letter < 0) {
      lower += rest.front();
    } else {
      const utf8proc_int32_t small = utf8proc_tolower(letter);
      std::array<utf8proc_uint8_t, kLongestLetter> encoded{};
      const utf8proc_ssize_t size = utf8proc_encode_char(small, encoded.data());
      lower.append(encoded.begin(), encoded.begin() + size);
    }
    rest.remove_prefix(bytes);
  }
  text = std::move(lower);
}

std::string to_lower(std::string_view text) {
  std::string lower(text);
  make_lower(lower);
  return lower;
}

size_t first_letter_bytes(std::string_view text) {
  return static_cast<unsigned char>(text.front()) < 0x80 ? 1 : decode_letter(text).second;
}

}  // namespace kvorum::search
