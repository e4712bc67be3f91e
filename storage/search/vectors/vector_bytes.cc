#include "storage/search/vectors/vector_bytes.h"

#include <algorithm>
#include <bit>
#include <cfloat>
#include <cmath>

#include "base/text.h"
#include "storage/json/matches.h"
#include "storage/json/number.h"

namespace kvorum::search {
namespace {

// A float of 16 bits with so many of them for the fraction, rounded to the nearest even one.
// REQUIRES: it is in that type's range.
uint16_t short_float_of(double number, int fraction_bits) {
  const int least_exponent = 2 - (1 << (14 - fraction_bits));
  const int exponent = std::max(number == 0 ? INT16_MIN : std::ilogb(number), least_exponent);
  const auto digits =
      static_cast<int>(std::nearbyint(std::ldexp(std::abs(number), fraction_bits - exponent)));
  // The leading 1 of the digits raises the exponent's field.
  return static_cast<uint16_t>((number < 0 ? 0x8000 : 0) +
                               ((exponent - least_exponent) << fraction_bits) + digits);
}

// False if the type cannot hold the number.
bool append_element(ElementType type, double number, std::string& out) {
  const auto append = [&out](auto element) {
    out.append(reinterpret_cast<const char*>(&element), sizeof(element));
    return true;
  };
  const auto is_whole = [number](int least, int most) {
    return number >= least && number <= most && number == std::trunc(number);
  };
  switch (type) {
    case ElementType::kFloat64:
      return append(number);
    case ElementType::kFloat32:
      return std::abs(number) <= FLT_MAX && append(static_cast<float>(number));
    case ElementType::kFloat16:
      return std::abs(number) <= 65504 && append(short_float_of(number, 10));
    case ElementType::kBfloat16:
      return std::abs(number) <= 0x1.fep127 && append(short_float_of(number, 7));
    case ElementType::kInt8:
      return is_whole(INT8_MIN, INT8_MAX) && append(static_cast<int8_t>(number));
    case ElementType::kUint8:
      return is_whole(0, UINT8_MAX) && append(static_cast<uint8_t>(number));
  }
  return false;
}

}  // namespace

absl::Status check_vector_blob(const VectorField& field, std::string_view value) {
  if (value.size() == field.bytes()) return absl::OkStatus();
  return absl::InvalidArgumentError(base::concat("Could not add vector with blob size ",
                                                 value.size(), " (expected size ", field.bytes(),
                                                 ")"));
}

absl::Status append_json_vector(const VectorField& field, std::string_view value,
                                std::string& out) {
  size_t count = 0;
  for (json::Children each(value); each.next(); ++count) {
    if (count >= field.dimensions) continue;
    if (json::kind_of(each.value()) != json::Kind::kNumber ||
        !append_element(field.type, json::to_double(each.value()), out)) {
      return absl::InvalidArgumentError(base::concat("Invalid vector element at index ", count));
    }
  }
  if (count == field.dimensions) return absl::OkStatus();
  return absl::InvalidArgumentError(
      base::concat("Invalid vector length. Expected ", field.dimensions, ", got ", count));
}

}  // namespace kvorum::search
