// The arguments of FT.SPELLCHECK, and the words of its query that the index lacks. Belongs to the
// node's loop.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/index.h"
#include "storage/search/query_request.h"

namespace kvorum::search {

struct SpellingRequest {
  // Its query is a union with one fuzzy word for each unknown word, in their order.
  QueryRequest unknown;
  std::vector<std::string> included, excluded;  // dictionaries
  int distance = 1;
};

// `arguments`: the query, and the options after it.
[[nodiscard]] absl::StatusOr<SpellingRequest> parse_spelling(Arguments arguments,
                                                             const Index& index,
                                                             const QueryDefaults& defaults = {});

}  // namespace kvorum::search
