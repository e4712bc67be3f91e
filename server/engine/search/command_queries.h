// Finds the queries in the commands that read an index, for the work that comes before they run.
// Belongs to the loop.
#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "storage/search/indexes.h"
#include "storage/search/query_request.h"

namespace kvorum::server {

// A command without its name and index. For FT.PROFILE it is the command that is measured.
struct QueryCall {
  enum class Kind : uint8_t { kSearch, kAggregate, kHybrid, kSpelling, kOther };

  Kind kind = Kind::kOther;
  resp::Arguments arguments;  // at least one, unless it is kOther
};
// Only FT.PROFILE can have an error.
[[nodiscard]] absl::StatusOr<QueryCall> query_call_of(const Command& command,
                                                      resp::Arguments arguments);

// `sorted_by`: a field whose column is needed besides those of the query; null: none.
using VisitQuery =
    absl::FunctionRef<void(const search::QueryRequest&, const search::Field* sorted_by)>;
// Parses the command, and visits each of its queries. A command with an error has none.
// REQUIRES: the index has not been given up.
void visit_queries(const Command& command, resp::Arguments arguments,
                   const search::NamedIndex& named, const search::QueryDefaults& defaults,
                   VisitQuery visit);

}  // namespace kvorum::server
