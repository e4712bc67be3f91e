#include "storage/search/dictionaries.h"

#include "base/text.h"
#include "storage/search/folding.h"
#include "storage/search/unicode.h"

namespace kvorum::search {

std::string Dictionary::folded_form(std::string_view word) {
  std::string folded;
  size_t source_bytes = 0;
  for_each_folded_word(word, [&](std::string_view part, std::string_view source) {
    source_bytes = folded.empty() ? source.size() : 0;
    folded = part;
  });
  return source_bytes == word.size() ? folded : to_lower(word);
}

std::string Dictionary::member_for(std::string_view written) const {
  const std::string folded = folded_form(written);
  if (folded == written) return list_ + folded;
  return base::concat(list_, folded, std::string_view("\0", 1), written);
}

void Dictionary::visit_from(std::string_view first, Visit visit) const {
  all_.visit(list_, first, [&](std::string_view word) {
    const size_t end = word.find('\0');
    return visit(word.substr(0, end), end == std::string_view::npos ? word : word.substr(end + 1));
  });
}

}  // namespace kvorum::search
