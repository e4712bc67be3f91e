// Makes a query of the raw text of a search box, in which nothing is an operator. Pure.
#pragma once

#include <string_view>

#include "storage/search/token_reader.h"

namespace kvorum::search {

struct Typing {
  bool completes_last_word = true;
  bool allows_typos = false;
};

// All words must match, so without any all keys do. Errors go to `in`, of which no token is taken.
[[nodiscard]] Query query_of_typed_text(TokenReader& in, std::string_view text, TextFields fields,
                                        Typing typing);

}  // namespace kvorum::search
