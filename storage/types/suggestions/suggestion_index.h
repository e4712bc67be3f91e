// Finds suggestions by their first letters. It is built from the rows and is in no record, so nodes
// with different Unicode tables store the same. Thread: as Tree.
//
// Both trees have a row for each suggestion. In `by_letters` its name is the *key*: the folded
// text, a zero byte, and the text if that differs. In `by_group` a *group* stands before the key:
// the weight, rounded up, and the number of letters. A score follows from these two, so a search
// can skip each group whose best score is too low.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/types/suggestions/suggestion_rows.h"
#include "storage/values/tree.h"

namespace kvorum::storage {

// Sorted by falling weight, then by rising length.
struct SuggestionGroup {
  static constexpr size_t kBytes = sizeof(uint32_t);

  [[nodiscard]] static SuggestionGroup of(float weight, size_t letters);
  // Of a row of `by_group`.
  [[nodiscard]] static SuggestionGroup of_name(std::string_view name);
  [[nodiscard]] std::string name_with(std::string_view key) const;

  [[nodiscard]] float highest_weight() const;
  [[nodiscard]] size_t letters() const { return number & 0xffff; }
  // These two are places to search from, and need not be groups that exist.
  [[nodiscard]] SuggestionGroup longer() const { return {number + 1}; }
  [[nodiscard]] SuggestionGroup lighter() const { return {(number | 0xffff) + 1}; }

  uint32_t number = 0;
};

// A row of either tree.
struct IndexedSuggestion {
  [[nodiscard]] static IndexedSuggestion of(std::string_view key, std::string_view value);
  [[nodiscard]] static std::string_view text_of(std::string_view key);

  std::string_view key;
  float weight = 0;
  size_t letters = 0;
};

struct SuggestionIndex {
  // REQUIRES: it is not there.
  void add(const Suggestion& suggestion);
  // REQUIRES: it was added with this weight.
  void remove(const Suggestion& suggestion);

  Tree by_letters{Elements::Order::kName, RowTail::kValue, 0};
  Tree by_group{Elements::Order::kName, RowTail::kValue, 0};
};

}  // namespace kvorum::storage
