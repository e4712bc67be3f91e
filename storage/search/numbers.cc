#include "storage/search/numbers.h"

#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "base/text.h"

namespace kvorum::search {
namespace {

bool is_integer(double number) { return std::abs(number) < 0x1p63 && number == std::trunc(number); }

template <class... Format>
std::string printed(double number, Format... format) {
  std::array<char, 32> text;
  return {text.data(),
          std::to_chars(text.data(), text.data() + text.size(), number, format...).ptr};
}

}  // namespace

std::optional<double> parse_real(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  const bool is_hexadecimal = text.size() > 2 &&
                              (text.starts_with("0x") || text.starts_with("0X")) &&
                              std::isxdigit(static_cast<unsigned char>(text[2])) != 0;
  double value = 0;
  const auto [end, error] =
      std::from_chars(text.data() + (is_hexadecimal ? 2 : 0), text.data() + text.size(), value,
                      is_hexadecimal ? std::chars_format::hex : std::chars_format::general);
  if (error != std::errc() || end != text.data() + text.size() || std::isnan(value))
    return std::nullopt;
  return value == 0 ? 0 : value;  // not -0
}

std::optional<uint64_t> parse_count(std::string_view text) {
  if (const std::optional<uint64_t> count = base::parse_integer<uint64_t>(text)) return count;
  const double real = parse_real(text).value_or(-1);
  if (real < 0 || !is_integer(real)) return std::nullopt;
  return static_cast<uint64_t>(real);
}

std::string text_of_stored(double number) {
  if (is_integer(number)) return std::to_string(static_cast<int64_t>(number));
  const bool is_plain = std::abs(number) >= 1e-4 && std::abs(number) < 0x1p63;
  return printed(number, is_plain ? std::chars_format::fixed : std::chars_format::scientific);
}

std::string text_of_computed(double number) {
  if (std::isnan(number)) return "nan";
  if (is_integer(number)) return std::to_string(static_cast<int64_t>(number));
  return printed(number, std::chars_format::general, 12);
}

}  // namespace kvorum::search
