#include "storage/search/highlight/field_choice.h"

namespace kvorum::search::highlight {

void fill_in(Treatment& treatment, const Treatment& other) {
  const auto rank = [](const Treatment& each) {
    if (each.field == nullptr) return 0;
    if (each.field->bit == 0) return 1;
    return each.is_field_named ? 3 : 2;
  };
  if (rank(other) > rank(treatment)) {
    treatment.field = other.field;
    treatment.other_cutting = other.other_cutting;
    treatment.is_field_named = other.is_field_named;
  } else if (rank(other) == rank(treatment) && rank(other) >= 2 &&
             treatment.other_cutting == nullptr) {
    treatment.other_cutting =
        other.field->cutting != treatment.field->cutting ? other.field : other.other_cutting;
  }
  if (treatment.tags == nullptr) treatment.tags = other.tags;
  if (treatment.summary == nullptr) treatment.summary = other.summary;
}

FieldChoice::FieldChoice(const Definition& definition, const Request& request)
    : definition_(definition),
      options_(*request.highlighting),
      has_return_(request.returned.has_value()) {
  for (const auto& [name, tags] : options_.tags.named)
    by_name_[std::string_view(name)].tags = &tags;
  for (const auto& [name, summary] : options_.summaries.named)
    by_name_[std::string_view(name)].summary = &summary;
  for (const Field& field : definition.fields) {
    Treatment& treatment = by_identifier_[std::string_view(field.identifier)];
    Treatment own = find_in(by_name_, field.name);
    own.field = &field;
    own.is_field_named = own.has_clause();
    fill_in(treatment, own);
    // With "a AS b b AS c", the name "b" means the first of the two.
    if (!by_name_.empty() && by_name_.contains(std::string_view(field.identifier)) &&
        definition.find(field.identifier) == nullptr) {
      fill_in(treatment, find_in(by_name_, field.identifier));
    }
  }
}

Treatment FieldChoice::find_in(const Map& map, std::string_view key) {
  const auto found = map.find(key);
  return found == map.end() ? Treatment() : found->second;
}

Treatment FieldChoice::named_identifier(std::string_view identifier) const {
  const auto found = by_identifier_.find(identifier);
  return found != by_identifier_.end() ? found->second : find_in(by_name_, identifier);
}

Treatment FieldChoice::named_column(std::string_view source, std::string_view name) const {
  Treatment treatment = find_in(by_name_, name);
  fill_in(treatment, find_in(by_name_, source));
  treatment.field = definition_.find(source);
  if (treatment.field == nullptr) {
    fill_in(treatment, named_identifier(source));
  } else if (definition_.find(treatment.field->identifier) == nullptr) {
    fill_in(treatment, find_in(by_name_, treatment.field->identifier));
  }
  return treatment;
}

Treatment FieldChoice::complete(Treatment named) const {
  const bool is_named = named.has_clause();
  const FieldType type = named.field == nullptr ? FieldType::kText : named.field->type;
  if (!is_named && type == FieldType::kVector) return named;
  const Treatment of_all{
      .tags = options_.tags.of_all.has_value() ? &*options_.tags.of_all : nullptr,
      .summary = options_.summaries.of_all.has_value() ? &*options_.summaries.of_all : nullptr};
  named.escapes_html = options_.escapes_html && (is_named || of_all.has_clause());
  // As in Redis, FIELDS without RETURN also narrows the clauses that have no FIELDS.
  if (is_named || has_return_ || by_name_.empty()) fill_in(named, of_all);
  // A part of a number, place or vector would be a wrong value.
  if (type != FieldType::kText && type != FieldType::kTag) named.summary = nullptr;
  return named;
}

}  // namespace kvorum::search::highlight
