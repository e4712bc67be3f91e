// Applies HIGHLIGHT and SUMMARIZE to the values that one search returns. Errors go to the budget,
// and results mean nothing after one. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/json/matches.h"
#include "storage/search/field_values.h"
#include "storage/search/highlight/field_choice.h"
#include "storage/search/highlight/query_words.h"

namespace kvorum::search::highlight {

class Highlighter {
 public:
  // Make it at the search's start. The request, the budget and the index's definition outlive it.
  // REQUIRES: the request has `highlighting`.
  Highlighter(const Request& request, const Index& index, QueryBudget& budget,
              Counts* counts = nullptr);
  Highlighter(const Highlighter&) = delete;
  Highlighter& operator=(const Highlighter&) = delete;

  // A search cannot pause within a row, so the work until the next call is limited.
  void begin_row(const IndexedValue& value) {
    last_step_of_row_ = budget_.spent_steps() + kMaxStepsPerRow;
    if (definition_.language_field.has_value())
      words_.set_language(language_of(value, definition_));
  }

  [[nodiscard]] const FieldChoice& choice() const { return choice_; }

  // `treatment`: from FieldChoice::complete().
  [[nodiscard]] std::string rewrite_text(std::string_view text, const Treatment& treatment);
  // The JSON of the matches, with their strings rewritten and commas between them.
  // `named`: from FieldChoice::named_column().
  [[nodiscard]] std::string rewrite_json(std::string_view document,
                                         std::span<const json::Match> matches,
                                         const Treatment& named);

 private:
  // A string of a document that belongs to a field of the schema.
  struct FieldString {
    size_t begin = 0;
    Treatment named = {};
  };

  absl::Status check_limits(size_t bytes);
  // Sorted, and each string once.
  std::vector<FieldString> find_field_strings(std::string_view document);
  void append_string(std::string& out, std::string_view quoted, const Treatment& treatment);

  const Definition& definition_;
  const size_t field_count_;  // FT.ALTER may add more during a pause
  QueryBudget& query_budget_;
  size_t last_step_of_row_ = SIZE_MAX;
  QueryBudget budget_;  // has the limits of the query and that of the row
  const FieldChoice choice_;
  QueryWords words_;
};

}  // namespace kvorum::search::highlight
