// Parses paths. A JSONPath is "$", or begins with "$." or "$[". Anything else is a legacy path
// (".", ".a.b", "a[0]"), which selects in the same way but gets other replies. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace kvorum::json {

struct Condition;

// Chooses among the children of a value.
struct Selector {
  enum Type : uint8_t { kName, kIndex, kSlice, kAll, kCondition };
  Type type = kAll;
  std::string name;   // as normalised text, with quotes
  int64_t start = 0;  // of a slice, or the index
  int64_t end = INT64_MAX;
  bool clamps = true;  // an index before the beginning is the first element; not in Valkey
  int64_t stride = 1;  // positive
  std::vector<Condition> condition;  // one, for kCondition
};

struct Step {
  bool descends = false;  // "..": applies to all values below, too
  std::vector<Selector> selectors;
};

struct Operand {
  std::string literal;     // normalised text; empty for a path
  bool from_root = false;  // "$" rather than "@"
  std::vector<Step> steps;
};

struct Condition {
  enum Type : uint8_t {
    kOr,
    kAnd,
    kExists,
    kEqual,
    kUnequal,
    kLess,
    kAtMost,
    kGreater,
    kAtLeast,
    kMatches
  };
  Type type = kExists;
  std::vector<Condition> parts;  // of kOr and kAnd
  Operand left, right;
};

struct Path {
  bool legacy = false;
  std::vector<Step> steps;
  // A pattern of =~ may match other strings in Redis: see is_portable_pattern().
  bool has_doubtful_pattern = false;

  bool is_root() const { return steps.empty(); }
  // Only single names and indexes, so it has at most one match.
  bool is_plain() const;
};

// Errors name their column.
absl::StatusOr<Path> parse_path(std::string_view text);

// Whether the text is a valid path, of either kind, and plain. The root is plain.
[[nodiscard]] bool is_plain_path(std::string_view text);

}  // namespace kvorum::json
