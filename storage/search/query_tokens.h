// Cuts a query into tokens. Punctuation without a meaning only separates them. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::search {

struct Token {
  enum class Kind : uint8_t {
    kWord,
    kNumber,
    kField,      // @name
    kParameter,  // $name
    kSymbol,     // a bracket or an operator
    kEnd,
    // Since dialect 2.
    kQuoted,      // "text" or 'text'
    kPattern,     // w'te?t*'
    kComparison,  // == != < <= > >=, after a field
  };

  [[nodiscard]] bool is(std::string_view symbol) const {
    return kind == Kind::kSymbol && text == symbol;
  }
  // Without its @, $ or quotes. Escapes are still in it.
  [[nodiscard]] std::string_view contents() const;

  Kind kind = Kind::kEnd;
  std::string_view text;  // within the query
};

// The last one is kEnd. Fails only past a limit.
[[nodiscard]] absl::StatusOr<std::vector<Token>> cut_into_tokens(std::string_view query,
                                                                 int dialect);

}  // namespace kvorum::search
