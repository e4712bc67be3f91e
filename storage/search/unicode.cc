#include "storage/search/unicode.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"

namespace kvorum::search {
namespace {

constexpr size_t kLongestLetter = 4;

// append(letter, out) gives a letter's replacement, which for ASCII is its lower case.
void replace_letters(std::string& text, auto append) {
  unsigned all_bits = 0;
  for (char& c : text) {
    all_bits |= static_cast<unsigned char>(c);
    c = base::lower(c);
  }
  if (all_bits < 0x80) return;
  std::string replaced;
  base::LongLoop loop;
  for (std::string_view rest = text; !rest.empty(); loop.step()) {
    const auto [letter, bytes] = decode_letter(rest);
    letter < 0 ? replaced.push_back(rest.front()) : append(letter, replaced);
    rest.remove_prefix(bytes);
  }
  text = std::move(replaced);
}

}  // namespace

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

void make_lower(std::string& text) {
  replace_letters(text, [](utf8proc_int32_t letter, std::string& out) {
    append_letter(utf8proc_tolower(letter), out);
  });
}

std::string fold_case(std::string_view text) {
  std::string folded(text);
  replace_letters(folded, [](utf8proc_int32_t letter, std::string& out) {
    std::array<utf8proc_int32_t, 3> letters{};  // Unicode folds none to more
    int unused_class = 0;
    const utf8proc_ssize_t count = utf8proc_decompose_char(
        letter, letters.data(), std::ssize(letters), UTF8PROC_CASEFOLD, &unused_class);
    CHECK(count > 0 && count <= std::ssize(letters));
    for (const utf8proc_int32_t each : letters | std::views::take(count)) append_letter(each, out);
  });
  return folded;
}

std::string to_lower(std::string_view text) {
  std::string lower(text);
  make_lower(lower);
  return lower;
}

void append_letter(int32_t code_point, std::string& out) {
  std::array<utf8proc_uint8_t, kLongestLetter> encoded{};
  out.append(encoded.begin(), encoded.begin() + utf8proc_encode_char(code_point, encoded.data()));
}

size_t start_of_letter(std::string_view text, size_t at) {
  for (size_t back = 1; back < kLongestLetter && back <= at; ++back) {
    if (first_letter_bytes(text.substr(at - back)) > back) return at - back;
  }
  return at;
}

DecodedLetter decode_letter(std::string_view text) {
  utf8proc_int32_t letter = -1;
  const utf8proc_ssize_t bytes = utf8proc_iterate(
      reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
      static_cast<utf8proc_ssize_t>(std::min(text.size(), kLongestLetter)), &letter);
  return bytes > 0 ? DecodedLetter{letter, static_cast<size_t>(bytes)} : DecodedLetter();
}

}  // namespace kvorum::search
