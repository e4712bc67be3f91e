#include "storage/search/aggregate/step_reader.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "storage/search/errors.h"

namespace kvorum::search::aggregate {
namespace {

struct ReducerName {
  std::string_view name;
  Reducer::Kind kind;
};

constexpr ReducerName kReducerNames[] = {
    {"COUNT", Reducer::Kind::kCount},
    {"COUNT_DISTINCT", Reducer::Kind::kCountDistinct},
    {"COUNT_DISTINCTISH", Reducer::Kind::kCountDistinct},
    {"SUM", Reducer::Kind::kSum},
    {"AVG", Reducer::Kind::kAverage},
    {"MIN", Reducer::Kind::kMin},
    {"MAX", Reducer::Kind::kMax},
    {"STDDEV", Reducer::Kind::kDeviation},
    {"QUANTILE", Reducer::Kind::kQuantile},
    {"TOLIST", Reducer::Kind::kToList},
    {"FIRST_VALUE", Reducer::Kind::kFirstValue},
    {"RANDOM_SAMPLE", Reducer::Kind::kSample},
};

std::string_view without_at(std::string_view name) {
  return name.substr(name.starts_with('@') ? 1 : 0);
}

// The name that Redis gives the result of a reducer without AS.
std::string generated_name(std::string_view reducer, Arguments arguments) {
  std::string name = base::concat("__generated_alias", reducer);
  for (size_t i = 0; i < arguments.size(); ++i)
    name += base::concat(i == 0 ? "" : ",", without_at(arguments[i]));
  return base::lower(name);
}

}  // namespace

void StepReader::count_all_rows() {
  if (!has_filter_) return;
  if (!page_at_.has_value()) page().count = kMaxAggregateLimit;
  page().counts_all = true;
}

bool StepReader::read_step() {
  const size_t first = in_.position();
  if (in_.accept("LOAD")) {
    read_load();
  } else if (in_.accept("APPLY")) {
    read_apply();
  } else if (in_.accept("FILTER")) {
    has_filter_ = true;
    plan_.steps.in_order.emplace_back(FilterStep{to_expression(in_.take("APPLY/FILTER"))});
  } else if (in_.accept("GROUPBY")) {
    read_group_by();
  } else if (in_.accept("SORTBY")) {
    read_sort_by();
  } else if (in_.accept("LIMIT")) {
    const Limit limit = query_.take_limit(kMaxAggregateLimit);
    page().offset = limit.offset;
    page().count = limit.count;
  } else {
    return false;
  }
  if (++steps_ > kMaxAggregateSteps)
    in_.fail(base::concat("ERR ", command_, " is limited to ", kMaxAggregateSteps, " steps"));
  for (size_t i = first; i < in_.position(); ++i) step_bytes_ += arguments_[i].size();
  check_bytes(0);
  return true;
}

bool StepReader::check_bytes(size_t further) {
  if (step_bytes_ + further > kMaxAggregateArgumentBytes) {
    in_.fail(base::concat("ERR the steps of ", command_, " are limited to ",
                          kMaxAggregateArgumentBytes, " bytes"));
  }
  return in_.status().ok();
}

void StepReader::read_load() {
  if (in_.accept("*")) return properties_.load_all();
  for (const NamedField& field : query_.take_fields("LOAD")) {
    const std::string_view source = without_at(field.source);
    properties_.load(source, field.name == field.source ? source : field.name);
  }
}

Slot StepReader::slot_in_pipeline(std::string_view name) {
  return properties_.read(
      name, base::concat("Property not loaded nor in pipeline: `", excerpt(name), "`"));
}

Expression StepReader::to_expression(std::string_view text) {
  if (!check_bytes(text.size())) return {};
  absl::StatusOr<Expression> expression = parse_expression(
      text, [&](std::string_view name) { return slot_in_pipeline(name); }, expression_parts_);
  if (expression.ok()) return *std::move(expression);
  in_.fail(base::view(expression.status().message()));
  return {};
}

void StepReader::read_apply() {
  std::string_view name = in_.take("APPLY/FILTER");
  Expression expression = to_expression(name);
  if (in_.accept("AS")) {
    if (in_.left() == 0) in_.fail("AS needs argument");
    name = in_.take("AS");
  }
  plan_.steps.in_order.emplace_back(ApplyStep{std::move(expression), properties_.write(name)});
}

PageStep& StepReader::page() {
  std::vector<Step>& steps = plan_.steps.in_order;
  if (!page_at_.has_value()) {
    page_at_ = steps.size();
    steps.emplace_back(PageStep{.keys = {}, .count = kDefaultSortedRows});
  }
  return std::get<PageStep>(steps[*page_at_]);
}

void StepReader::read_sort_by() {
  std::vector<SortKey> keys;
  for (ArgumentReader words(in_.take_list("SORTBY")); words.left() > 0 && in_.status().ok();) {
    const std::string_view word = words.take({});
    if (!word.starts_with('@'))
      in_.fail(base::concat("MISSING ASC or DESC after sort field (", excerpt(word), ")"));
    if (keys.size() == kMaxSortKeys)
      in_.fail(base::concat("Cannot sort by more than ", kMaxSortKeys, " fields"));
    const std::string_view name = without_at(word);
    const std::string error =
        base::concat("Property `", excerpt(name), "` not loaded nor in schema");
    keys.push_back({properties_.read(name, error), words.accept_any("ASC DESC") == "DESC"});
  }
  if (in_.accept("MAX")) {
    const uint64_t most = std::min(in_.take_count("MAX"), kMaxAggregateLimit);
    if (most != 0 && page().count != 0) page().count = most;
  }
  if (keys.empty()) return;
  if (!page().keys.empty())
    return in_.fail("Multiple SORTBY steps are not allowed. Sort multiple fields in a single step");
  page().keys = std::move(keys);
  // An earlier LIMIT moves here, where the keys have been computed.
  std::vector<Step>& steps = plan_.steps.in_order;
  const auto at = steps.begin() + static_cast<ptrdiff_t>(*page_at_);
  std::rotate(at, at + 1, steps.end());
  page_at_ = steps.size() - 1;
}

void StepReader::read_group_by() {
  GroupStep step;
  std::vector<std::string> names;
  const auto has_room = [&] { return in_.status().ok() && names.size() <= kMaxProperties; };
  for (const std::string_view word : in_.take_list("GROUPBY")) {
    if (!word.starts_with('@')) {
      in_.fail(base::concat("Bad arguments for GROUPBY: Unknown property `", excerpt(word),
                            "`. Did you mean `@", excerpt(word), "`?"));
    }
    if (!has_room()) break;
    const std::string& name = names.emplace_back(without_at(word));
    step.keys.push_back(
        properties_.read(name, base::concat("No such property `", excerpt(name), "`")));
  }
  while (has_room() && in_.accept("REDUCE"))
    step.reducers.push_back(take_reducer(names.emplace_back()));
  properties_.begin_groups(names);
  plan_.steps.in_order.emplace_back(std::move(step));
  page_at_.reset();
  has_filter_ = false;
}

Reducer StepReader::take_reducer(std::string& result_name) {
  const std::string_view name = in_.take("REDUCE");
  const Arguments list = in_.take_list(excerpt(name));
  const auto* const known = std::ranges::find_if(kReducerNames, [&](const ReducerName& each) {
    return base::equal_ignoring_case(each.name, name);
  });
  if (known == std::end(kReducerNames)) in_.fail(base::concat("No such reducer: ", excerpt(name)));
  if (!in_.status().ok()) return {};
  Reducer reducer{.kind = known->kind};
  ArgumentReader arguments(list);
  read_reducer_arguments(name, arguments, reducer);
  if (arguments.left() != 0) {
    arguments.fail(base::concat("Unknown argument `", excerpt(arguments.take({})), "` for ", name));
  }
  if (!arguments.status().ok()) {
    in_.fail(base::view(arguments.status().message()));
    return {};
  }
  result_name = in_.accept("AS") ? std::string(in_.take("AS")) : generated_name(name, list);
  return reducer;
}

void StepReader::read_reducer_arguments(std::string_view name, ArgumentReader& arguments,
                                        Reducer& reducer) {
  if (reducer.kind == Reducer::Kind::kCount) {
    if (arguments.left() != 0) arguments.fail("Count accepts 0 values only");
    return;
  }
  if (arguments.left() == 0) return arguments.fail(base::concat("Missing arguments for ", name));
  reducer.input = slot_in_pipeline(without_at(arguments.take(name)));
  if (reducer.kind == Reducer::Kind::kQuantile) {
    reducer.quantile = arguments.take_real(name);
    if (reducer.quantile < 0 || reducer.quantile > 1)
      arguments.fail("Percentage must be between 0.0 and 1.0");
    // Redis estimates with this resolution. Here the result is exact.
    if (arguments.left() != 0) arguments.take_count("<resolution>");
  } else if (reducer.kind == Reducer::Kind::kSample) {
    reducer.sample_size = arguments.take_count("<sample size>");
    if (reducer.sample_size > kMaxSampleSize) arguments.fail("Sample size too large");
  } else if (reducer.kind == Reducer::Kind::kFirstValue && arguments.accept("BY")) {
    const Slot by = slot_in_pipeline(without_at(arguments.take("BY")));
    reducer.by = SortKey{by, arguments.accept_any("ASC DESC") == "DESC"};
  }
}

}  // namespace kvorum::search::aggregate
