// The distance between two vectors of a field, in their stored form. Any thread.
#pragma once

#include "storage/search/vectors/vector_field.h"

namespace kvorum::search {

// L2 is the sum of the squared differences, IP is 1 minus the inner product, and COSINE is 1 minus
// the cosine. What is not a number counts as infinity. The sums are added in the same order with
// and without AVX2. `next` is a further vector, or `b`: it is loaded into the cache meanwhile.
using DistanceFunction = double (*)(const char* a, const char* b, size_t dimensions,
                                    const char* next);

[[nodiscard]] DistanceFunction distance_function(const VectorField& field);

}  // namespace kvorum::search
