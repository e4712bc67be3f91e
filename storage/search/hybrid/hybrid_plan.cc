#include "storage/search/hybrid/hybrid_plan.h"

#include <algorithm>
#include <cmath>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/aggregate/step_reader.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"

namespace kvorum::search {
namespace {

uint64_t take_hybrid_size(ArgumentReader& in, std::string_view option) {
  const uint64_t size = parse_count(in.take(option)).value_or(0);
  if (size == 0 || size > kMaxHybridWindow) {
    in.fail(base::concat("Invalid ", option, " value: it must be a whole number from 1 to ",
                         kMaxHybridWindow));
  }
  return size;
}

double take_finite_real(ArgumentReader& in, std::string_view option) {
  const double number = in.take_real(option);
  if (!std::isfinite(number)) in.fail(base::concat("Invalid ", option, " value: it is not finite"));
  return number;
}

class HybridParser {
 public:
  // `arguments`: all after the word SEARCH.
  HybridParser(Arguments arguments, const Definition& definition, const QueryDefaults& defaults)
      : definition_(definition),
        in_(arguments),
        query_(in_, definition, defaults),
        steps_("FT.HYBRID", arguments, in_, query_, definition, plan_.rows) {}

  absl::StatusOr<HybridPlan> parse();

 private:
  using Names = std::vector<std::string_view>;

  void read_search_options();
  void read_vector_search();
  void read_vector_method(std::string_view method);
  void read_vector_filter();
  void read_combine();
  void read_steps_and_options();
  // Reads pairs of a name and a value, which `read_value` takes from the reader that it gets.
  // `known` has blanks between the names. Returns those that were given.
  template <class ReadValue>
  Names read_pairs(Arguments list, std::string_view clause, std::string_view known,
                   ReadValue read_value);
  void yield(HybridScore score, std::string_view name);
  void refuse_argument(std::string_view clause);
  [[nodiscard]] bool is_at(std::string_view word) const {
    return base::equal_ignoring_case(in_.peek(0), word);
  }
  [[nodiscard]] bool is_at_count() const {
    return base::parse_integer<int64_t>(in_.peek(0)).has_value();
  }
  QueryRequest without_vector_search(absl::StatusOr<QueryRequest> request, std::string_view clause);
  void finish_vector_search();

