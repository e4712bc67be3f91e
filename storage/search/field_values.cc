#include "storage/search/field_values.h"

#include <cmath>
#include <string>
#include <tuple>

#include "base/text.h"
#include "storage/json/quoting.h"
#include "storage/search/numbers.h"

namespace kvorum::search {
namespace {

absl::Status wrong_json_type(std::string_view found, const Field& field) {
  return absl::InvalidArgumentError(
      base::concat("Invalid JSON type: a ", name_of(field.type), " field cannot hold ", found));
}

absl::Status visit_scalar(std::string_view value, const Field& field, VisitText visit) {
  const bool numeric = field.type == FieldType::kNumeric;
  switch (json::kind_of(value)) {
    case json::Kind::kNull:
      break;
    case json::Kind::kBoolean:
      if (field.type != FieldType::kTag) return wrong_json_type("a boolean", field);
      visit(value);
      break;
    case json::Kind::kNumber:
      if (!numeric) return wrong_json_type("a number", field);
      visit(value);
      break;
    case json::Kind::kString:
      if (numeric) return wrong_json_type("a string", field);
      if (value.find('\\') == std::string_view::npos) {
        visit(json::between(value, 1, value.size() - 1));
      } else {
        visit(json::unquote(value));
      }
      break;
    case json::Kind::kArray:
      return wrong_json_type("an array of arrays", field);
    case json::Kind::kObject:
      return wrong_json_type("an object", field);
  }
  return absl::OkStatus();
}

absl::Status visit_vector(std::string_view value, VisitText visit) {
  if (json::kind_of(value) == json::Kind::kArray) {
    visit(value);
  } else if (json::kind_of(value) != json::Kind::kNull) {
    return absl::InvalidArgumentError("Invalid JSON type: a VECTOR field must hold an array");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status for_each_matched_value(std::string_view document, const json::Matches& matches,
                                    const Field& field, VisitText visit) {
  absl::Status status;
  for (const json::Match& match : matches) {
    const std::string_view value = match.in(document);
    if (field.type == FieldType::kVector) {
      status = visit_vector(value, visit);
    } else if (matches.size() == 1 && json::kind_of(value) == json::Kind::kArray) {
      for (json::Children each(value); status.ok() && each.next();)
        status = visit_scalar(each.value(), field, visit);
    } else {
      status = visit_scalar(value, field, visit);
    }
    if (!status.ok()) break;
  }
  return status;
}

absl::StatusOr<bool> for_each_value(const IndexedValue& stored, const Field& field,
                                    VisitText visit) {
  if (stored.entry.type() == storage::ValueType::kDocument) {
    const std::string_view document = stored.entry.string();
    const absl::StatusOr<json::Matches> matches = json::find_matches(document, field.path.steps);
    if (!matches.ok()) return matches.status();
    absl::Status status = for_each_matched_value(document, *matches, field, visit);
    if (!status.ok()) return status;
    return !matches->empty();
  }
  const auto place = find_in_hash(stored, field);
  if (!place.at_end()) visit(place.row().value);
  return !place.at_end();
}

Language language_of(const IndexedValue& stored, const Definition& definition) {
  std::optional<Language> language;
  if (definition.language_field.has_value()) {
    std::ignore = for_each_value(stored, *definition.language_field, [&](std::string_view name) {
      if (!language.has_value()) language = find_language(name);
    });
  }
  return language.value_or(definition.language);
}

std::optional<storage::GeoPoint> parse_point(std::string_view text) {
  constexpr size_t kLongestPoint = 128;
  if (text.size() > kLongestPoint) return std::nullopt;
  const std::vector<std::string_view> parts = base::split(text, ", ");
  if (parts.size() != 2) return std::nullopt;
  const storage::GeoPoint point{parse_real(parts[0]).value_or(HUGE_VAL),
                                parse_real(parts[1]).value_or(HUGE_VAL)};
  return is_on_map(point) ? std::optional(point) : std::nullopt;
}

}  // namespace kvorum::search
