#include "storage/search/numbers.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>

namespace kvorum::search {

std::optional<double> parse_real(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || std::isnan(value))
    return std::nullopt;
  return value == 0 ? 0 : value;  // not -0
}

std::string text_of_computed(double number) {
  if (std::isnan(number)) return "nan";
  if (std::abs(number) < 0x1p63 && number == std::trunc(number))
    return std::to_string(static_cast<int64_t>(number));
  std::array<char, 32> text;
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), number,
                                     std::chars_format::general, 12)
                           .ptr};
}

}  // namespace kvorum::search
