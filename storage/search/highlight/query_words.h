// Finds the words of a query in a text. It copies what it needs from the index, which may change
// while the search pauses. One thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/text.h"
#include "storage/search/counts.h"
#include "storage/search/highlight/fragments.h"
#include "storage/search/index.h"
#include "storage/search/query_budget.h"
#include "storage/search/query_request.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search::highlight {

class QueryWords {
 public:
  // The request, the budget and the index's definition outlive it. `counts`: null without shards.
  QueryWords(const QueryRequest& request, const Index& index, QueryBudget& budget, Counts* counts);

  // Of the key whose texts follow.
  void set_language(Language language) { forms_of_key_ = &forms_[language]; }
  // In the text's order, and without overlaps.
  [[nodiscard]] std::vector<Hit> find_in(std::string_view text, const Field& field);

 private:
  template <typename Value>
  using WordMap = absl::flat_hash_map<std::string, Value, base::TextHash, std::equal_to<>>;

  struct Word {
    TextFields fields = 0;
    QueryTerm term = {};
  };
  struct Pattern {
    Pattern(const TermPattern& pattern, const Word& found) : scan(pattern), word(found) {}

    PatternScan scan;
    Word word;
  };

  void add_query(const Query& query, const Index& index);
  void add_exact(std::string_view text, TextFields fields, const Index& index);
  void add_forms(std::string_view text, TextFields fields, const Index& index);
  [[nodiscard]] uint64_t documents_with(TermNumber word, const Index& index) const;
  // The inverse document frequency of the scorer TFIDF: rare words weigh more in a summary.
  [[nodiscard]] uint32_t weight_of(Counts::Of what, std::string_view text, uint64_t documents,
                                   const Index& index);
  void add_word(std::string_view text, const Word& word, WordMap<Word>& words);
  void add_spelling(std::string_view text, const Word& word, WordMap<Word>& words);
  [[nodiscard]] std::optional<QueryTerm> term_of(std::string_view word, TextFields field);
  [[nodiscard]] std::optional<QueryTerm> pattern_of(std::string_view word, TextFields field);

  const Definition& definition_;
  const Language language_;
  QueryBudget& budget_;
  Counts* const counts_;  // only for the constructor
  WordMap<Word> words_;
  // With LANGUAGE_FIELD, the forms of a word count only in keys of their language.
  std::map<Language, WordMap<Word>> forms_;
  const WordMap<Word>* forms_of_key_ = nullptr;
  std::deque<Pattern> patterns_;  // a PatternScan cannot move
  // The results of pattern_of(), for plain fields and for those with FOLD.
  std::array<WordMap<std::optional<QueryTerm>>, 2> remembered_;
  uint32_t term_count_ = 0;
};

}  // namespace kvorum::search::highlight
