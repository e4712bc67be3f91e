// What an FT.AGGREGATE asks for. A plan owns its strings, and may point into the definition. Pure.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "storage/search/aggregate/limits.h"
#include "storage/search/aggregate/steps.h"
#include "storage/search/argument_reader.h"
#include "storage/search/definition.h"
#include "storage/search/query_request.h"

namespace kvorum::search {

struct AggregatePlan {
  QueryRequest request;
  bool with_scores = false;    // ADDSCORES; rows show Match::score
  bool offers_scores = false;  // steps may name the score, although rows do not show it unasked
  bool with_cursor = false;
  uint64_t cursor_count = kDefaultCursorCount;
  uint64_t cursor_idle_ms = kMaxCursorIdleMs;
  aggregate::Steps steps;
};

// `arguments`: the query, and all after it.
absl::StatusOr<AggregatePlan> parse_aggregate(Arguments arguments, const Definition& definition,
                                              const QueryDefaults& defaults = {});

}  // namespace kvorum::search
