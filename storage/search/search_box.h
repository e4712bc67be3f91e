// Makes a query of the raw text of a search box, in which nothing is an operator. Pure.
#pragma once

#include <string_view>

#include "storage/search/token_reader.h"

namespace kvorum::search {

struct Typing {
  bool completes_last_word = true;
  bool allows_typos = false;
};

// The query requires all words of `text`. Without words, it matches all keys, or none if the text
// has a symbol such as an emoji. Reports errors to `in`, but reads no token from it.
[[nodiscard]] Query query_of_typed_text(TokenReader& in, std::string_view text, TextFields fields,
                                        Typing typing);

}  // namespace kvorum::search
