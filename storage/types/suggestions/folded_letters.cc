#include "storage/types/suggestions/folded_letters.h"

#include "base/text.h"
#include "storage/search/unicode.h"

namespace kvorum::storage {

size_t append_folded_letters(std::string_view text, std::string& out) {
  size_t count = 0;
  for (; !text.empty(); ++count) {
    const std::string_view letter = first_letters(text, 1);
    if (letter.size() == 1) {
      out += base::lower(letter.front());
    } else {
      out += first_letters(search::fold_case(letter), 1);
    }
    text.remove_prefix(letter.size());
  }
  return count;
}

std::string_view first_letters(std::string_view text, size_t count) {
  size_t bytes = 0;
  for (; count > 0 && bytes < text.size(); --count)
    bytes += search::first_letter_bytes(text.substr(bytes));
  return text.substr(0, bytes);
}

}  // namespace kvorum::storage
