#include "storage/search/vectors/equal_vectors.h"

#include <cmath>
#include <cstdint>
#include <cstring>

namespace kvorum::search {
namespace {

// An inner product does not tell whether two vectors differ.
DistanceFunction difference_function(VectorField field) {
  if (field.metric == Metric::kInnerProduct) field.metric = Metric::kL2;
  return distance_function(field);
}

double rounding_error_of(const VectorField& field) {
  if (field.metric != Metric::kCosine) return 0;
  return field.type == ElementType::kFloat64 ? 0x1p-48 : 0x1p-22;
}

}  // namespace

EqualVectors::EqualVectors(const VectorField& field)
    : field_(field),
      difference_(difference_function(field)),
      tolerance_(rounding_error_of(field)) {}

bool EqualVectors::is_zero(const char* vector) const {
  const size_t width = element_bytes(field_.type), bytes = field_.bytes();
  for (size_t at = 0; at < bytes; ++at) {
    // Only floats are wider than a byte. Their last byte has the sign.
    const bool has_sign = width > 1 && (at & (width - 1)) == width - 1;
    if ((static_cast<uint8_t>(vector[at]) & (has_sign ? 0x7f : 0xff)) != 0) return false;
  }
  return true;
}

// A vector with a NaN is infinitely far from itself, so the bytes are compared too.
bool EqualVectors::are_equal(const char* a, const char* b) const {
  return std::memcmp(a, b, field_.bytes()) == 0 ||
         difference_(a, b, field_.dimensions, b) <= tolerance_;
}

// The triangle inequality holds for the roots of COSINE distances. The factor allows for rounding.
double EqualVectors::widen(double radius) const {
  if (tolerance_ == 0) return radius;
  const double root = std::sqrt(radius) + 2 * std::sqrt(tolerance_);
  return root * root;
}

}  // namespace kvorum::search
