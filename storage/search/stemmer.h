// Finds the stems of words, by the Snowball library: "running" and "runs" have "run". One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct sb_stemmer;

namespace kvorum::search {

// REQUIRES: the name is in lower case.
[[nodiscard]] bool is_language(std::string_view name);

class Stemmer {
 public:
  // REQUIRES: is_language(language).
  explicit Stemmer(const std::string& language);

  // Valid until the next call. REQUIRES: the word is in lower case.
  [[nodiscard]] std::string_view stem_of(std::string_view word);

 private:
  struct Delete {
    void operator()(sb_stemmer* stemmer) const;
  };
  const std::unique_ptr<sb_stemmer, Delete> stemmer_;
};

}  // namespace kvorum::search
