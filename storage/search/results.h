// Runs a request, and puts its matches in order. Ties go by the stamp of the key's last change, and
// then by the key. So all nodes give the same pages. Belongs to the node's loop.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/index.h"
#include "storage/search/matcher.h"
#include "storage/search/query_budget.h"
#include "storage/search/request.h"

namespace kvorum::search {

struct Result {
  const Document* document = nullptr;  // valid until the index changes
  double score = 0;
  std::variant<std::monostate, double, std::string> sort_key = {};  // of SORTBY, if the key has one
};

struct Results {
  uint64_t total = 0;        // of all matches
  std::vector<Result> page;  // those within LIMIT
};

// REQUIRES: the index is ready, and up to date with what `find_value` returns.
[[nodiscard]] absl::StatusOr<Results> find_results(const Request& request, const Index& index,
                                                   FindValue find_value, QueryBudget& budget);

}  // namespace kvorum::search
