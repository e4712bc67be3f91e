// The arguments of FT.SEARCH. A request holds pointers into the definition. Pure.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/definition.h"
#include "storage/search/highlight/options.h"
#include "storage/search/query_request.h"
#include "storage/search/search.h"

namespace kvorum::search {

struct Request : QueryRequest {
  Selection selection = {.by_score = true, .count = 10};

  bool with_content = true;
  std::optional<std::vector<NamedField>> returned;  // nullopt: the whole value
  bool with_sort_keys = false;
  std::optional<highlight::Options> highlighting;  // with HIGHLIGHT or SUMMARIZE
};

// `arguments`: the query, and the options after it.
[[nodiscard]] absl::StatusOr<Request> parse_request(Arguments arguments,
                                                    const Definition& definition,
                                                    const QueryDefaults& defaults = {});

}  // namespace kvorum::search
