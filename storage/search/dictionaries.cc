#include "storage/search/dictionaries.h"

#include "base/text.h"
#include "storage/search/folding.h"

namespace kvorum::search {

std::string Dictionary::member_for(std::string_view written) const {
  const std::string folded = fold_words(written);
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
