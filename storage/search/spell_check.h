// One run of FT.SPELLCHECK. It gets what it needs of the index first, and then searches a
// copy of the dictionaries, in which it can pause. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/search/dictionaries.h"
#include "storage/search/expansions.h"
#include "storage/search/spelling_request.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search {

// A word of the query that the index lacks.
struct UnknownWord {
  struct Near {
    uint64_t documents = 0;
    bool is_correction = false;  // a field in which the query looks has it
  };

  std::string word;
  std::map<std::string, Near, std::less<>> near = {};  // the words of the index
};

// In the order of the request. Fuzzy words that `expansions` lacks are expanded at once.
[[nodiscard]] std::vector<UnknownWord> find_near_words(const SpellingRequest& request,
                                                       const Index& index, QueryBudget& budget,
                                                       Expansions* expansions = nullptr);

class SpellCheck {
 public:
  struct Correction {
    std::string_view word;
    double score = 0;  // the share of the keys that have it
  };
  // The best correction comes first.
  using Visit = absl::FunctionRef<void(std::string_view unknown, std::span<const Correction>)>;

  // The request and the budget outlive it. A dictionary that does not exist is an error in the
  // budget.
  SpellCheck(const SpellingRequest& request, const WordLists& dictionaries, uint64_t hash_seed,
             QueryBudget& budget);

  // `documents`: of the index.
  void add(const UnknownWord& word, uint64_t documents);
  // Visits the next unknown words. False: it has paused.
  bool proceed(Visit visit);
  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  struct Unknown {
    std::string word;
    TermPattern folded;                                           // for the dictionaries
    std::map<std::string, double, std::less<>> corrections = {};  // with their scores
  };

  [[nodiscard]] bool is_excluded(std::string_view folded_word) const;
  // False: it has paused.
  bool search_dictionary(const Dictionary& dictionary, Unknown& unknown);

  const SpellingRequest& request_;
  QueryBudget& budget_;
  storage::EntryPtr copy_;  // null unless the request names a dictionary
  WordLists dictionaries_;  // in copy_
  std::deque<Unknown> unknown_;
  // For the first of unknown_.
  size_t searched_dictionaries_ = 0, dictionary_words_ = 0;
  std::optional<PatternScan> scan_;
};

}  // namespace kvorum::search