  const Definition& definition_;
  HybridPlan plan_;
  ArgumentReader in_;
  QueryRequestReader query_;
  aggregate::StepReader steps_;
  VectorQuery similar_{.count = 10};
  std::string_view vector_argument_, filter_ = "*";
  bool has_combine_ = false, has_load_ = false;
};

absl::StatusOr<HybridPlan> HybridParser::parse() {
  read_search_options();
  read_vector_search();
  read_steps_and_options();
  plan_.text = without_vector_search(query_.finish(), "SEARCH");
  plan_.vector = without_vector_search(query_.request_for(filter_), "the FILTER of VSIM");
  if (in_.status().ok()) finish_vector_search();
  if (!in_.status().ok()) return in_.status();
  plan_.rows.request.dialect = plan_.text.dialect;
  plan_.rows.offers_scores = true;
  steps_.limit_rows();
  steps_.count_all_rows();
  steps_.finish();
  // As in Redis, these two come first, also before yielded scores.
  aggregate::Steps& steps = plan_.rows.steps;
  const bool is_grouped = std::ranges::any_of(steps.in_order, [](const auto& step) {
    return std::holds_alternative<aggregate::GroupStep>(step);
  });
  if (!has_load_ && !is_grouped) {
    for (const std::string_view name : {"__score", "__key"})
      std::ranges::stable_partition(steps.columns,
                                    [&](const auto& each) { return each.name == name; });
  }
  if (!in_.status().ok()) return in_.status();
  return std::move(plan_);
}

void HybridParser::read_search_options() {
  for (base::LongLoop loop; in_.left() > 0 && !is_at("VSIM"); loop.step()) {
    if (in_.accept("YIELD_SCORE_AS")) {
      yield(HybridScore::kText, in_.take("YIELD_SCORE_AS"));
    } else if (!is_at("SCORER") || !query_.read_option()) {
      refuse_argument("SEARCH");
    }
  }
}

void HybridParser::read_vector_search() {
  if (!in_.accept("VSIM")) return in_.fail("VSIM argument is required");
  const std::string_view name = in_.take("VSIM");
  if (!name.starts_with('@')) return in_.fail("Missing @ prefix for vector field name");
  const Field* const field = query_.field_of(name.substr(1), FieldType::kVector);
  if (field == nullptr || !in_.status().ok()) return;
  similar_.use_field(*field);
  vector_argument_ = in_.take("VSIM");
  if (const std::string_view method = in_.accept_any("KNN RANGE"); !method.empty())
    read_vector_method(method);
  if (in_.accept("FILTER")) read_vector_filter();
  while (in_.accept("YIELD_SCORE_AS")) yield(HybridScore::kVector, in_.take("YIELD_SCORE_AS"));
}

template <class ReadValue>
HybridParser::Names HybridParser::read_pairs(Arguments list, std::string_view clause,
                                             std::string_view known, ReadValue read_value) {
  Names given;
  ArgumentReader pairs(list);
  while (pairs.left() > 0) {
    const std::string_view name = pairs.accept_any(known);
    if (name.empty()) {
      pairs.fail(base::concat("Unknown argument `", excerpt(pairs.peek(0)), "` in ", clause));
    } else if (std::ranges::contains(given, name)) {
      pairs.fail(base::concat("Duplicate ", name, " argument"));
    } else {
      given.push_back(name);
      read_value(name, pairs);
    }
  }
  if (!pairs.status().ok()) in_.fail(base::view(pairs.status().message()));
  return given;
}

void HybridParser::read_vector_method(std::string_view method) {
  const auto read_value = [this](std::string_view name, ArgumentReader& value) {
    if (name == "K") {
      similar_.count = take_hybrid_size(value, name);
    } else if (name == "EF_RUNTIME") {
      similar_.ef_runtime = value.take_count(name);
      if (similar_.ef_runtime == 0) value.fail("Invalid EF_RUNTIME value: it must be positive");
    } else if (name == "RADIUS") {
      similar_.radius = value.take_real(name);
      if (*similar_.radius < 0) value.fail("Invalid RADIUS value: it is negative");
    } else if (name == "EPSILON") {
      similar_.epsilon = take_finite_real(value, name);
      if (similar_.epsilon <= 0) value.fail("Invalid EPSILON value: it must be positive");
    } else {
      value.take_real(name);  // SHARD_K_RATIO: each shard gives all K, so the result is exact
    }
  };
  const bool is_nearest = method == "KNN";
  const Names given =
      read_pairs(in_.take_list(method), method,
                 is_nearest ? "K EF_RUNTIME SHARD_K_RATIO" : "RADIUS EPSILON", read_value);
  const std::string_view required = is_nearest ? "K" : "RADIUS";
  if (!std::ranges::contains(given, required))
    in_.fail(base::concat("Missing required argument ", required));
}

// FILTER query, or FILTER count query [option value ...]
void HybridParser::read_vector_filter() {
  if (!is_at_count()) {
    filter_ = in_.take("FILTER");
    return;
  }
  const Arguments list = in_.take_list("FILTER");
  if (list.empty()) return in_.fail("Missing query for the FILTER of VSIM");
  filter_ = list.front();
  const auto read_value = [this](std::string_view name, ArgumentReader& value) {
    if (name == "BATCH_SIZE") {
      value.take_count(name);  // a walk of the graph has no batches
      return;
    }
    const std::string_view policy = value.accept_any("ADHOC BATCHES");
    if (policy.empty()) value.fail("Invalid POLICY value: it must be ADHOC or BATCHES");
    similar_.is_exact = policy == "ADHOC";
  };
  read_pairs(list.subspan(1), "FILTER", "POLICY BATCH_SIZE", read_value);
}

void HybridParser::read_combine() {
  if (std::exchange(has_combine_, true)) return in_.fail("Duplicate COMBINE argument");
  const std::string_view method = in_.accept_any("RRF LINEAR");
  if (method.empty()) return in_.fail("Invalid COMBINE method: it must be RRF or LINEAR");
  Fusion& fusion = plan_.fusion;
  const bool is_linear = method == "LINEAR";
  if (is_linear) fusion.method = Fusion::Method::kLinear;
  const auto read_value = [&](std::string_view name, ArgumentReader& value) {
    if (name == "WINDOW") {
      fusion.window = take_hybrid_size(value, name);
    } else if (name == "YIELD_SCORE_AS") {
      const std::string_view alias = value.take(name);
      if (value.status().ok()) yield(HybridScore::kCombined, alias);
    } else if (name == "CONSTANT") {
      fusion.rank_constant = value.take_real(name);
      if (fusion.rank_constant < 0 || fusion.rank_constant > static_cast<double>(kMaxRankConstant))
        value.fail(base::concat("Invalid CONSTANT value: it must be from 0 to ", kMaxRankConstant));
    } else {
      (name == "ALPHA" ? fusion.text_weight : fusion.vector_weight) = take_finite_real(value, name);
    }
  };
  // redis-py sends no count for a method without options.
  const Names given =
      read_pairs(is_at_count() ? in_.take_list(method) : Arguments(), method,
                 is_linear ? "ALPHA BETA WINDOW YIELD_SCORE_AS" : "CONSTANT WINDOW YIELD_SCORE_AS",
                 read_value);
  const bool has_alpha = std::ranges::contains(given, std::string_view("ALPHA"));
  if (has_alpha != std::ranges::contains(given, std::string_view("BETA")))
    in_.fail(has_alpha ? "Missing value for BETA" : "Missing value for ALPHA");
  while (in_.accept("YIELD_SCORE_AS")) yield(HybridScore::kCombined, in_.take("YIELD_SCORE_AS"));
}

void HybridParser::read_steps_and_options() {
  bool has_sort_by = false, has_no_sort = false;
  for (base::LongLoop loop; in_.left() > 0; loop.step()) {
    has_load_ = has_load_ || is_at("LOAD");
    has_sort_by = has_sort_by || is_at("SORTBY");
    if (in_.accept("COMBINE")) {
      read_combine();
    } else if (in_.accept("NOSORT")) {
      has_no_sort = true;  // it allows any order, and so also the order by score
    } else if (is_at("PARAMS") || is_at("TIMEOUT") || is_at("FORMAT")) {
      query_.read_option();
    } else if (!steps_.read_step()) {
      refuse_argument("FT.HYBRID");
    }
  }
  if (has_sort_by && has_no_sort) in_.fail("NOSORT is not allowed with SORTBY");
  if (!has_load_) steps_.load_key_and_score();
}

void HybridParser::yield(HybridScore score, std::string_view name) {
  std::vector<std::string>& names = plan_.rows.request.distance_names;
  if (std::ranges::contains(plan_.yields, score)) in_.fail("Duplicate YIELD_SCORE_AS argument");
  if (name.empty()) in_.fail("Invalid YIELD_SCORE_AS value: it is empty");
  if (definition_.find(name) != nullptr || name == "__key" ||
      (name == "__score" && score != HybridScore::kCombined))
    in_.fail(base::concat("Property `", excerpt(name), "` already exists in schema"));
  if (std::ranges::count(names, name) != 0)
    in_.fail(base::concat("Property `", excerpt(name), "` specified more than once"));
  if (!in_.status().ok()) return;
  plan_.yields.push_back(score);
  names.emplace_back(name);
}

void HybridParser::refuse_argument(std::string_view clause) {
  const std::string_view absent = in_.accept_any("DIALECT WITHCURSOR EXPLAINSCORE");
  if (!absent.empty()) return in_.fail(not_supported(base::concat(absent, " in FT.HYBRID")));
  in_.fail(base::concat("Unknown argument `", excerpt(in_.peek(0)), "` in ", clause));
}

QueryRequest HybridParser::without_vector_search(absl::StatusOr<QueryRequest> request,
                                                 std::string_view clause) {
  if (!request.ok()) {
    in_.fail(base::view(request.status().message()));
    return {};
  }
  if (!request->distances.empty())
    in_.fail(base::concat("KNN and yielded distances are not allowed in ", clause));
  return *std::move(request);
}

// Runs after all arguments are read, because PARAMS and WINDOW follow VSIM.
void HybridParser::finish_vector_search() {
  const absl::Status status = similar_.use_vector(vector_argument_.starts_with('$')
                                                      ? query_.parameter(vector_argument_.substr(1))
                                                      : vector_argument_);
  if (!status.ok()) return in_.fail(base::view(status.message()));
  similar_.count = std::min(similar_.count, plan_.fusion.window);
  const auto similar = std::make_shared<VectorQuery>(std::move(similar_));
  QueryRequest& request = plan_.vector;
  request.distances.push_back(similar.get());
  request.distance_names.emplace_back();
  if (!similar->is_range()) {
    request.nearest = similar;
    return;
  }
  Query range{.kind = Query::Kind::kVector, .field = similar->field, .vector = similar};
  if (request.query.kind == Query::Kind::kEverything) {
    request.query = std::move(range);
    return;
  }
  Query both{.kind = Query::Kind::kAnd};
  both.children.push_back(std::move(request.query));
  both.children.push_back(std::move(range));
  request.query = std::move(both);
}

}  // namespace

absl::StatusOr<HybridPlan> parse_hybrid(Arguments arguments, const Definition& definition,
                                        const QueryDefaults& defaults) {
  ArgumentReader in(arguments);
  if (base::parse_integer<int64_t>(in.peek(0)).has_value() && !in.accept("2"))
    in.fail("FT.HYBRID takes exactly two subqueries");
  if (!in.accept("SEARCH")) in.fail("SEARCH keyword is required");
  if (!in.status().ok()) return in.status();
  QueryDefaults with_parameters = defaults;
  with_parameters.dialect = std::max(defaults.dialect, 2);
  return HybridParser(arguments.last(in.left()), definition, with_parameters).parse();
}

}  // namespace kvorum::search
