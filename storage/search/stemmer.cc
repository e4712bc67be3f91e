#include "storage/search/stemmer.h"

#include <libstemmer.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::search {

// Not the library's own list: every node has to know the language of a stored definition.
bool is_language(std::string_view name) {
  constexpr std::string_view kLanguages =
      "arabic armenian basque catalan danish dutch english finnish french german greek hindi "
      "hungarian indonesian irish italian lithuanian nepali norwegian portuguese romanian russian "
      "serbian spanish swedish tamil turkish yiddish";
  return std::ranges::count(base::split(kLanguages, " "), name) != 0;
}

Stemmer::Stemmer(const std::string& language)
    : stemmer_(sb_stemmer_new(language.c_str(), "UTF_8")) {
  CHECK(stemmer_ != nullptr) << "libstemmer lacks " << language;
}

void Stemmer::Delete::operator()(sb_stemmer* stemmer) const { sb_stemmer_delete(stemmer); }

std::string_view Stemmer::stem_of(std::string_view word) {
  constexpr size_t kLongestWord = 255;
  if (word.empty() || word.size() > kLongestWord) return word;
  const sb_symbol* const stem =
      sb_stemmer_stem(stemmer_.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                      static_cast<int>(word.size()));
  CHECK(stem != nullptr) << "out of memory";
  const auto bytes = static_cast<size_t>(sb_stemmer_length(stemmer_.get()));
  return bytes == 0 ? word : std::string_view(reinterpret_cast<const char*>(stem), bytes);
}

}  // namespace kvorum::search
