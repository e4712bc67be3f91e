#include "storage/search/aggregate/plan.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/aggregate/step_reader.h"

namespace kvorum::search {
namespace {

uint64_t take_cursor_number(ArgumentReader& in, std::string_view option) {
  const uint64_t number = in.take_count(option);
  if (number == 0)
    in.fail(base::concat("Bad arguments for ", option, ": Value is outside acceptable bounds"));
  return number;
}

void read_cursor_options(ArgumentReader& in, AggregatePlan& plan) {
  plan.with_cursor = true;
  for (base::LongLoop loop;; loop.step()) {
    if (in.accept("COUNT")) {
      plan.cursor_count = take_cursor_number(in, "COUNT");
    } else if (in.accept("MAXIDLE")) {
      plan.cursor_idle_ms = std::min(take_cursor_number(in, "MAXIDLE"), kMaxCursorIdleMs);
    } else {
      return;
    }
  }
}

}  // namespace

absl::StatusOr<AggregatePlan> parse_aggregate(Arguments arguments, const Definition& definition,
                                              const QueryDefaults& defaults) {
  ArgumentReader in(arguments);
  QueryRequestReader query(in, definition, defaults);
  AggregatePlan plan;
  aggregate::StepReader steps("FT.AGGREGATE", arguments, in, query, definition, plan);
  bool with_count = false;
  for (base::LongLoop loop; in.left() > 0; loop.step()) {
    if (in.accept("ADDSCORES")) {
      plan.with_scores = true;
    } else if (in.accept("WITHCOUNT")) {
      with_count = true;
    } else if (in.accept("WITHCURSOR")) {
      read_cursor_options(in, plan);
    } else if (!steps.read_step() && !query.read_option()) {
      query.refuse_option();
    }
  }
  if (with_count) steps.count_all_rows();
  absl::StatusOr<QueryRequest> request = query.finish();
  if (!request.ok()) return request.status();
  plan.request = *std::move(request);
  steps.finish();
  if (!in.status().ok()) return in.status();
  return plan;
}

}  // namespace kvorum::search
