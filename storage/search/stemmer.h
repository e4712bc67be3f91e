// Finds the stems of words, by the Snowball library: "running" and "runs" have "run". One thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

struct sb_stemmer;

namespace kvorum::search {

// The numbers are only in memory.
enum class Language : uint8_t { kEnglish };
inline constexpr size_t kLanguageCount = 28;

// The name may be in any case.
[[nodiscard]] std::optional<Language> find_language(std::string_view name);
[[nodiscard]] std::string_view name_of(Language language);

class Stemmer {
 public:
  // Valid until the next call. REQUIRES: the word is in lower case.
  [[nodiscard]] std::string_view stem_of(std::string_view word, Language language);

 private:
  struct Delete {
    void operator()(sb_stemmer* stemmer) const;
  };
  std::array<std::unique_ptr<sb_stemmer, Delete>, kLanguageCount> stemmers_;  // null until needed
};

}  // namespace kvorum::search
