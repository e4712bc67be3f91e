// Makes queries of a client's words. Each text field is searched for the words that it would have
// made of the same text itself (Cutting). Errors go to `in`, of which no token is taken. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/search/query_conditions.h"

namespace kvorum::search {

// With its other forms and its synonyms.
[[nodiscard]] QueryPart query_of_word(TokenReader& in, std::string_view word, TextFields fields);
// For a wildcard or a fuzzy word.
[[nodiscard]] Query query_of_pattern(TokenReader& in, const TermPattern& pattern,
                                     TextFields fields);
[[nodiscard]] QueryPart query_of_phrase(TokenReader& in, std::string_view text, TextFields fields);
// For a phrase of dialect 1, which comes as single words.
[[nodiscard]] QueryPart query_of_phrase(TokenReader& in, std::span<const std::string> words,
                                        TextFields fields);

// --- Helpers of the functions above, which search_box.cc uses too.

// Text fields that all cut their text in one way.
struct CutFields {
  Cutting cutting;
  TextFields fields;
};

// The union of what `make` gives for the plain fields and for the folded ones.
[[nodiscard]] QueryPart unite_cuttings(const Definition& definition, TextFields fields,
                                       absl::FunctionRef<QueryPart(CutFields)> make);
[[nodiscard]] bool is_stop_word(const TokenReader& in, std::string_view word,
                                std::string_view source, Cutting cutting);
[[nodiscard]] Query leaf_of(TokenReader& in, TermPattern term, TextFields fields,
                            Query::Origin origin = {});
// The word with its forms, and its synonyms.
[[nodiscard]] std::vector<Query> alternatives_for(TokenReader& in, std::string_view word,
                                                  std::string_view source, CutFields where);
// For text such as "t-shirt", which is cut into `words`, but may be a synonym as a whole.
[[nodiscard]] QueryPart with_synonyms_of_whole(TokenReader& in, std::string_view text,
                                               TextFields fields, std::vector<Query> words);

}  // namespace kvorum::search
