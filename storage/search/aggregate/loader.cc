// The first stage: it makes a row of each match.
#include <cmath>
#include <string>

#include "base/text.h"
#include "storage/json/number.h"
#include "storage/json/quoting.h"
#include "storage/search/aggregate/stage.h"
#include "storage/search/numbers.h"
#include "storage/search/path_values.h"
#include "storage/search/unicode.h"

namespace kvorum::search::aggregate {
namespace {

class Loader final : public Stage {
 public:
  Loader(const Steps& steps, MatchStream& matches, QueryBudget& budget)
      : steps_(steps), matches_(matches), budget_(budget) {}

  Pull next(Row& row) override {
    if (const Pull pull = matches_.advance(); pull != Pull::kItem) return pull;
    const Match match = matches_.match();
    budget_.spend(steps_.row_size + 8 * steps_.loads.size());
    row.assign(steps_.row_size, Value());
    for (const Load& load : steps_.loads) row[load.slot] = value_of(load, match);
    return Pull::kItem;
  }

 private:
  Value value_of(const Load& load, const Match& match);
  Value of_hash_field(const Load& load, const IndexedValue& hash);
  Value of_whole_hash(const IndexedValue& hash);
  Value of_path(const Load& load, std::string_view document);
  Value of_json(std::string_view text);

  Value of_text(std::string_view text) {
    return budget_.may_allocate(text.size()) ? Value::of_text(text) : Value();
  }
  // Nullopt if it spells no number.
  static std::optional<Value> of_number(std::string_view text) {
    if (const auto integer = base::parse_integer<int64_t>(text))
      return Value::of_stored_integer(*integer);
    if (const std::optional<double> real = parse_real(text)) return Value::of_stored_number(*real);
    return std::nullopt;
  }

  const Steps& steps_;
  MatchStream& matches_;
  QueryBudget& budget_;
};

Value Loader::value_of(const Load& load, const Match& match) {
  switch (load.source) {
    case Load::Source::kKey:
      return of_text(match.value.entry.key());
    case Load::Source::kScore:
      return Value::of_number(match.score);
    case Load::Source::kDistance: {
      const double distance = match.distances[load.distance];
      return std::isnan(distance) ? Value() : Value::of_number(distance);
    }
    case Load::Source::kHashField:
      return of_hash_field(load, match.value);
    case Load::Source::kWholeHash:
      return of_whole_hash(match.value);
    case Load::Source::kFirstOfPath:
    case Load::Source::kAllOfPath:
      return of_path(load, match.value.entry.string());
  }
  return {};
}

Value Loader::of_hash_field(const Load& load, const IndexedValue& hash) {
  const storage::Elements fields = hash.entry.elements(hash.hash_seed);
  const auto place = fields.find(load.hash_field);
  if (place.at_end()) return {};
  const std::string_view text = place.row().value;
  if (const std::optional<Value> number = load.is_number ? of_number(text) : std::nullopt)
    return *number;
  if (!load.to_lower_case) return of_text(text);
  return budget_.may_allocate(text.size()) ? of_text(to_lower(text)) : Value();
}

Value Loader::of_whole_hash(const IndexedValue& hash) {
  const storage::Elements fields = hash.entry.elements(hash.hash_seed);
  ValueList list;
  for (auto place = fields.begin(); !place.at_end() && budget_.spend(8); place.next()) {
    list.push_back(of_text(place.row().name));
    list.push_back(of_text(place.row().value));
  }
  return Value::of_list(std::move(list));
}

Value Loader::of_path(const Load& load, std::string_view document) {
  const json::Matches matches = find_path_matches(document, load.path, budget_);
  if (matches.empty()) return {};
  if (load.source == Load::Source::kFirstOfPath) return of_json(matches.front().in(document));
  return of_text(as_json_array(document, matches, budget_));
}

Value Loader::of_json(std::string_view text) {
  switch (json::kind_of(text)) {
    case json::Kind::kNull:
      return Value::null();
    case json::Kind::kBoolean:
      return Value::of_number(text == "true" ? 1 : 0);
    case json::Kind::kNumber:
      if (const auto integer = base::parse_integer<int64_t>(text))
        return Value::of_stored_integer(*integer);
      return Value::of_stored_number(json::to_double(text));
    case json::Kind::kString:
      return budget_.may_allocate(text.size()) ? of_text(json::unquote(text)) : Value();
    default:
      return of_text(text);
  }
}

}  // namespace

std::unique_ptr<Stage> make_loader(const Steps& steps, MatchStream& matches, Run& run) {
  return std::make_unique<Loader>(steps, matches, run.budget);
}

}  // namespace kvorum::search::aggregate
