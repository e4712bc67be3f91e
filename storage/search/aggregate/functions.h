// The functions of expressions, by name. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "storage/search/aggregate/expression.h"

namespace kvorum::search::aggregate {

struct Call {
  // These two fail if the argument is of another kind.
  [[nodiscard]] std::string_view text(size_t index) const;
  [[nodiscard]] double number(size_t index) const;

  const Function& function;
  std::span<const Value> arguments;
  QueryBudget& budget;
};

struct Function {
  std::string_view name;
  size_t least_arguments, most_arguments;
  Value (*compute)(const Call& call);  // only for kCall
  Expression::Kind kind = Expression::Kind::kCall;
};

// In any case. Null if there is none.
[[nodiscard]] const Function* find_function(std::string_view name);
[[nodiscard]] std::span<const Function> time_functions();

}  // namespace kvorum::search::aggregate
