#include "server/engine/command/numbers.h"

#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "base/check.h"

namespace kvorum::server {

namespace {

// strtold needs a terminated string; Redis reads no more than this either.
constexpr size_t kMaxFloatBytes = size_t{5} * 1024;

}  // namespace

bool parse_integer(std::string_view text, int64_t& value) {
  if (text.empty()) return false;
  const char first = text.front() == '-' && text.size() > 1 ? text[1] : text.front();
  // A lone 0 is the only number that begins with one.
  if (first < '0' || first > '9' || (first == '0' && text.size() > 1)) return false;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size();
}

bool parse_long_double(std::string_view text, long double& value) {
  if (text.empty() || text.size() >= kMaxFloatBytes) return false;
  if (std::isspace(static_cast<unsigned char>(text.front()))) return false;
  char buffer[kMaxFloatBytes];
  std::memcpy(buffer, text.data(), text.size());
  buffer[text.size()] = '\0';
  char* end = nullptr;
  errno = 0;
  value = std::strtold(buffer, &end);
  if (end != buffer + text.size() || std::isnan(value)) return false;
  return errno != ERANGE || (!std::isinf(value) && std::fpclassify(value) != FP_ZERO);
}

bool parse_double(std::string_view text, double& value) {
  // Most numbers, without a copy.
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error == std::errc() && rest == text.data() + text.size()) return !std::isnan(value);
  if (text.empty() || std::isspace(static_cast<unsigned char>(text.front()))) return false;
  const std::string copy(text);
  char* end = nullptr;
  errno = 0;
  value = std::strtod(copy.c_str(), &end);
  if (end != copy.c_str() + copy.size() || std::isnan(value)) return false;
  return errno != ERANGE || (!std::isinf(value) && std::fpclassify(value) != FP_ZERO);
}

std::string text_for_people(long double value) {
  // The largest long double has 4,933 digits before the point.
  char buffer[size_t{5} * 1024];
  const int printed = std::snprintf(buffer, sizeof(buffer), "%.17Lf", value);
  CHECK(printed > 0 && static_cast<size_t>(printed) < sizeof(buffer));
  std::string_view text(buffer, static_cast<size_t>(printed));
  while (text.back() == '0') text.remove_suffix(1);
  if (text.back() == '.') text.remove_suffix(1);
  return std::string(text == "-0" ? "0" : text);
}

}  // namespace kvorum::server
