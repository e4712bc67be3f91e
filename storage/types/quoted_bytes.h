// Keys and values as the log's descriptions show them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "base/text.h"

namespace kvorum::storage {

// Escaped, in quotes, and cut if it is long.
[[nodiscard]] inline std::string quoted_bytes(std::string_view bytes) {
  constexpr size_t kMaxShownBytes = 200;
  const std::string_view shown = bytes.substr(0, kMaxShownBytes);
  std::string text = base::concat("\"", absl::CHexEscape({shown.data(), shown.size()}), "\"");
  if (shown.size() < bytes.size()) text += base::concat("... (", bytes.size(), " bytes)");
  return text;
}

}  // namespace kvorum::storage
