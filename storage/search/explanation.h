// A query's tree as text, in the form of Redis's FT.EXPLAIN. One thread.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "storage/search/query_request.h"

namespace kvorum::search {

// Each line ends with a line break. Fails only past a limit.
[[nodiscard]] absl::StatusOr<std::string> explain(const QueryRequest& request,
                                                  const Definition& definition);

// Such as "tea", "PREFIX{te*}" or "FUZZY{tee}".
[[nodiscard]] std::string describe(const TermPattern& term);
// REQUIRES: the query is a range of numbers, a circle, or a missing field.
[[nodiscard]] std::string describe_condition(const Query& query);

}  // namespace kvorum::search
