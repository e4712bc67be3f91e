// The functions of dates and times. They use the C library's calendar, and no clock.
#include <array>
#include <cmath>
#include <ctime>
#include <optional>
#include <string>

#include "storage/search/aggregate/functions.h"
#include "storage/search/aggregate/limits.h"

namespace kvorum::search::aggregate {
namespace {

// Of seconds since 1970, in UTC.
std::optional<std::tm> civil_time(const Value& value) {
  const double number = number_in(value).value_or(NAN);
  if (!(std::abs(number) < 0x1p55)) return std::nullopt;  // its year fits in an int
  const auto seconds = static_cast<time_t>(number);
  std::tm time = {};
  gmtime_r(&seconds, &time);
  return time;
}

template <int std::tm::*kPart, int kAdded = 0>
Value part_of_date(const Call& call) {
  const std::optional<std::tm> time = civil_time(call.arguments[0]);
  if (!time.has_value() || number_in(call.arguments[0]) < 0) return Value::null();
  return Value::of_number((*time).*kPart + kAdded);
}

enum class Period : uint8_t { kMinute, kHour, kDay, kMonth };

template <Period kPeriod>
Value start_of(const Call& call) {
  std::optional<std::tm> time = civil_time(call.arguments[0]);
  if (!time.has_value() || number_in(call.arguments[0]) < 0) return Value::null();
  time->tm_sec = 0;
  if (kPeriod >= Period::kHour) time->tm_min = 0;
  if (kPeriod >= Period::kDay) time->tm_hour = 0;
  if (kPeriod >= Period::kMonth) time->tm_mday = 1;
  return Value::of_number(static_cast<double>(timegm(&*time)));
}

Value format_time(const Call& call) {
  const std::string format(call.arguments.size() == 2 ? call.text(1) : "%FT%TZ");
  const std::optional<std::tm> time = civil_time(call.arguments[0]);
  if (!time.has_value()) return Value::null();
  call.budget.spend(32);
  std::array<char, kMaxTimeFormatBytes> text;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"  // no format of strftime reads an argument
  const size_t size = strftime(text.data(), text.size(), format.c_str(), &*time);
#pragma GCC diagnostic pop
  return size == 0 ? Value::null() : Value::of_text({text.data(), size});
}

Value parse_time(const Call& call) {
  std::tm time = {};
  time.tm_mday = 1;
  const std::string text(call.text(0)), format(call.text(1));
  call.budget.spend(32);
  if (strptime(text.c_str(), format.c_str(), &time) == nullptr) return Value::null();
  const auto east_s = static_cast<double>(time.tm_gmtoff);
  return Value::of_number(static_cast<double>(timegm(&time)) - east_s);
}

constexpr Function kTimeFunctions[] = {
    {"timefmt", 1, 2, format_time},
    {"parsetime", 2, 2, parse_time},
    {"minute", 1, 1, start_of<Period::kMinute>},
    {"hour", 1, 1, start_of<Period::kHour>},
    {"day", 1, 1, start_of<Period::kDay>},
    {"month", 1, 1, start_of<Period::kMonth>},
    {"year", 1, 1, part_of_date<&std::tm::tm_year, 1900>},
    {"monthofyear", 1, 1, part_of_date<&std::tm::tm_mon>},
    {"dayofyear", 1, 1, part_of_date<&std::tm::tm_yday>},
    {"dayofmonth", 1, 1, part_of_date<&std::tm::tm_mday>},
    {"dayofweek", 1, 1, part_of_date<&std::tm::tm_wday>},
};

}  // namespace

std::span<const Function> time_functions() { return kTimeFunctions; }

}  // namespace kvorum::search::aggregate
