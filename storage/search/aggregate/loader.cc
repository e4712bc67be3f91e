// The first stage: it makes a row of each match.
#include <cmath>
#include <string>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/text.h"
#include "storage/json/number.h"
#include "storage/json/quoting.h"
#include "storage/search/aggregate/stage.h"
#include "storage/search/field_values.h"
#include "storage/search/numbers.h"
#include "storage/search/path_values.h"
#include "storage/search/unicode.h"

namespace kvorum::search::aggregate {
namespace {

bool has_type(const Load& load, FieldType type) {
  return load.field != nullptr && load.field->type == type;
}

// True for a TAG field with several matches or an array. Also true for a single boolean at a path
// that can match several values: it counts as the tag "true", not as the number 1.
bool has_list_of_tags(const Load& load, std::string_view document, const json::Matches& matches) {
  if (!has_type(load, FieldType::kTag)) return false;
  const json::Kind kind = json::kind_of(matches.front().in(document));
  return matches.size() > 1 || kind == json::Kind::kArray ||
         (kind == json::Kind::kBoolean && !load.path.is_plain());
}

bool is_case_folded(const Load& load) {
  return load.is_sortable && !load.is_named && !load.field->sorts_as_written &&
         (has_type(load, FieldType::kText) || has_type(load, FieldType::kTag));
}

// It is missing for the steps, but LOAD still shows what the key has.
Value of_failed_field(const Load& load, Value stored) {
  return load.is_named ? Value::of_forms({.seen = {}, .shown = std::move(stored)}) : Value();
}

Value list_of(Value item) {
  ValueList list;
  list.push_back(std::move(item));
  return Value::of_list(std::move(list));
}

class Loader final : public Stage {
 public:
  Loader(std::span<const Load> loads, size_t row_size, MatchStream& matches, Run& run)
      : loads_(loads), row_size_(row_size), matches_(matches), run_(run), budget_(run.budget) {}

  Pull next(Row& row) override {
    const Pull pull = matches_.advance();
    if (pull != Pull::kPause && !std::exchange(has_begun_, true)) run_.set_total(matches_.total());
    if (pull != Pull::kItem) return pull;
    const Match match = matches_.match();
    run_.matches_of_row = match.count;
    budget_.spend(row_size_ + 8 * loads_.size());
    row.assign(row_size_, Value());
    for (const Load& load : loads_) row[load.slot] = value_of(load, match);
    return Pull::kItem;
  }

 private:
  struct FieldValues {
    Value first_number;  // of a numeric field. Like the index, it skips null.
    Value tags;          // a list, if there are several and a step reads them; else missing
  };

  Value value_of(const Load& load, const Match& match);
  Value of_hash_field(const Load& load, const IndexedValue& hash);
  Value of_whole_hash(const IndexedValue& hash);
  Value of_path(const Load& load, std::string_view document);
  Value seen_of_path(const Load& load, std::string_view first);
  // Nullopt if the field has failed.
  std::optional<FieldValues> values_of(const Load& load, std::string_view document,
                                       const json::Matches& matches);
  Value of_json(std::string_view text);

  Value of_text(std::string_view text) {
    return budget_.may_allocate(text.size()) ? Value::of_text(text) : Value();
  }

  const std::span<const Load> loads_;
  const size_t row_size_;
  MatchStream& matches_;
  Run& run_;
  QueryBudget& budget_;
  bool has_begun_ = false;
};

Value Loader::value_of(const Load& load, const Match& match) {
  switch (load.source) {
    case Load::Source::kKey:
      return of_text(match.value.entry.key());
    case Load::Source::kScore:
      return Value::of_number(match.score);
    case Load::Source::kDistance:
      return Value::of_number_or_missing(match.distances[load.distance]);
    case Load::Source::kHashField:
      return of_hash_field(load, match.value);
    case Load::Source::kWholeHash:
      return of_whole_hash(match.value);
    case Load::Source::kPath:
      return of_path(load, match.value.entry.string());
  }
  return {};
}

Value Loader::of_hash_field(const Load& load, const IndexedValue& hash) {
  const storage::Elements fields = hash.entry.elements(hash.hash_seed);
  const auto place = fields.find(load.hash_field);
  if (place.at_end()) return {};
  const std::string_view text = place.row().value;
  if (has_type(load, FieldType::kNumeric)) {
    const std::optional<Value> number = stored_number_in(text);
    return number.has_value() ? *number : of_failed_field(load, of_text(text));
  }
  if (has_type(load, FieldType::kGeo) && !parse_point(text).has_value())
    return of_failed_field(load, of_text(text));
  if (!is_case_folded(load)) return of_text(text);
  return budget_.may_allocate(text.size()) ? of_text(fold_case(text)) : Value();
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
  const std::string_view first = matches.front().in(document);
  const bool is_array = json::kind_of(first) == json::Kind::kArray;
  const bool is_single = matches.size() == 1 && !is_array;
  Value seen = seen_of_path(load, first);
  std::optional<FieldValues> values = values_of(load, document, matches);
  if (values.has_value() && !values->first_number.is_missing()) seen = values->first_number;
  Value shown = seen;
  if (load.shows_all && !(is_single && load.is_sortable)) {
    shown = of_text(as_json_array(document, matches, budget_));
  } else if (is_array && (load.is_named || !load.is_sortable)) {
    shown = of_text(first);
  }
  if (!values.has_value()) return of_failed_field(load, std::move(shown));
  if (is_single && !load.shows_all && values->tags.is_missing()) return seen;
  // GROUPBY takes the first value alone, or the group's key would show one member's whole array.
  Value items = values->tags.is_missing() && !load.shows_all ? list_of(seen) : values->tags;
  return Value::of_forms({seen, std::move(shown), std::move(items)});
}

// Of an array it is the first element. But up to dialect 2 Redis mostly has the array's text, which
// is kept unless it is of numbers.
Value Loader::seen_of_path(const Load& load, std::string_view first) {
  const bool opens_array =
      load.shows_all || has_type(load, FieldType::kNumeric) || (load.is_sortable && !load.is_named);
  if (json::kind_of(first) != json::Kind::kArray || !opens_array) return of_json(first);
  json::Children elements(first);
  return elements.next() ? of_json(elements.value()) : Value();
}

std::optional<Loader::FieldValues> Loader::values_of(const Load& load, std::string_view document,
                                                     const json::Matches& matches) {
  FieldValues values;
  if (load.field == nullptr) return values;
  const bool collects = load.is_used_by_step && has_list_of_tags(load, document, matches);
  absl::flat_hash_set<std::string> known;
  ValueList tags;
  const auto add = [&](std::string_view text) {
    if (has_type(load, FieldType::kNumeric) && values.first_number.is_missing())
      values.first_number = of_json(text);
    if (!budget_.spend(4) || !collects || !budget_.may_allocate(4 * text.size() + 256)) return;
    if (!known.emplace(text).second) return;
    if (!load.shows_all) return tags.push_back(Value::of_text(text));
    std::string array = "[";
    json::append_quoted(array, text);
    tags.push_back(Value::of_forms({Value::of_text(text), Value::of_text(array + "]")}));
  };
  if (!for_each_matched_value(document, matches, *load.field, add).ok()) return std::nullopt;
  if (collects) values.tags = Value::of_list(std::move(tags));
  return values;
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

std::unique_ptr<Stage> make_loader(std::span<const Load> loads, size_t row_size,
                                   MatchStream& matches, Run& run) {
  return std::make_unique<Loader>(loads, row_size, matches, run);
}

}  // namespace kvorum::search::aggregate
