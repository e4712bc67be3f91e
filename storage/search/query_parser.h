// Parses a query. The two dialects differ in how tightly the operators bind:
//
// | dialect | tightest first |
// |---|---|
// | 1 | plain words side by side, "|", "@field:", side by side, "-", "~" |
// | 2 and later | "@field:", "-" and "~", side by side, "|" |
//
// Pure function.
#pragma once

#include <string_view>

#include "absl/status/statusor.h"
#include "storage/search/query.h"
#include "storage/search/token_reader.h"

namespace kvorum::search {

struct WholeQuery {
  Query query;
  std::shared_ptr<VectorQuery> nearest = {};  // KNN, for which `query` is the filter
};

// A syntax error names its offset.
[[nodiscard]] absl::StatusOr<WholeQuery> parse_query(std::string_view text,
                                                     const Definition& definition,
                                                     const QueryOptions& options);

}  // namespace kvorum::search
