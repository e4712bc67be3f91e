#include "storage/search/query_request.h"

#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/query_conditions.h"
#include "storage/search/query_parser.h"
#include "storage/search/stemmer.h"

namespace kvorum::search {

absl::StatusOr<QueryRequest> QueryRequestReader::finish(std::vector<Query> filters) {
  if (!in_.status().ok()) return in_.status();
  result_.dialect = options_.dialect;
  absl::StatusOr<Query> query = parse_query(text_, definition_, options_);
  if (!query.ok()) return query.status();
  filters.push_back(*std::move(query));
  result_.query = join(Query::Kind::kAnd, std::move(filters)).value_or(Query());
  return std::move(result_);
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
      if (const Field* field = definition_.find(name)) options_.text_fields |= field->bit;
    }
  } else if (in_.accept("LANGUAGE")) {
    result_.language = base::lower(in_.take("LANGUAGE"));
    if (!is_language(result_.language))
      in_.fail(result_.language == "chinese" ? not_supported("Chinese") : "No such language");
  } else if (in_.accept("SCORER")) {
    const std::string_view scorer = in_.take("SCORER");
    if (!base::equal_ignoring_case(scorer, "BM25STD"))
      in_.fail(base::concat("No such scorer ", excerpt(scorer), ": kvorum has only BM25STD"));
  } else if (in_.accept("TIMEOUT")) {
    if (in_.left() == 0) in_.fail("Need argument for TIMEOUT");
    const auto timeout_ms = base::parse_integer<uint64_t>(in_.take("TIMEOUT"));
    if (!timeout_ms.has_value()) in_.fail("TIMEOUT requires a non negative integer");
    result_.timeout_ms = timeout_ms.value_or(0);
  } else if (in_.accept("FORMAT")) {
    const std::string_view format = in_.take("FORMAT");
    if (!base::equal_ignoring_case(format, "STRING"))
      in_.fail(not_supported(base::concat("FORMAT ", excerpt(format))));
  } else {
    return in_.accept("WITHCOUNT") || in_.accept("WITHOUTCOUNT");  // the count is always exact
  }
  return true;
}

void QueryRequestReader::read_dialect() {
  if (in_.left() == 0) in_.fail("Need an argument for DIALECT");
  options_.dialect = base::parse_integer<int>(in_.take("DIALECT")).value_or(0);
  if (options_.dialect < 1 || options_.dialect > 4)
    in_.fail("DIALECT requires a non negative integer >=1 and <= 4");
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

}  // namespace kvorum::search
