#include "storage/search/query_request.h"

#include <algorithm>
#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/numbers.h"
#include "storage/search/query_conditions.h"
#include "storage/search/query_parser.h"
#include "storage/search/stemmer.h"

namespace kvorum::search {

absl::StatusOr<QueryRequest> QueryRequestReader::request_for(std::string_view text,
                                                             std::vector<Query> filters) {
  if (!in_.status().ok()) return in_.status();
  result_.dialect = options_.dialect;
  QueryRequest only_options = result_;
  absl::StatusOr<WholeQuery> whole = parse_query(text, definition_, options_);
  if (!whole.ok()) return whole.status();
  if (VectorQuery* const nearest = whole->nearest.get()) {
    if (nearest->distance_name.empty())
      nearest->distance_name = base::concat("__", nearest->field->name, "_score");
    add_distance(*nearest);
  }
  add_distances(whole->query);
  if (!in_.status().ok()) return in_.status();
  result_.nearest = whole->nearest;
  filters.push_back(std::move(whole->query));
  result_.query = join(Query::Kind::kAnd, std::move(filters)).value_or(Query());
  return std::exchange(result_, std::move(only_options));
}

std::string_view QueryRequestReader::parameter(std::string_view name) {
  const auto found = options_.parameters.find(name);
  if (found != options_.parameters.end()) return found->second;
  in_.fail(no_such_parameter(name));
  return {};
}

void QueryRequestReader::add_distances(const Query& query) {
  if (query.vector != nullptr && !query.vector->distance_name.empty()) add_distance(*query.vector);
  for (const Query& child : query.children) add_distances(child);
}

void QueryRequestReader::add_distance(const VectorQuery& query) {
  const std::string& name = query.distance_name;
  if (!in_.status().ok()) return;
  if (definition_.find(name) != nullptr)
    in_.fail(base::concat("Property `", excerpt(name), "` already exists in schema"));
  if (std::ranges::count(result_.distance_names, name) != 0)
    in_.fail(base::concat("Property `", excerpt(name), "` specified more than once"));
  if (result_.distances.size() == kMaxReturnedFields)
    in_.fail(base::concat("ERR a query is limited to ", kMaxReturnedFields, " distances"));
  result_.distances.push_back(&query);
  result_.distance_names.push_back(name);
}

bool QueryRequestReader::read_option() {
  if (in_.accept("DIALECT")) {
    read_dialect();
  } else if (in_.accept("PARAMS")) {
    read_parameters();
  } else if (in_.accept("VERBATIM")) {
    options_.verbatim = true;
  } else if (in_.accept("NOSTOPWORDS")) {
    options_.keeps_stop_words = true;
  } else if (in_.accept("INORDER")) {
    options_.nearness.in_order = true;
  } else if (in_.accept("SLOP")) {
    options_.nearness.slop = static_cast<int64_t>(std::clamp(in_.take_real("SLOP"), -1.0, 1e18));
  } else if (in_.accept("INFIELDS")) {
    const Arguments names = in_.take_list("INFIELDS");
    options_.text_fields = names.empty() ? kAllTextFields : 0;
    for (const std::string_view name : names) {
      if (const Field* field = field_of(name, FieldType::kText)) options_.text_fields |= field->bit;
    }
  } else if (in_.accept("LANGUAGE")) {
    result_.language = in_.take_language("No such language");
  } else if (in_.accept("SCORER")) {
    read_scorer();
  } else if (in_.accept("TIMEOUT")) {
    if (in_.left() == 0) in_.fail("Need argument for TIMEOUT");
    const auto timeout_ms = parse_count(in_.take("TIMEOUT"));
    if (!timeout_ms.has_value()) in_.fail("TIMEOUT requires a non negative integer");
    result_.timeout_ms = timeout_ms.value_or(0);
  } else if (in_.accept("FORMAT")) {
    const std::string_view format = in_.take("FORMAT");
    if (!base::equal_ignoring_case(format, "STRING"))
      in_.fail(not_supported(base::concat("FORMAT ", excerpt(format))));
  } else if (in_.accept("EXPANDER")) {
    // Each of Redis's built-in expanders means both stems and synonyms here.
    if (in_.accept_any("DEFAULT SYNONYM SBSTEM").empty())
      in_.fail(not_supported(base::concat("EXPANDER ", excerpt(in_.take("EXPANDER")))));
  } else {
    return in_.accept("WITHCOUNT") || in_.accept("WITHOUTCOUNT");  // the count is always exact
  }
  return true;
}

const Field* QueryRequestReader::field_of(std::string_view name, FieldType type) {
  const Field* const field = definition_.find(name);
  if (field == nullptr) {
    in_.fail(base::concat("Unknown Field '", excerpt(name), "'"));
  } else if (field->type != type) {
    in_.fail(base::concat("Field '", excerpt(name), "' is not a ", name_of(type), " field"));
  }
  return field;
}

void QueryRequestReader::read_dialect() {
  if (in_.left() == 0) in_.fail("Need an argument for DIALECT");
  options_.dialect = base::parse_integer<int>(in_.take("DIALECT")).value_or(0);
  if (options_.dialect < 1 || options_.dialect > 4)
    in_.fail("DIALECT requires a non negative integer >=1 and <= 4");
}

void QueryRequestReader::read_scorer() {
  const std::string_view name = in_.take("SCORER");
  if (const std::optional<Scoring> scoring = find_scoring(name)) {
    result_.scoring = *scoring;
  } else if (base::equal_ignoring_case(name, "HAMMING")) {
    in_.fail(not_supported("SCORER HAMMING"));
  } else {
    in_.fail(base::concat("No such scorer ", excerpt(name)));
  }
}

void QueryRequestReader::read_parameters() {
  const Arguments list = in_.take_list("PARAMS");
  if (!options_.parameters.empty())
    return in_.fail("Multiple PARAMS are not allowed. Parameters can be defined only once");
  if (list.empty() || list.size() % 2 != 0)
    return in_.fail("Parameters must be specified in PARAM VALUE pairs");
  base::LongLoop loop;
  for (size_t i = 0; i < list.size(); i += 2, loop.step()) {
    if (!options_.parameters.emplace(list[i], list[i + 1]).second)
      return in_.fail(base::concat("Duplicate parameter `", excerpt(list[i]), "`"));
  }
}

Limit QueryRequestReader::take_limit(uint64_t most) {
  if (in_.left() < 2) in_.fail("LIMIT requires two arguments");
  const auto offset = parse_count(in_.take("LIMIT"));
  const auto count = parse_count(in_.take("LIMIT"));
  if (!offset.has_value() || !count.has_value()) in_.fail("LIMIT needs two numeric arguments");
  const Limit limit{offset.value_or(0), count.value_or(0)};
  if (limit.count > most) in_.fail(base::concat("LIMIT exceeds maximum of ", most));
  if (limit.offset > most) in_.fail(base::concat("OFFSET exceeds maximum of ", most));
  return limit.count == 0 ? Limit() : limit;
}

std::vector<NamedField> QueryRequestReader::take_fields(std::string_view option) {
  std::vector<NamedField> fields;
  for (ArgumentReader items(in_.take_list(option)); items.left() > 0 && in_.status().ok();) {
    if (fields.size() == kMaxReturnedFields)
      in_.fail(base::concat("ERR ", option, " is limited to ", kMaxReturnedFields, " fields"));
    NamedField& field = fields.emplace_back();
    field.name = field.source = items.take({});
    if (!items.accept("AS")) continue;
    if (items.left() == 0)
      in_.fail(base::concat(option, " path AS name - must be accompanied with NAME"));
    if (items.accept("AS")) in_.fail(base::concat("Alias for ", option, " cannot be `AS`"));
    field.name = items.take({});
  }
  return fields;
}

void QueryRequestReader::refuse_option() {
  const std::string_view absent = in_.accept_any("WITHPAYLOADS PAYLOAD EXPLAINSCORE");
  if (!absent.empty()) return in_.fail(not_supported(absent));
  const size_t position = in_.position();
  in_.fail(base::concat("Unknown argument `", excerpt(in_.take({})), "` at position ", position,
                        " for <main>"));
}

}  // namespace kvorum::search
