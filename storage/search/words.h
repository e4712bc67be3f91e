// Cuts text into words, and lists into tags. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "base/text.h"

namespace kvorum::search {

// How a text field makes words of its text.
enum class Cutting : uint8_t {
  // ASCII punctuation but "_", blanks and control characters separate words. A backslash keeps
  // punctuation or a blank in the word.
  kPlain,
  // FOLD: all but letters, digits and marks separates words, and accents are dropped (folding.h).
  kFolded,
};

// Words that are too common to be indexed.
class StopWords {
 public:
  explicit StopWords(std::span<const std::string> words);
  [[nodiscard]] static StopWords of_english();

  // `word` and `source`: as for_each_word() gives them.
  [[nodiscard]] bool has(std::string_view word, std::string_view source, Cutting cutting) const {
    return word.size() <= longest_ &&
           (cutting == Cutting::kPlain ? words_.contains(word) : has_folded(word, source));
  }

  // Whether the text is one of them, or the beginning of one, as it is or folded.
  [[nodiscard]] bool has_one_that_begins(std::string_view text) const;

 private:
  using Set = absl::flat_hash_set<std::string, base::TextHash, std::equal_to<>>;

  [[nodiscard]] bool has_folded(std::string_view word, std::string_view source) const;

  Set words_, folded_;
  std::vector<std::string> sorted_;  // both
  size_t longest_ = 0;
};

// Each view is valid until its call returns.
using VisitText = absl::FunctionRef<void(std::string_view)>;

// `word` is in lower case, and valid until the call returns. `source`: the part of the text that it
// was made of. Sources come in their order. Several words can have the same, as "½" gives two.
using VisitWord = absl::FunctionRef<void(std::string_view word, std::string_view source)>;

void for_each_word(std::string_view text, Cutting cutting, VisitWord visit);
// The parts between the separators, without blanks at their ends. Empty ones too.
void for_each_tag(std::string_view text, std::optional<char> separator, VisitText visit);

[[nodiscard]] std::string without_escapes(std::string_view text);

}  // namespace kvorum::search
