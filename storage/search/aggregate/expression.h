// The expressions of APPLY and FILTER. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/search/aggregate/value.h"
#include "storage/search/query_budget.h"

namespace kvorum::search::aggregate {

// The plan gives each property a slot, which is its place in the row.
using Slot = size_t;
using Row = std::vector<Value>;

struct Function;

enum class Operator : uint8_t {
  kOr,
  kAnd,
  kEqual,
  kUnequal,
  kLess,
  kAtMost,
  kGreater,
  kAtLeast,
  kAdd,  // the first of arithmetic
  kSubtract,
  kMultiply,
  kDivide,
  kRemainder,
  kPower,
};

struct Expression {
  // A chain applies its operators from left to right, so a long sum makes no deep tree.
  enum class Kind : uint8_t { kConstant, kProperty, kNot, kChain, kExists, kCase, kCall };

  Kind kind = Kind::kConstant;
  Value constant = {};  // of a property: its name, for errors
  Slot slot = 0;
  const Function* function = nullptr;
  std::vector<Expression> operands = {};
  std::vector<Operator> operators = {};  // one before each operand but the first
};

using FindSlot = absl::FunctionRef<Slot(std::string_view property)>;

// Adds the number of its operands and operators to `parts`, which kMaxExpressionParts bounds.
absl::StatusOr<Expression> parse_expression(std::string_view text, FindSlot find_slot,
                                            size_t& parts);

// An error goes to the budget, and the result then means nothing.
[[nodiscard]] Value evaluate(const Expression& expression, const Row& row, QueryBudget& budget);

// Gives the error to the budget, and returns null.
Value fail_with(QueryBudget& budget, std::string_view error);

// False for null, zero, and an empty text or list.
[[nodiscard]] bool is_true(const Value& value);

}  // namespace kvorum::search::aggregate
