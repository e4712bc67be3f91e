// The arguments of FT.SEARCH. A request holds views of them, and pointers into the definition.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/search/definition.h"
#include "storage/search/query_request.h"

namespace kvorum::search {

// One item of RETURN.
struct Returned {
  std::string_view source;  // a field of the index or of the hash, or a path
  std::string_view name;    // in the reply
};

struct Request : QueryRequest {
  const Field* sort_by = nullptr;  // null: the score
  bool descending = false;
  uint64_t offset = 0, count = 10;

  bool with_content = true;
  std::optional<std::vector<Returned>> returned;  // nullopt: the whole value
  bool with_scores = false;
  bool with_sort_keys = false;
};

// `arguments`: the query, and the options after it.
[[nodiscard]] absl::StatusOr<Request> parse_request(Arguments arguments,
                                                    const Definition& definition);

}  // namespace kvorum::search
