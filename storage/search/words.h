// Cuts text into words, and lists into tags. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "base/text.h"

namespace kvorum::search {

// Words that are too common to be indexed.
class StopWords {
 public:
  explicit StopWords(std::span<const std::string> words);
  [[nodiscard]] static StopWords of_english();

  // REQUIRES: the word is in lower case.
  [[nodiscard]] bool has(std::string_view word) const {
    return word.size() <= longest_ && words_.contains(word);
  }

 private:
  absl::flat_hash_set<std::string, base::TextHash, std::equal_to<>> words_;
  size_t longest_ = 0;
};

// Each view is valid until its call returns.
using VisitText = absl::FunctionRef<void(std::string_view)>;

// In lower case. ASCII punctuation but "_", blanks and control characters separate words. A
// backslash keeps punctuation or a blank in the word.
void for_each_word(std::string_view text, VisitText visit);
// The parts between the separators, without blanks at their ends. Empty ones too.
void for_each_tag(std::string_view text, std::optional<char> separator, VisitText visit);

[[nodiscard]] std::string without_escapes(std::string_view text);

}  // namespace kvorum::search
