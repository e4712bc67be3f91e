#include "storage/json/number.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/text.h"

namespace kvorum::json {
namespace {

struct FloatFormat {
  int bits;  // of the significand
  int min_exponent, max_exponent;
};

// By FloatWidth.
constexpr FloatFormat kFloatFormats[] = {{8, -126, 127}, {11, -14, 15}, {24, -126, 127}};

// Infinite on overflow.
double round_to_format(double value, const FloatFormat& format) {
  const int last_bit = std::max(std::ilogb(value), format.min_exponent) - format.bits + 1;
  const double rounded = std::ldexp(std::nearbyint(std::ldexp(value, -last_bit)), last_bit);
  return std::ilogb(rounded) > format.max_exponent ? HUGE_VAL : rounded;
}

// Holds the integers of documents, which are signed or unsigned.
using WideInteger = __int128_t;

std::optional<WideInteger> integer_in(std::string_view number) {
  if (const auto value = base::parse_integer<int64_t>(number)) return *value;
  return base::parse_integer<uint64_t>(number);
}

// A long double holds every 64-bit integer exactly, on x86-64 and on arm64.
long double exact_value(std::string_view number) {
  if (const auto value = integer_in(number)) return static_cast<long double>(*value);
  return to_double(number);
}

// REQUIRES: a power's exponent is not negative.
bool overflows(WideInteger a, Operation operation, WideInteger b, WideInteger& result) {
  if (operation == Operation::kAdd) return __builtin_add_overflow(a, b, &result);
  if (operation == Operation::kMultiply) return __builtin_mul_overflow(a, b, &result);
  for (result = 1; b > 0; b /= 2) {
    if (b % 2 == 1 && __builtin_mul_overflow(result, a, &result)) return true;
    if (b > 1 && __builtin_mul_overflow(a, a, &a)) return true;
  }
  return false;
}

}  // namespace

std::optional<double> parse_number(std::string_view token) {
  const auto digit_at = [token](size_t at) {
    return at < token.size() && token[at] >= '0' && token[at] <= '9';
  };
  // from_chars also takes "inf", ".5", "01" and "1.".
  const size_t first = token.starts_with('-') ? 1 : 0, point = token.find('.');
  if (!digit_at(first) || (token[first] == '0' && digit_at(first + 1))) return std::nullopt;
  if (point != token.npos && !digit_at(point + 1)) return std::nullopt;
  double value = 0;
  const auto [end, error] = std::from_chars(token.data(), token.data() + token.size(), value);
  if (end != token.data() + token.size()) return std::nullopt;
  // from_chars does not tell an underflow, which gives zero, from an overflow.
  if (error != std::errc()) value = std::strtod(std::string(token).c_str(), nullptr);
  return std::isfinite(value) ? std::optional(value) : std::nullopt;
}

bool is_integer(std::string_view number) {
  return std::ranges::none_of(number, [](char c) { return c == '.' || c == 'e' || c == 'E'; });
}

double to_double(std::string_view number) {
  double value = 0;
  std::from_chars(number.data(), number.data() + number.size(), value);
  return value;
}

std::partial_ordering compare_numbers(std::string_view a, std::string_view b) {
  return exact_value(a) <=> exact_value(b);
}

void append_double(std::string& out, double value) {
  const double size = std::abs(value);
  const bool fixed = size == 0 || (size >= 1e-5 && size < 1e16);
  const auto format = fixed ? std::chars_format::fixed : std::chars_format::scientific;
  char buffer[32];
  const std::string_view text(buffer, std::to_chars(buffer, std::end(buffer), value, format).ptr);
  if (fixed) {
    out += text;
    if (is_integer(text)) out += ".0";
    return;
  }
  // The exponent has neither a plus sign nor a leading zero.
  const size_t sign = text.find('e') + 1;
  out += text.substr(0, text[sign] == '-' ? sign + 1 : sign);
  out += text.substr(text[sign + 1] == '0' ? sign + 2 : sign + 1);
}

std::optional<double> shortest_at_width(double value, FloatWidth width) {
  if (!std::isfinite(value)) return std::nullopt;
  if (width == FloatWidth::kFp64) return value;
  const FloatFormat& format = kFloatFormats[static_cast<size_t>(width)];
  const double rounded = round_to_format(value, format);
  if (std::isinf(rounded)) return std::nullopt;
  constexpr auto kScientific = std::chars_format::scientific;
  char buffer[32];
  if (width == FloatWidth::kFp32) {
    const auto single = static_cast<float>(rounded);
    return to_double({buffer, std::to_chars(buffer, std::end(buffer), single, kScientific).ptr});
  }
  if (rounded == std::trunc(rounded)) return rounded;
  for (int decimals = 0;; ++decimals) {
    char* end = std::to_chars(buffer, std::end(buffer), rounded, kScientific, decimals).ptr;
    const double candidate = to_double({buffer, end});
    if (round_to_format(candidate, format) == rounded) return candidate;
  }
}

bool is_shown_as(double exact, double shown) {
  for (size_t width = 0; width < std::size(kFloatFormats); ++width) {
    if (round_to_format(exact, kFloatFormats[width]) == exact &&
        shortest_at_width(exact, static_cast<FloatWidth>(width)) == shown)
      return true;
  }
  return false;
}

absl::StatusOr<std::string> calculate(std::string_view a, Operation operation, std::string_view b) {
  const auto left = integer_in(a), right = integer_in(b);
  if (left && right && (operation != Operation::kPower || *right >= 0)) {
    // Two signed integers never give an unsigned one.
    const WideInteger largest = std::max(*left, *right) > INT64_MAX ? UINT64_MAX : INT64_MAX;
    WideInteger result = 0;
    if (overflows(*left, operation, *right, result) || result < INT64_MIN || result > largest)
      return absl::OutOfRangeError("numeric overflow");
    return result < 0 ? std::to_string(static_cast<int64_t>(result))
                      : std::to_string(static_cast<uint64_t>(result));
  }
  const double x = to_double(a), y = to_double(b);
  const double result = operation == Operation::kAdd        ? x + y
                        : operation == Operation::kMultiply ? x * y
                                                            : std::pow(x, y);
  if (!std::isfinite(result)) return absl::OutOfRangeError("result is not a number");
  std::string text;
  append_double(text, result);
  return text;
}

}  // namespace kvorum::json
