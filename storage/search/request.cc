#include "storage/search/request.h"

#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"
#include "storage/search/query_conditions.h"

namespace kvorum::search {
namespace {

class RequestParser {
 public:
  RequestParser(Arguments arguments, const Definition& definition, const QueryDefaults& defaults)
      : definition_(definition), in_(arguments), query_(in_, definition, defaults) {}

  absl::StatusOr<Request> parse();

 private:
  // These three return false if the next argument is not one of their options.
  bool read_option_of_reply();
  bool read_filter();
  bool read_highlighting();

  void read_sort_by();
  void find_what_is_sorted_by();
  void read_return();
  double take_range_end(bool is_low);

  const Definition& definition_;
  ArgumentReader in_;
  QueryRequestReader query_;
  Request result_;
  std::string_view sort_by_;    // the name of a field or distance; empty: none
  std::vector<Query> filters_;  // of FILTER, GEOFILTER and INKEYS
};

absl::StatusOr<Request> RequestParser::parse() {
  for (base::LongLoop loop; in_.left() > 0; loop.step()) {
    if (!read_option_of_reply() && !query_.read_option() && !read_filter() && !read_highlighting())
      query_.refuse_option();
  }
  absl::StatusOr<QueryRequest> query = query_.finish(std::move(filters_));
  if (!query.ok()) return query.status();
  static_cast<QueryRequest&>(result_) = *std::move(query);
  if (!sort_by_.empty()) find_what_is_sorted_by();
  if (result_.highlighting.has_value())
    highlight::check_names(in_, definition_, *result_.highlighting, result_.returned);
  if (!in_.status().ok()) return in_.status();
  return std::move(result_);
}

bool RequestParser::read_option_of_reply() {
  if (in_.accept("LIMIT")) {
    const Limit limit = query_.take_limit(kMaxResults);
    result_.selection.offset = limit.offset;
    result_.selection.count = limit.count;
  } else if (in_.accept("SORTBY")) {
    read_sort_by();
  } else if (in_.accept("RETURN")) {
    read_return();
  } else if (in_.accept("NOCONTENT")) {
    result_.with_content = false;
  } else if (in_.accept("WITHSCORES")) {
    result_.selection.with_scores = true;
  } else if (in_.accept("WITHSORTKEYS")) {
    result_.with_sort_keys = true;
  } else {
    return false;
  }
  return true;
}

bool RequestParser::read_filter() {
  if (in_.accept("FILTER")) {
    Query range{.kind = Query::Kind::kNumber,
                .field = query_.field_of(in_.take("FILTER"), FieldType::kNumeric)};
    range.interval = {take_range_end(true), take_range_end(false)};
    filters_.push_back(std::move(range));
  } else if (in_.accept("GEOFILTER")) {
    const Field* const field = query_.field_of(in_.take("GEOFILTER"), FieldType::kGeo);
    const storage::GeoPoint center{in_.take_real("<lon>"), in_.take_real("<lat>")};
    const double radius = in_.take_real("<radius>");
    const absl::StatusOr<Query::Circle> circle = make_circle(center, radius, in_.take("<unit>"));
    if (!circle.ok()) in_.fail(base::view(circle.status().message()));
    filters_.push_back(
        {.kind = Query::Kind::kCircle, .field = field, .circle = circle.value_or(Query::Circle())});
  } else if (in_.accept("INKEYS")) {
    const Arguments names = in_.take_list("INKEYS");
    if (names.size() > kMaxInKeys)
      in_.fail(base::concat("ERR INKEYS is limited to ", kMaxInKeys, " keys"));
    Query& keys = filters_.emplace_back(Query{.kind = Query::Kind::kKey});
    for (const std::string_view key : names.first(std::min(names.size(), kMaxInKeys)))
      keys.terms.push_back({.text = std::string(key)});
  } else {
    return false;
  }
  if (filters_.size() > kMaxFilters) in_.fail("ERR too many filters");
  return true;
}

bool RequestParser::read_highlighting() {
  const bool is_highlight = in_.accept("HIGHLIGHT");
  if (!is_highlight && !in_.accept("SUMMARIZE")) return false;
  if (!result_.highlighting.has_value()) result_.highlighting.emplace();
  if (is_highlight) {
    highlight::read_highlight(in_, definition_, *result_.highlighting);
  } else {
    highlight::read_summarize(in_, definition_, *result_.highlighting);
  }
  return true;
}

double RequestParser::take_range_end(bool is_low) {
  const std::string_view text = in_.take("FILTER");
  const bool left_out = text.starts_with('(');
  const std::optional<double> end = parse_real(text.substr(left_out ? 1 : 0));
  if (!end.has_value())
    in_.fail(base::concat("Bad ", is_low ? "lower" : "upper", " range: ", excerpt(text)));
  return left_out ? exclusive_bound(end.value_or(0), is_low) : end.value_or(0);
}

void RequestParser::read_sort_by() {
  if (!sort_by_.empty()) return in_.fail("Multiple SORTBY steps are not allowed");
  if (in_.left() != 0) sort_by_ = in_.take("SORTBY");
  if (sort_by_.empty()) return in_.fail("Bad SORTBY arguments");
  result_.selection.descending = in_.accept("DESC");
  if (!result_.selection.descending) in_.accept("ASC");
  if (in_.accept("MAX")) in_.fail("SORTBY MAX is not supported by FT.SEARCH");
}

void RequestParser::find_what_is_sorted_by() {
  const std::vector<std::string>& names = result_.distance_names;
  if (const auto found = std::ranges::find(names, sort_by_); found != names.end()) {
    result_.selection.sort_distance = found - names.begin();
  } else if ((result_.selection.sort_field = definition_.find(sort_by_)) == nullptr) {
    in_.fail(base::concat("Property `", excerpt(sort_by_), "` not loaded nor in schema"));
  }
}

void RequestParser::read_return() {
  std::vector<NamedField> fields = query_.take_fields("RETURN");
  if (fields.empty()) result_.with_content = false;
  if (!result_.returned.has_value()) result_.returned.emplace();
  for (NamedField& field : fields) {
    if (result_.returned->size() == kMaxReturnedFields)
      return in_.fail(base::concat("ERR RETURN is limited to ", kMaxReturnedFields, " fields"));
    if (std::ranges::count(*result_.returned, field.name, &NamedField::name) == 0)
      result_.returned->push_back(std::move(field));
  }
}

}  // namespace

absl::StatusOr<Request> parse_request(Arguments arguments, const Definition& definition,
                                      const QueryDefaults& defaults) {
  return RequestParser(arguments, definition, defaults).parse();
}

}  // namespace kvorum::search
