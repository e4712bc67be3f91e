#include "server/engine/options/byte_amount.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/engine/options/option_row.h"

namespace kvorum::server {

std::optional<int64_t> parse_bytes(std::string_view text) {
  using Unit = std::pair<std::string_view, int64_t>;
  static constexpr std::array<Unit, 8> kUnits = {{{"", 1},
                                                  {"b", 1},
                                                  {"k", 1000},
                                                  {"kb", option_limits::kKiB},
                                                  {"m", 1000000},
                                                  {"mb", option_limits::kMiB},
                                                  {"g", 1000000000},
                                                  {"gb", option_limits::kGiB}}};
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::string name = base::lower(text.substr(digits));
  const auto* unit = std::ranges::find(kUnits, std::string_view(name), &Unit::first);
  const auto number = base::parse_integer<int64_t>(text.substr(0, digits));
  if (unit == kUnits.end() || !number || *number > option_limits::kNoLimit / unit->second) {
    return std::nullopt;
  }
  return *number * unit->second;
}

std::string bytes_text(int64_t bytes) {
  for (const auto& [unit, name] :
       {std::pair{option_limits::kGiB, "gb"}, std::pair{option_limits::kMiB, "mb"},
        std::pair{option_limits::kKiB, "kb"}}) {
    if (bytes != 0 && bytes % unit == 0) return base::concat(bytes / unit, std::string_view(name));
  }
  return std::to_string(bytes);
}

}  // namespace kvorum::server
