// Makes queries of a client's words. Each text field is searched for the words that it would have
// made of the same text itself (Cutting). Errors go to `in`, of which no token is taken. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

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

struct Typing {
  bool completes_last_word = true;
  bool allows_typos = false;
};
// For the raw text of a search box. All its words must match, so without any all keys do.
[[nodiscard]] Query query_of_typed_text(TokenReader& in, std::string_view text, TextFields fields,
                                        Typing typing);

}  // namespace kvorum::search
