// Which vectors of a field count as equal, and so share one place in its graph. Any thread.
#pragma once

#include "storage/search/vectors/distance.h"

namespace kvorum::search {

class EqualVectors {
 public:
  explicit EqualVectors(const VectorField& field);

  // All elements are 0 or -0.
  [[nodiscard]] bool is_zero(const char* vector) const;
  // Their elements are the same numbers. For COSINE it is enough that their distance is a rounding
  // error, as between multiples of one vector.
  [[nodiscard]] bool are_equal(const char* a, const char* b) const;
  // How far a vector can be from a query, if an equal one is within `radius`.
  [[nodiscard]] double widen(double radius) const;

 private:
  const VectorField field_;
  const DistanceFunction difference_;
  const double tolerance_;  // of difference_
};

}  // namespace kvorum::search
