// The dictionaries of FT.SPELLCHECK: one list (word_lists.h) for each in storage::kDictionariesKey.
// A word is stored in its folded_form(), and is found so. If it was written otherwise, a zero byte
// and that form follow. A view, valid until that key changes. One thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/search/limits.h"
#include "storage/search/word_lists.h"

namespace kvorum::search {

class Dictionary {
 public:
  using Visit = absl::FunctionRef<bool(std::string_view folded, std::string_view written)>;

  Dictionary(const WordLists& all, std::string_view name)
      : all_(all), list_(list_name({shortened(name)})) {}

  // A name over the limit stays over it, and so is that of no dictionary.
  [[nodiscard]] static std::string_view shortened(std::string_view name) {
    return name.substr(0, kMaxListedWordBytes + 1);
  }

  // Only the lower case if folding would drop symbols, as from "c++".
  [[nodiscard]] static std::string folded_form(std::string_view word);

  [[nodiscard]] uint64_t size() const { return all_.range_of(list_).count; }
  // In exactly this case.
  [[nodiscard]] bool has(std::string_view written) const {
    return all_.has(member_for(written), {});
  }
  // REQUIRES: the word has no zero byte.
  [[nodiscard]] std::string member_for(std::string_view written) const;
  // Visits the words by their folded forms, from `first` on, until it gets false.
  void visit_from(std::string_view first, Visit visit) const;

 private:
  const WordLists all_;
  const std::string list_;
};

}  // namespace kvorum::search
