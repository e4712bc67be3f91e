// Reads the steps that FT.AGGREGATE and FT.HYBRID have in common into a plan. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "storage/search/aggregate/plan.h"
#include "storage/search/aggregate/properties.h"

namespace kvorum::search::aggregate {

class StepReader {
 public:
  // `in` reads `arguments`, and gets the errors. Those about limits name the `command`.
  StepReader(std::string_view command, Arguments arguments, ArgumentReader& in,
             QueryRequestReader& query, const Definition& definition, AggregatePlan& plan)
      : command_(command),
        arguments_(arguments),
        in_(in),
        query_(query),
        properties_(definition, in),
        plan_(plan) {}

  // False if the next argument begins no step.
  bool read_step();

  // Call these after the last step, and finish() last.
  void load_key_and_score() { properties_.load_key_and_score(); }
  // Limits the rows to kDefaultSortedRows, unless there is a LIMIT.
  void limit_rows() { page(); }
  // Makes the total exact, although a FILTER drops rows.
  void count_all_rows();
  // REQUIRES: the plan has its request and its options.
  void finish() { properties_.finish(plan_); }

 private:
  void read_load();
  void read_apply();
  void read_sort_by();
  void read_group_by();
  Reducer take_reducer(std::string& result_name);
  void read_reducer_arguments(std::string_view name, ArgumentReader& arguments, Reducer& reducer);
  Expression to_expression(std::string_view text);
  // Fails if the steps so far, with these bytes, are too long. False: there has been an error.
  bool check_bytes(size_t further);
  Slot slot_in_pipeline(std::string_view name);
  // As in Redis, all SORTBY and LIMIT between two GROUPBY make one step.
  PageStep& page();

  const std::string_view command_;
  const Arguments arguments_;
  ArgumentReader& in_;
  QueryRequestReader& query_;
  Properties properties_;
  AggregatePlan& plan_;
  std::optional<size_t> page_at_;
  bool has_filter_ = false;  // since the last GROUPBY
  size_t steps_ = 0, step_bytes_ = 0, expression_parts_ = 0;
};

}  // namespace kvorum::search::aggregate
