#include "storage/types/suggestions/suggestion_rows.h"

#include <bit>
#include <cmath>

#include "base/long_work.h"

namespace kvorum::storage {

bool Suggestion::is_valid() const {
  return !text.empty() && text.size() <= kMaxStoredSuggestionBytes && !text.contains('\0') &&
         !std::isnan(weight) && payload.size() <= kMaxSuggestionPayloadBytes;
}

void append_suggestion_row(const Suggestion& suggestion, std::string& rows) {
  std::string value;
  append_little_endian(std::bit_cast<uint32_t>(suggestion.weight), value);
  value += suggestion.payload;
  append_row({.name = suggestion.text, .value = value}, RowTail::kValue, rows);
}

Suggestion suggestion_of(const Row& row) {
  return {row.name, std::bit_cast<float>(load_little_endian<uint32_t>(row.value.data())),
          row.value.substr(sizeof(float))};
}

bool take_suggestion_row(std::string_view& rows, Suggestion& suggestion) {
  std::string_view rest = rows;
  Row row;
  if (!take_row(rest, RowTail::kValue, row) || row.expiry_ms != 0 ||
      row.value.size() < sizeof(float)) {
    return false;
  }
  suggestion = suggestion_of(row);
  if (!suggestion.is_valid()) return false;
  rows = rest;
  return true;
}

bool is_suggestions_value(std::string_view bytes) {
  return bytes == kNoSuggestions || are_suggestion_rows(bytes);
}

bool are_suggestion_rows(std::string_view rows) {
  std::string_view previous;
  base::LongLoop loop;
  for (Suggestion each; take_suggestion_row(rows, each); previous = each.text, loop.step()) {
    if (each.text <= previous) return false;
  }
  return rows.empty() && !previous.empty();
}

bool is_suggestion_change(std::string_view change) {
  if (change.empty()) return false;
  const auto kind = static_cast<SuggestionChange>(change.front());
  change.remove_prefix(1);
  if (kind == SuggestionChange::kPut) return are_suggestion_rows(change);
  return kind == SuggestionChange::kTake && Suggestion{.text = change}.is_valid();
}

}  // namespace kvorum::storage
