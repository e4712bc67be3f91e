// Suggestions and their changes as bytes. A value is rows, sorted by their texts, or
// kNoSuggestions. docs/internals/wal-format.md, "Suggestions", has the bytes. Pure, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "storage/values/row.h"

namespace kvorum::storage {

// More than FT.SUGADD takes: Redis makes a text longer when it repairs its UTF-8.
inline constexpr size_t kMaxStoredSuggestionBytes = 1024;
inline constexpr size_t kMaxSuggestionPayloadBytes = size_t{1} << 20;

// The value of an empty dictionary: a row without a name, as no bytes at all would mean no key.
// take_suggestion_row() does not take it.
inline constexpr std::string_view kNoSuggestions("\0\0", 2);

// The numbers of both are part of the record format.
enum class SuggestionEvent : uint8_t { kAdd = 1, kDelete = 2 };
enum class SuggestionChange : uint8_t {
  kPut = 1,   // rows
  kTake = 2,  // a text
};

struct Suggestion {
  // Whether a row can hold it.
  [[nodiscard]] bool is_valid() const;

  std::string_view text = {};
  float weight = 0;
  std::string_view payload = {};  // empty: none
};

void append_suggestion_row(const Suggestion& suggestion, std::string& rows);
// REQUIRES: the row's value has at least the bytes of a weight.
[[nodiscard]] Suggestion suggestion_of(const Row& row);
// Takes a row from the front if it is a valid one.
[[nodiscard]] bool take_suggestion_row(std::string_view& rows, Suggestion& suggestion);

// As in TypeMethods and CompoundMethods.
[[nodiscard]] bool is_suggestions_value(std::string_view bytes);
[[nodiscard]] bool are_suggestion_rows(std::string_view rows);
[[nodiscard]] bool is_suggestion_change(std::string_view change);

}  // namespace kvorum::storage
