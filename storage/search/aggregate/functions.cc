#include "storage/search/aggregate/functions.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <functional>
#include <string>

#include "base/text.h"
#include "storage/search/aggregate/limits.h"
#include "storage/search/errors.h"
#include "storage/search/field_values.h"
#include "storage/values/earth.h"

namespace kvorum::search::aggregate {
namespace {

template <double (*kOf)(double)>
Value of_real(const Call& call) {
  return Value::of_number(kOf(number_in(call.arguments[0]).value_or(NAN)));
}

Value text_to_number(const Call& call) {
  if (const auto number = number_in(call.arguments[0])) return Value::of_number(*number);
  return fail_with(call.budget, base::concat("to_number: cannot convert string '",
                                             excerpt(text_of(call.arguments[0])), "'"));
}

Value value_to_text(const Call& call) { return Value::of_text(text_of(call.arguments[0])); }

template <std::string (*kChange)(std::string_view)>
Value in_other_case(const Call& call) {
  if (call.arguments[0].kind() != Value::Kind::kText) return Value::null();
  return Value::of_text(kChange(call.text(0)));
}

Value length_of_text(const Call& call) {
  return Value::of_number(static_cast<double>(call.text(0).size()));
}

Value starts_with(const Call& call) {
  return Value::of_number(call.text(0).starts_with(call.text(1)) ? 1 : 0);
}

// Occurrences may overlap.
Value count_occurrences(const Call& call) {
  std::string_view rest = call.text(0);
  const std::string_view part = call.text(1);
  if (part.empty()) return Value::of_number(static_cast<double>(rest.size() + 1));
  double count = 0;
  for (; call.budget.spend(1 + part.size() / 4); ++count) {
    const void* const found = memmem(rest.data(), rest.size(), part.data(), part.size());
    if (found == nullptr) break;
    rest.remove_prefix(static_cast<size_t>(static_cast<const char*>(found) - rest.data()) + 1);
  }
  return Value::of_number(count);
}

// A negative offset counts from the end, and a negative length leaves out so many bytes there.
Value part_of_text(const Call& call) {
  const std::string_view text = call.text(0);
  const auto place = [](double number, size_t size) {
    const auto most = static_cast<double>(size);
    number = std::isnan(number) ? 0 : std::trunc(number);
    return static_cast<size_t>(std::clamp(number < 0 ? most + number : number, 0.0, most));
  };
  const std::string_view rest = text.substr(place(call.number(1), text.size()));
  return Value::of_text(rest.substr(0, place(call.number(2), rest.size())));
}

Value format_text(const Call& call) {
  std::string text;
  size_t next = 1;
  for (std::string_view rest = call.text(0); !rest.empty();) {
    const size_t plain = std::min(rest.find('%'), rest.size());
    if (plain != 0) {
      text += rest.substr(0, plain);
    } else if (rest.starts_with("%%")) {
      text += '%';
    } else if (rest.size() == 1) {
      return fail_with(call.budget, "Bad format string!");
    } else if (next == call.arguments.size()) {
      return fail_with(call.budget, "Not enough arguments for format");
    } else if (rest[1] != 's') {
      return fail_with(call.budget, "Unknown format specifier passed");
    } else {
      const Value& argument = call.arguments[next++];
      text += argument.is_null() ? "(null)" : text_of(argument);
    }
    rest.remove_prefix(plain != 0 ? plain : 2);
    if (text.size() > kMaxFormattedBytes)
      return fail_with(call.budget,
                       base::concat("ERR format() is limited to ", kMaxFormattedBytes, " bytes"));
  }
  return Value::of_text(text);
}

Value split_text(const Call& call) {
  const auto set_of = [&](size_t index, std::string_view otherwise) {
    std::array<bool, 256> has = {};
    for (const char c : index < call.arguments.size() ? call.text(index) : otherwise)
      has[static_cast<unsigned char>(c)] = true;
    return [has](char c) { return has[static_cast<unsigned char>(c)]; };
  };
  const auto separates = set_of(1, ","), is_stripped = set_of(2, " ");
  ValueList parts;
  for (const Value& item : items_of(call.arguments[0])) {
    std::string_view rest = Call{call.function, {&item, 1}, call.budget}.text(0);
    while (!rest.empty() && call.budget.spend(4)) {
      std::string_view part(rest.begin(), std::ranges::find_if(rest, std::cref(separates)));
      rest.remove_prefix(std::min(part.size() + 1, rest.size()));
      while (!part.empty() && is_stripped(part.front())) part.remove_prefix(1);
      while (!part.empty() && is_stripped(part.back())) part.remove_suffix(1);
      if (part.empty()) continue;
      if (parts.size() == kMaxSplitParts)
        return fail_with(call.budget,
                         base::concat("ERR split() is limited to ", kMaxSplitParts, " parts"));
      parts.push_back(Value::of_text(part));
    }
  }
  return Value::of_list(std::move(parts));
}

// Each of the two points is one text "longitude,latitude", or two numbers.
Value distance_on_earth(const Call& call) {
  std::span<const Value> rest = call.arguments;
  const auto take_point = [&]() -> std::optional<storage::GeoPoint> {
    if (rest.empty()) return std::nullopt;
    const Value& first = rest.front();
    rest = rest.subspan(1);
    const std::optional<double> longitude = number_in(first);
    if (!longitude.has_value())
      return first.kind() == Value::Kind::kText ? parse_point(first.text()) : std::nullopt;
    if (rest.empty()) return std::nullopt;
    const double latitude = number_in(rest.front()).value_or(NAN);
    rest = rest.subspan(1);
    return storage::GeoPoint{*longitude, latitude};
  };
  const std::optional<storage::GeoPoint> from = take_point(), to = take_point();
  if (!from.has_value() || !to.has_value() || !rest.empty()) return Value::of_number(NAN);
  return Value::of_number(std::round(storage::distance_m(*from, *to) * 100) / 100);
}

constexpr Function kFunctions[] = {
    {"exists", 1, 1, nullptr, Expression::Kind::kExists},
    {"case", 3, 3, nullptr, Expression::Kind::kCase},
    {"abs", 1, 1, of_real<fabs>},
    {"ceil", 1, 1, of_real<ceil>},
    {"floor", 1, 1, of_real<floor>},
    {"sqrt", 1, 1, of_real<sqrt>},
    {"exp", 1, 1, of_real<exp>},
    {"log", 1, 1, of_real<log>},
    {"log2", 1, 1, of_real<log2>},
    {"to_number", 1, 1, text_to_number},
    {"to_str", 1, 1, value_to_text},
    {"lower", 1, 1, in_other_case<base::lower>},
    {"upper", 1, 1, in_other_case<base::upper>},
    {"strlen", 1, 1, length_of_text},
    {"startswith", 2, 2, starts_with},
    {"contains", 2, 2, count_occurrences},
    {"substr", 3, 3, part_of_text},
    {"format", 1, kMaxExpressionParts, format_text},
    {"split", 1, 3, split_text},
    {"geodistance", 2, 4, distance_on_earth},
};

void refuse_argument(const Call& call, size_t index, std::string_view wanted) {
  fail_with(call.budget, base::concat("Invalid type for argument ", index, " in function '",
                                      call.function.name, "'. Expected ", wanted));
}

}  // namespace

std::string_view Call::text(size_t index) const {
  if (arguments[index].kind() == Value::Kind::kText) return arguments[index].text();
  refuse_argument(*this, index, "string");
  return "";
}

double Call::number(size_t index) const {
  if (arguments[index].kind() == Value::Kind::kNumber) return arguments[index].number();
  refuse_argument(*this, index, "number");
  return 0;
}

const Function* find_function(std::string_view name) {
  for (const auto table : {std::span<const Function>(kFunctions), time_functions()}) {
    for (const Function& function : table) {
      if (base::equal_ignoring_case(function.name, name)) return &function;
    }
  }
  return nullptr;
}

}  // namespace kvorum::search::aggregate
