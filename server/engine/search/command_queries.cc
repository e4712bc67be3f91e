#include "server/engine/search/command_queries.h"

#include "storage/search/aggregate/plan.h"
#include "storage/search/hybrid/hybrid_plan.h"
#include "storage/search/request.h"
#include "storage/search/spelling_request.h"

namespace kvorum::server {
namespace {

// SEARCH | AGGREGATE | HYBRID [LIMITED] QUERY ...
absl::StatusOr<QueryCall> profiled_call_of(resp::Arguments arguments) {
  using enum QueryCall::Kind;
  search::ArgumentReader in(arguments);
  const std::string_view name = in.accept_any("SEARCH AGGREGATE HYBRID");
  if (name.empty()) in.fail("No `SEARCH`, `AGGREGATE`, or `HYBRID` provided");
  in.accept("LIMITED");  // a profile never lists the words of a pattern
  if (!in.accept("QUERY")) in.fail("The QUERY keyword is expected");
  if (in.left() == 0) in.fail("Bad arguments for QUERY: Expected an argument, but none provided");
  if (!in.status().ok()) return in.status();
  const QueryCall::Kind kind = name == "SEARCH" ? kSearch : name == "HYBRID" ? kHybrid : kAggregate;
  return QueryCall{kind, arguments.last(in.left())};
}

}  // namespace

absl::StatusOr<QueryCall> query_call_of(const Command& command, resp::Arguments arguments) {
  using enum QueryCall::Kind;
  const resp::Arguments rest = arguments.subspan(2);
  if (command.name == "ft.search") return QueryCall{kSearch, rest};
  if (command.name == "ft.aggregate") return QueryCall{kAggregate, rest};
  if (command.name == "ft.hybrid") return QueryCall{kHybrid, rest};
  if (command.name == "ft.profile") return profiled_call_of(rest);
  return QueryCall{command.name == "ft.spellcheck" ? kSpelling : kOther, rest};
}

void visit_queries(const Command& command, resp::Arguments arguments,
                   const search::NamedIndex& named, const search::QueryDefaults& defaults,
                   VisitQuery visit) {
  using enum QueryCall::Kind;
  const QueryCall call = query_call_of(command, arguments).value_or(QueryCall());
  const search::Definition& definition = *named.definition;
  if (call.kind == kSearch) {
    if (const auto request = search::parse_request(call.arguments, definition, defaults);
        request.ok())
      visit(*request, request->selection.sort_field);
  } else if (call.kind == kAggregate) {
    if (const auto plan = search::parse_aggregate(call.arguments, definition, defaults); plan.ok())
      visit(plan->request, nullptr);
  } else if (call.kind == kHybrid) {
    if (const auto plan = search::parse_hybrid(call.arguments, definition, defaults); plan.ok()) {
      visit(plan->text, nullptr);
      visit(plan->vector, nullptr);
    }
  } else if (call.kind == kSpelling) {
    if (const auto request = search::parse_spelling(call.arguments, *named.index, defaults);
        request.ok())
      visit(request->unknown, nullptr);
  }
}

}  // namespace kvorum::server
