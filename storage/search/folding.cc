#include "storage/search/folding.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>
#include <span>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

using CodePoints = absl::InlinedVector<utf8proc_int32_t, 64>;

// A longer run of letters becomes several words. The library sorts marks in quadratic time.
constexpr size_t kLongestRunBytes = 255;

// Letters with a stroke, and ligatures, for which Unicode has no decomposition.
constexpr std::pair<char32_t, std::string_view> kSpellings[] = {
    {U'æ', "ae"}, {U'ð', "d"}, {U'ø', "o"}, {U'þ', "th"}, {U'đ', "d"},
    {U'ħ', "h"},  {U'ı', "i"}, {U'ł', "l"}, {U'œ', "oe"}, {U'ŧ', "t"}};

// Soft hyphens and joiners lie within words, and the decomposition drops them.
bool belongs_to_words(utf8proc_int32_t letter) {
  constexpr utf8proc_int32_t kZeroWidthSpace = 0x200b;
  if (letter < 0x80) return letter >= 0 && absl::ascii_isalnum(static_cast<unsigned char>(letter));
  const utf8proc_property_t& property = *utf8proc_get_property(letter);
  if (property.category == UTF8PROC_CATEGORY_CF)
    return property.ignorable != 0 && letter != kZeroWidthSpace;
  return property.category >= UTF8PROC_CATEGORY_LU && property.category <= UTF8PROC_CATEGORY_NO;
}

bool is_mark(utf8proc_int32_t letter) {
  const utf8proc_category_t category = utf8proc_category(letter);
  return category >= UTF8PROC_CATEGORY_MN && category <= UTF8PROC_CATEGORY_ME;
}

// True for decomposed Latin and Greek letters, digits, and "е", because "ё" is mostly typed as "е".
bool loses_marks(utf8proc_int32_t letter) { return letter < 0x400 || letter == 0x435; }

void append_spelling(utf8proc_int32_t letter, CodePoints& word) {
  const auto* const known = std::ranges::find(kSpellings, static_cast<char32_t>(letter),
                                              &std::pair<char32_t, std::string_view>::first);
  if (known == std::end(kSpellings)) return word.push_back(letter);
  word.insert(word.end(), known->second.begin(), known->second.end());
}

void visit_composed(CodePoints& word, std::string_view source, VisitWord visit) {
  if (word.empty()) return;
  word.push_back(0);  // the library ends the text with a zero byte
  const utf8proc_ssize_t bytes =
      utf8proc_reencode(word.data(), std::ssize(word) - 1,
                        static_cast<utf8proc_option_t>(UTF8PROC_COMPOSE | UTF8PROC_STABLE));
  CHECK(bytes > 0);
  visit({reinterpret_cast<const char*>(word.data()), static_cast<size_t>(bytes)}, source);
  word.clear();
}

// A decomposition can bring separators of its own, such as the slash of "½".
void visit_folded_run(std::string_view run, VisitWord visit) {
  constexpr size_t kMostLettersPerByte = 6;  // U+FDFA has 18 in three bytes
  std::array<utf8proc_int32_t, kMostLettersPerByte * kLongestRunBytes> letters;
  const utf8proc_ssize_t count =
      utf8proc_decompose(reinterpret_cast<const utf8proc_uint8_t*>(run.data()), std::ssize(run),
                         letters.data(), std::ssize(letters),
                         static_cast<utf8proc_option_t>(UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT |
                                                        UTF8PROC_CASEFOLD | UTF8PROC_IGNORE));
  CHECK(count >= 0 && count <= std::ssize(letters));
  CodePoints word;
  for (const utf8proc_int32_t letter : std::span(letters).first(static_cast<size_t>(count))) {
    if (!belongs_to_words(letter)) {
      visit_composed(word, run, visit);
    } else if (!is_mark(letter) || (!word.empty() && !loses_marks(word.back()))) {
      append_spelling(letter, word);
    }
  }
  visit_composed(word, run, visit);
}

}  // namespace

void for_each_folded_word(std::string_view text, VisitWord visit) {
  std::string lower;
  for (base::LongLoop loop; !text.empty(); loop.step()) {
    size_t end = 0, separator_bytes = 0;
    bool is_ascii = true;
    while (end < text.size()) {
      const auto [letter, bytes] = first_letter(text.substr(end));
      if (!belongs_to_words(letter)) separator_bytes = bytes;
      if (separator_bytes != 0 || end + bytes > kLongestRunBytes) break;
      is_ascii = is_ascii && bytes == 1;
      end += bytes;
    }
    const std::string_view run = text.substr(0, end);
    text.remove_prefix(end + separator_bytes);
    if (!is_ascii) {
      visit_folded_run(run, visit);
    } else if (!run.empty()) {
      make_lower(lower.assign(run));
      visit(lower, run);
    }
  }
}

std::string accented_form(std::string_view word, std::string_view source) {
  // A source that is much longer has given many words, each of which would repeat it.
  if (base::equal_ignoring_case(word, source) || source.size() > 4 * word.size()) return {};
  const std::string lower = to_lower(source);
  if (lower == word) return {};  // a folded word is composed already
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> composed(
      utf8proc_NFC(reinterpret_cast<const utf8proc_uint8_t*>(lower.c_str())), &std::free);
  CHECK(composed != nullptr);
  const std::string_view form = reinterpret_cast<const char*>(composed.get());
  return std::string(form == word || form.size() > kLongestRunBytes ? "" : form);
}

// Folding can make a word longer than kLongestRunBytes. fold_words() would split such a word, so
// without the check of the size it would look like an accented form.
bool is_accented_form(std::string_view term) {
  return term.size() <= kLongestRunBytes && !is_ascii(term) && fold_words(term) != term;
}

std::string fold_words(std::string_view text) {
  std::string words;
  for_each_folded_word(text, [&](std::string_view word, std::string_view) {
    words.append(words.empty() ? "" : " ").append(word);
  });
  return words;
}

}  // namespace kvorum::search
