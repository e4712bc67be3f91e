// Numbers in normalised text: 64-bit integers, signed or not, and finite doubles. Pure functions.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace kvorum::json {

// Any spelling that JSON allows. Nothing for other text, or a number too large for a double.
[[nodiscard]] std::optional<double> parse_number(std::string_view token);

[[nodiscard]] bool is_integer(std::string_view number);
[[nodiscard]] double to_double(std::string_view number);
// By value: 3 equals 3.0.
[[nodiscard]] std::partial_ordering compare_numbers(std::string_view a, std::string_view b);

// The shortest digits that read back as the value, always with a point or an exponent: 100.0, 1e16.
// REQUIRES: the value is finite.
void append_double(std::string& out, double value);

enum class FloatWidth : uint8_t { kBf16, kFp16, kFp32, kFp64 };

// The shortest decimal that, at this width, is the same number as `value`; at 16 bits a whole
// number keeps all its digits. Redis shows the elements of an array so. Nothing on overflow.
[[nodiscard]] std::optional<double> shortest_at_width(double value, FloatWidth width);
// Whether `exact` fits into 16 or 32 bits, and Redis then shows it as `shown`.
[[nodiscard]] bool is_shown_as(double exact, double shown);

enum class Operation : uint8_t { kAdd, kMultiply, kPower };

// Two signed 64-bit integers give an integer, anything else a double. Overflow is an error.
absl::StatusOr<std::string> calculate(std::string_view a, Operation operation, std::string_view b);

}  // namespace kvorum::json
