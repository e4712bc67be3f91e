#include "storage/search/vectors/distance.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <type_traits>

#include "base/prefetch.h"
#include "base/wide_vectors.h"

namespace kvorum::search {
namespace {

// The compiler's own vectors: one AVX2 register, or two of SSE2 or NEON. They are passed by
// reference, as passing them by value depends on the instruction set.
using FloatLanes = float __attribute__((vector_size(32)));
using DoubleLanes = double __attribute__((vector_size(32)));
using IntLanes = int32_t __attribute__((vector_size(32)));
using HalfLanes = int16_t __attribute__((vector_size(16)));
using Int8Lanes = int8_t __attribute__((vector_size(8)));
using Uint8Lanes = uint8_t __attribute__((vector_size(8)));

template <class Stored>
void widen_lanes(const char* bytes, IntLanes& lanes) {
  Stored stored;
  std::memcpy(&stored, bytes, sizeof(stored));
  lanes = __builtin_convertvector(stored, IntLanes);
}

template <ElementType kType>
struct Elements {
  static constexpr bool kIsDouble = kType == ElementType::kFloat64;
  using Lanes = std::conditional_t<kIsDouble, DoubleLanes, FloatLanes>;
  static constexpr size_t kLanes = kIsDouble ? 4 : 8;
  static constexpr size_t kBytes = element_bytes(kType);

  static void load(const char* bytes, Lanes& lanes) {
    if constexpr (kBytes >= 4) {
      std::memcpy(&lanes, bytes, sizeof(lanes));
    } else if constexpr (kBytes == 1) {
      IntLanes wide;
      widen_lanes<std::conditional_t<kType == ElementType::kInt8, Int8Lanes, Uint8Lanes>>(bytes,
                                                                                          wide);
      lanes = __builtin_convertvector(wide, FloatLanes);
    } else {
      // A FLOAT16 becomes a float with too small an exponent, which the factor corrects.
      constexpr bool kIsHalf = kType == ElementType::kFloat16;
      IntLanes wide;
      widen_lanes<HalfLanes>(bytes, wide);
      wide = kIsHalf ? wide << 13 & (INT32_MIN | 0x0fffffff) : wide << 16;
      std::memcpy(&lanes, &wide, sizeof(lanes));
      if constexpr (kIsHalf) lanes *= 0x1p112F;
    }
  }
};

template <class Real>
double cosine_distance(Real both, Real of_a, Real of_b) {
  const Real lengths = std::sqrt(of_a * of_b);
  return lengths == 0 ? 1 : std::max(static_cast<double>(1 - both / lengths), 0.0);
}

// For elements whose squares are too large or too small for the lanes. Slow.
template <ElementType kType>
[[gnu::noinline]] double wide_cosine_distance(const char* a, const char* b, size_t bytes) {
  using Type = Elements<kType>;
  long double both = 0, of_a = 0, of_b = 0;
  const auto element = [](const char* at) -> long double {
    std::array<char, Type::kLanes * Type::kBytes> padded{};
    std::memcpy(padded.data(), at, Type::kBytes);
    typename Type::Lanes lanes;
    Type::load(padded.data(), lanes);
    return lanes[0];
  };
  for (size_t at = 0; at < bytes; at += Type::kBytes) {
    const long double x = element(a + at), y = element(b + at);
    both += x * y;
    of_a += x * x;
    of_b += y * y;
  }
  return cosine_distance(both, of_a, of_b);
}

// Four sums side by side keep the adders busy.
template <ElementType kType, Metric kMetric>
class DistanceSums {
  using Type = Elements<kType>;
  using Lanes = typename Type::Lanes;
  static constexpr size_t kSums = 4, kLanesBytes = Type::kLanes * Type::kBytes;

 public:
  static constexpr size_t kStepBytes = kSums * kLanesBytes;

  void add(const char* a, const char* b) {
#pragma GCC unroll 4
    for (size_t i = 0; i < kSums; ++i) {
      Lanes x, y;
      Type::load(a + i * kLanesBytes, x);
      Type::load(b + i * kLanesBytes, y);
      both_[i] += kMetric == Metric::kL2 ? (x - y) * (x - y) : x * y;
      if constexpr (kMetric == Metric::kCosine) {
        of_a_[i] += x * x;
        of_b_[i] += y * y;
      }
    }
  }

  // The arguments are the whole vectors.
  double distance(const char* a, const char* b, size_t bytes) const {
    double result = total(both_);
    if constexpr (kMetric == Metric::kCosine) {
      const double of_a = total(of_a_), of_b = total(of_b_);
      const bool in_range = std::min(of_a, of_b) > 1e-30 && std::isfinite(of_a * of_b);
      result =
          in_range ? cosine_distance(result, of_a, of_b) : wide_cosine_distance<kType>(a, b, bytes);
    } else if constexpr (kMetric == Metric::kInnerProduct) {
      result = 1 - result;
    }
    if (std::isnan(result)) return HUGE_VAL;
    return Type::kIsDouble || std::abs(result) > 0x1p127 ? result : static_cast<float>(result);
  }

 private:
  static double total(const Lanes (&sums)[kSums]) {
    const Lanes lanes = (sums[0] + sums[1]) + (sums[2] + sums[3]);
    double sum = 0;
    for (size_t i = 0; i < Type::kLanes; ++i) sum += lanes[i];
    return sum;
  }

  Lanes both_[kSums] = {}, of_a_[kSums] = {}, of_b_[kSums] = {};
};

template <ElementType kType, Metric kMetric>
double distance_between(const char* a, const char* b, size_t dimensions, const char* next) {
  return base::with_wide_vectors([=] {
    constexpr size_t kStep = DistanceSums<kType, kMetric>::kStepBytes, kCacheLine = 64;
    DistanceSums<kType, kMetric> sums;
    const size_t bytes = dimensions * Elements<kType>::kBytes;
    size_t at = 0;
    for (; at + kStep <= bytes; at += kStep) {
      base::prefetch(next + at);
      if constexpr (kStep > kCacheLine) base::prefetch(next + at + kCacheLine);
      sums.add(a + at, b + at);
    }
    if (at < bytes) {
      std::array<char, kStep> rest_of_a{}, rest_of_b{};
      std::memcpy(rest_of_a.data(), a + at, bytes - at);
      std::memcpy(rest_of_b.data(), b + at, bytes - at);
      base::prefetch(next + at);
      sums.add(rest_of_a.data(), rest_of_b.data());
    }
    return sums.distance(a, b, bytes);
  });
}

template <ElementType kType>
constexpr std::array<DistanceFunction, 3> kByMetric = {
    distance_between<kType, Metric::kL2>, distance_between<kType, Metric::kInnerProduct>,
    distance_between<kType, Metric::kCosine>};

}  // namespace

DistanceFunction distance_function(const VectorField& field) {
  using enum ElementType;
  static constexpr std::array kByType = {kByMetric<kFloat32>, kByMetric<kFloat64>,
                                         kByMetric<kFloat16>, kByMetric<kBfloat16>,
                                         kByMetric<kInt8>,    kByMetric<kUint8>};
  return kByType[static_cast<size_t>(field.type)][static_cast<size_t>(field.metric)];
}

}  // namespace kvorum::search
