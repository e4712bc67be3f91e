#include "storage/search/stemmer.h"

#include <libstemmer.h>

#include <utility>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::search {
namespace {

// Not the library's own list: every node has to know the language of a stored definition.
constexpr std::array<const char*, kLanguageCount> kLanguageNames = {
    "english", "arabic",  "armenian",   "basque",  "catalan",   "danish",     "dutch",
    "finnish", "french",  "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian", "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian", "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};

}  // namespace

std::optional<Language> find_language(std::string_view name) {
  for (size_t i = 0; i < kLanguageCount; ++i) {
    if (base::equal_ignoring_case(kLanguageNames[i], name)) return static_cast<Language>(i);
  }
  return std::nullopt;
}

std::string_view name_of(Language language) { return kLanguageNames[std::to_underlying(language)]; }

void Stemmer::Delete::operator()(sb_stemmer* stemmer) const { sb_stemmer_delete(stemmer); }

std::string_view Stemmer::stem_of(std::string_view word, Language language) {
  constexpr size_t kLongestWord = 255;
  if (word.empty() || word.size() > kLongestWord) return word;
  const size_t at = std::to_underlying(language);
  if (stemmers_[at] == nullptr) stemmers_[at].reset(sb_stemmer_new(kLanguageNames[at], "UTF_8"));
  sb_stemmer* const stemmer = stemmers_[at].get();
  CHECK(stemmer != nullptr) << "libstemmer lacks " << kLanguageNames[at];
  const sb_symbol* const stem = sb_stemmer_stem(
      stemmer, reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
  CHECK(stem != nullptr) << "out of memory";
  const auto bytes = static_cast<size_t>(sb_stemmer_length(stemmer));
  return bytes == 0 ? word : std::string_view(reinterpret_cast<const char*>(stem), bytes);
}

}  // namespace kvorum::search
