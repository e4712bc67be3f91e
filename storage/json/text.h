// A document is stored as normalised text: no white space, no repeated names, and one spelling of
// each string (quoting.h) and number (number.h). Members keep their order. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/json/limits.h"
#include "storage/json/number.h"

namespace kvorum::json {

struct TextOptions {
  // Rounds the arrays that hold only numbers.
  std::optional<FloatWidth> array_width = std::nullopt;
  // Set to true if a number became a double though it has more than 17 significant digits.
  bool* lost_digits = nullptr;
};

// Errors in the text name their line and column. kMaxTextBytes holds for the text and the result.
absl::StatusOr<std::string> normalize(std::string_view text, const TextOptions& options = {});

// Compares normalised texts, ignoring the order of members. 3 and 3.0 differ.
[[nodiscard]] bool equal_documents(std::string_view a, std::string_view b);

}  // namespace kvorum::json
