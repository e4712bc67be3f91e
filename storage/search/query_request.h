// The query of FT.SEARCH or FT.AGGREGATE, with the options that both have. A request holds pointers
// into the definition. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/argument_reader.h"
#include "storage/search/definition.h"
#include "storage/search/limits.h"
#include "storage/search/query.h"
#include "storage/search/token_reader.h"

namespace kvorum::search {

struct QueryRequest {
  Query query;
  // Of the distances that KNN and VECTOR_RANGE give to each match, as further fields.
  std::vector<std::string> distance_names;
  int dialect = 1;
  std::string language;                     // of its words; empty: the index's
  uint64_t timeout_ms = kDefaultTimeoutMs;  // 0: none
};

class QueryRequestReader {
 public:
  // Takes the query from `in`, which also gets the errors of the options.
  QueryRequestReader(ArgumentReader& in, const Definition& definition)
      : in_(in), definition_(definition), text_(in.take("the query")) {}

  // False if the next argument is no option of the query.
  bool read_option();
  // Call it after the last option. A match must also meet the `filters`.
  absl::StatusOr<QueryRequest> finish(std::vector<Query> filters = {});

 private:
  void read_dialect();
  void read_parameters();

  ArgumentReader& in_;
  const Definition& definition_;
  const std::string_view text_;
  QueryRequest result_;
  QueryOptions options_;
};

}  // namespace kvorum::search
