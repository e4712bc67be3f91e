// Writes one text with its tags, as a summary, or escaped. One thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "storage/search/highlight/fragments.h"
#include "storage/search/highlight/options.h"
#include "storage/search/query_budget.h"

namespace kvorum::search::highlight {

// What is done to a text.
struct Treatment {
  [[nodiscard]] bool has_clause() const { return tags != nullptr || summary != nullptr; }
  [[nodiscard]] bool changes_text() const { return has_clause() || escapes_html; }

  const Field* field = nullptr;  // null: it is not in the schema
  // A second text field of the same value, with FOLD if `field` has none, or the reverse.
  const Field* other_cutting = nullptr;
  bool is_field_named = false;  // by FIELDS
  const Tags* tags = nullptr;
  const Summary* summary = nullptr;
  bool escapes_html = false;
};

[[nodiscard]] std::string marked_text(std::string_view text, std::span<const Hit> hits,
                                      const Treatment& treatment, QueryBudget& budget);

}  // namespace kvorum::search::highlight
