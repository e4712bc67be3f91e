// KNN or VECTOR_RANGE in a query, and its parser. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/search/definition.h"
#include "storage/search/query_tokens.h"

namespace kvorum::search {

class TokenReader;

struct VectorQuery {
  [[nodiscard]] bool is_range() const { return radius.has_value(); }
  // Also takes the field's defaults for the options.
  void use_field(const Field& searched);
  // Fails unless it has the size of the field's vectors. REQUIRES: use_field().
  [[nodiscard]] absl::Status use_vector(std::string_view bytes);

  const Field* field = nullptr;
  std::string vector = {};
  uint64_t count = 0;  // of KNN
  std::optional<double> radius = {};
  std::string distance_name = {};  // empty: the reply does not get it
  uint64_t ef_runtime = 0;
  double epsilon = 0;
  bool is_exact = false;  // the client wants no graph
};

// "[KNN count @field $vector option …]"
[[nodiscard]] VectorQuery read_nearest(TokenReader& in);
// "radius $vector", after the word VECTOR_RANGE.
[[nodiscard]] VectorQuery read_vector_range(TokenReader& in, const Token& field);
// For an option, or an attribute in braces. `name` is in lower case. False: it is none of a vector.
bool set_vector_option(TokenReader& in, std::string_view name, std::string_view value,
                       VectorQuery& query);

}  // namespace kvorum::search
