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
  RequestParser(Arguments arguments, const Definition& definition)
      : definition_(definition), in_(arguments), query_(in_, definition) {}

  absl::StatusOr<Request> parse();

 private:
  // These two return false if the next argument is none of theirs.
  bool read_option_of_reply();
  bool read_filter();

  void read_limit();
  void read_sort_by();
  void read_return();
  void refuse_option();
  const Field* take_field(std::string_view option, FieldType type);
  double take_range_end(bool is_low);

  const Definition& definition_;
  ArgumentReader in_;
  QueryRequestReader query_;
  Request result_;
  std::vector<Query> filters_;  // of FILTER, GEOFILTER and INKEYS
};

absl::StatusOr<Request> RequestParser::parse() {
  for (base::LongLoop loop; in_.left() > 0; loop.step()) {
    if (!read_option_of_reply() && !query_.read_option() && !read_filter()) refuse_option();
  }
  absl::StatusOr<QueryRequest> query = query_.finish(std::move(filters_));
  if (!query.ok()) return query.status();
  static_cast<QueryRequest&>(result_) = *std::move(query);
  return std::move(result_);
}

bool RequestParser::read_option_of_reply() {
  if (in_.accept("LIMIT")) {
    read_limit();
  } else if (in_.accept("SORTBY")) {
    read_sort_by();
  } else if (in_.accept("RETURN")) {
    read_return();
  } else if (in_.accept("NOCONTENT")) {
    result_.with_content = false;
  } else if (in_.accept("WITHSCORES")) {
    result_.with_scores = true;
  } else if (in_.accept("WITHSORTKEYS")) {
    result_.with_sort_keys = true;
  } else {
    return false;
  }
  return true;
}

bool RequestParser::read_filter() {
  if (in_.accept("FILTER")) {
    Query range{.kind = Query::Kind::kNumber, .field = take_field("FILTER", FieldType::kNumeric)};
    range.interval = {take_range_end(true), take_range_end(false)};
    filters_.push_back(std::move(range));
  } else if (in_.accept("GEOFILTER")) {
    const Field* const field = take_field("GEOFILTER", FieldType::kGeo);
    const storage::GeoPoint center{in_.take_real("<lon>"), in_.take_real("<lat>")};
    const double radius = in_.take_real("<radius>");
    const absl::StatusOr<Query::Circle> circle = make_circle(center, radius, in_.take("<unit>"));
    if (!circle.ok()) in_.fail(base::view(circle.status().message()));
    filters_.push_back(
        {.kind = Query::Kind::kCircle, .field = field, .circle = circle.value_or(Query::Circle())});
  } else if (in_.accept("INKEYS")) {
    const Arguments names = in_.take_list("INKEYS");
    std::vector<Query> keys;
    for (const std::string_view key : names.first(std::min(names.size(), kMaxInKeys + 1)))
      keys.push_back({.kind = Query::Kind::kKey, .term = {.text = std::string(key)}});
    if (keys.size() > kMaxInKeys)
      in_.fail(base::concat("ERR INKEYS is limited to ", kMaxInKeys, " keys"));
    filters_.push_back(join(Query::Kind::kOr, std::move(keys)).value_or(Query()));
  } else {
    return false;
  }
  if (filters_.size() > kMaxFilters) in_.fail("ERR too many filters");
  return true;
}

const Field* RequestParser::take_field(std::string_view option, FieldType type) {
  const std::string_view name = in_.take(option);
  const Field* const field = definition_.find(name);
  if (field == nullptr) {
    in_.fail(base::concat("Unknown Field '", excerpt(name), "'"));
  } else if (field->type != type) {
    in_.fail(base::concat("Field '", excerpt(name), "' is not a ", name_of(type), " field"));
  }
  return field;
}

double RequestParser::take_range_end(bool is_low) {
  const std::string_view text = in_.take("FILTER");
  const bool left_out = text.starts_with('(');
  const std::optional<double> end = parse_real(text.substr(left_out ? 1 : 0));
  if (!end.has_value())
    in_.fail(base::concat("Bad ", is_low ? "lower" : "upper", " range: ", excerpt(text)));
  return left_out ? exclusive_bound(end.value_or(0), is_low) : end.value_or(0);
}

void RequestParser::read_limit() {
  if (in_.left() < 2) return in_.fail("LIMIT requires two arguments");
  const auto offset = base::parse_integer<uint64_t>(in_.take("LIMIT"));
  const auto count = base::parse_integer<uint64_t>(in_.take("LIMIT"));
  if (!offset.has_value() || !count.has_value())
    return in_.fail("LIMIT needs two numeric arguments");
  if (*count == 0 && *offset != 0) in_.fail("The `offset` of the LIMIT must be 0 when `num` is 0");
  if (*count > kMaxResults) in_.fail(base::concat("LIMIT exceeds maximum of ", kMaxResults));
  if (*offset > kMaxResults) in_.fail(base::concat("OFFSET exceeds maximum of ", kMaxResults));
  result_.offset = *offset;
  result_.count = *count;
}

void RequestParser::read_sort_by() {
  if (result_.sort_by != nullptr) return in_.fail("Multiple SORTBY steps are not allowed");
  if (in_.left() == 0) return in_.fail("Bad SORTBY arguments");
  const std::string_view name = in_.take("SORTBY");
  result_.sort_by = definition_.find(name);
  if (result_.sort_by == nullptr)
    return in_.fail(base::concat("Property `", excerpt(name), "` not loaded nor in schema"));
  result_.descending = in_.accept("DESC");
  if (!result_.descending) in_.accept("ASC");
  if (in_.accept("MAX")) in_.fail("SORTBY MAX is not supported by FT.SEARCH");
}

void RequestParser::read_return() {
  const Arguments list = in_.take_list("RETURN");
  if (list.empty()) result_.with_content = false;
  if (!result_.returned.has_value()) result_.returned.emplace();
  for (ArgumentReader items(list); items.left() > 0;) {
    Returned item;
    item.name = item.source = items.take({});
    if (items.accept("AS")) {
      if (items.left() == 0) return in_.fail("RETURN path AS name - must be accompanied with NAME");
      if (items.accept("AS")) return in_.fail("Alias for RETURN cannot be `AS`");
      item.name = items.take({});
    }
    if (result_.returned->size() == kMaxReturnedFields)
      return in_.fail(base::concat("ERR RETURN is limited to ", kMaxReturnedFields, " fields"));
    if (std::ranges::count(*result_.returned, item.name, &Returned::name) == 0)
      result_.returned->push_back(item);
  }
}

void RequestParser::refuse_option() {
  const std::string_view absent =
      in_.accept_any("HIGHLIGHT SUMMARIZE WITHPAYLOADS PAYLOAD EXPLAINSCORE EXPANDER");
  if (!absent.empty()) return in_.fail(not_supported(absent));
  const size_t position = in_.position();
  in_.fail(base::concat("Unknown argument `", excerpt(in_.take({})), "` at position ", position,
                        " for <main>"));
}

}  // namespace

absl::StatusOr<Request> parse_request(Arguments arguments, const Definition& definition) {
  return RequestParser(arguments, definition).parse();
}

}  // namespace kvorum::search
