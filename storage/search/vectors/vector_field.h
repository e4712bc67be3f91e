// What FT.CREATE says of a vector field. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/search/argument_reader.h"

namespace kvorum::search {

enum class ElementType : uint8_t { kFloat32, kFloat64, kFloat16, kBfloat16, kInt8, kUint8 };
enum class Metric : uint8_t { kL2, kInnerProduct, kCosine };

// As in FT.CREATE.
[[nodiscard]] std::string_view name_of(ElementType type);
[[nodiscard]] std::string_view name_of(Metric metric);

[[nodiscard]] constexpr size_t element_bytes(ElementType type) {
  constexpr size_t kBytes[] = {4, 8, 2, 2, 1, 1};
  return kBytes[static_cast<size_t>(type)];
}

struct VectorField {
  // Of one vector.
  [[nodiscard]] size_t bytes() const { return dimensions * element_bytes(type); }

  ElementType type = ElementType::kFloat32;
  Metric metric = Metric::kL2;
  size_t dimensions = 0;
  bool has_graph = false;  // HNSW, not FLAT
  uint64_t links = 16;     // M
  uint64_t ef_construction = 200, ef_runtime = 10;
  double epsilon = 0.01;
};

// Takes what follows the word VECTOR.
[[nodiscard]] VectorField read_vector_field(ArgumentReader& in);

}  // namespace kvorum::search
