#include "storage/search/aggregate/expression.h"

#include <cmath>

#include "absl/container/inlined_vector.h"
#include "base/text.h"
#include "storage/search/aggregate/functions.h"
#include "storage/search/errors.h"

namespace kvorum::search::aggregate {
namespace {

Value of_truth(bool truth) { return Value::of_number(truth ? 1 : 0); }

// A text is compared with a number as the number that it spells.
Value compare(const Value& a, Operator how, const Value& b, QueryBudget& budget) {
  budget.spend(std::min(a.memory_bytes(), b.memory_bytes()) / 64);
  const auto is_nan = [](const Value& value) {
    return value.kind() == Value::Kind::kNumber && std::isnan(value.number());
  };
  if (is_nan(a) || is_nan(b)) return of_truth(how == Operator::kUnequal);
  std::weak_ordering order = compare_values(a, b);
  const bool has_text = a.kind() == Value::Kind::kText || b.kind() == Value::Kind::kText;
  if (has_text && (a.kind() == Value::Kind::kNumber || b.kind() == Value::Kind::kNumber)) {
    const std::optional<double> x = number_in(a), y = number_in(b);
    if (x.has_value() && y.has_value()) {
      order = compare_values(Value::of_number(*x), Value::of_number(*y));
    } else if (how != Operator::kEqual && how != Operator::kUnequal) {
      return fail_with(budget, base::concat("Error converting string '",
                                            excerpt((x ? b : a).text()), "' to number"));
    }
  }
  if (std::is_eq(order)) {
    return of_truth(how == Operator::kEqual || how == Operator::kAtMost ||
                    how == Operator::kAtLeast);
  }
  if (how == Operator::kUnequal) return of_truth(true);
  if (std::is_lt(order)) return of_truth(how == Operator::kLess || how == Operator::kAtMost);
  return of_truth(how == Operator::kGreater || how == Operator::kAtLeast);
}

double calculate(double x, Operator how, double y) {
  switch (how) {
    case Operator::kAdd:
      return x + y;
    case Operator::kSubtract:
      return x - y;
    case Operator::kMultiply:
      return x * y;
    case Operator::kDivide:
      return x / y;
    case Operator::kRemainder:
      return std::fmod(x, y);
    default:
      return std::pow(x, y);
  }
}

Value apply_operator(const Value& left, Operator how, const Expression& operand, const Row& row,
                     QueryBudget& budget) {
  if (how == Operator::kOr || how == Operator::kAnd) {
    const bool is_decided = is_true(left) == (how == Operator::kOr);
    return of_truth(is_true(is_decided ? left : evaluate(operand, row, budget)));
  }
  const Value right = evaluate(operand, row, budget);
  if (how < Operator::kAdd) return compare(left, how, right, budget);
  const std::optional<double> x = number_in(left), y = number_in(right);
  if (!x.has_value() || !y.has_value())
    return fail_with(budget, "Could not convert value to a number");
  return Value::of_number(calculate(*x, how, *y));
}

Value call_function(const Expression& expression, const Row& row, QueryBudget& budget) {
  absl::InlinedVector<Value, 4> arguments;
  for (const Expression& operand : expression.operands)
    arguments.push_back(evaluate(operand, row, budget));
  // Each function takes a time in proportion to its arguments, or spends more itself.
  for (const Value& argument : arguments) budget.may_allocate(argument.memory_bytes());
  if (!budget.spend(8)) return Value::null();
  return expression.function->compute({*expression.function, arguments, budget});
}

}  // namespace

Value fail_with(QueryBudget& budget, std::string_view error) {
  budget.fail(absl::InvalidArgumentError(std::string(error)));
  return Value::null();
}

Value evaluate(const Expression& expression, const Row& row, QueryBudget& budget) {
  const std::vector<Expression>& operands = expression.operands;
  if (!budget.spend(2)) return Value::null();
  switch (expression.kind) {
    case Expression::Kind::kConstant:
      return expression.constant;
    case Expression::Kind::kProperty:
      if (!row[expression.slot].is_missing()) return row[expression.slot];
      return fail_with(budget, base::concat("Could not find the value for a parameter name, "
                                            "consider using EXISTS if applicable for ",
                                            excerpt(expression.constant.text())));
    case Expression::Kind::kNot:
      return of_truth(!is_true(evaluate(operands[0], row, budget)));
    case Expression::Kind::kExists:
      if (operands[0].kind != Expression::Kind::kProperty)
        return of_truth(!evaluate(operands[0], row, budget).is_null());
      return of_truth(!row[operands[0].slot].is_missing());
    case Expression::Kind::kCase:
      return evaluate(operands[is_true(evaluate(operands[0], row, budget)) ? 1 : 2], row, budget);
    case Expression::Kind::kCall:
      return call_function(expression, row, budget);
    case Expression::Kind::kChain:
      break;
  }
  Value result = evaluate(operands[0], row, budget);
  for (size_t i = 1; i < operands.size(); ++i)
    result = apply_operator(result, expression.operators[i - 1], operands[i], row, budget);
  return result;
}

bool is_true(const Value& value) {
  if (value.kind() == Value::Kind::kNumber) return value.number() != 0;
  if (value.kind() == Value::Kind::kText) return !value.text().empty();
  return value.kind() == Value::Kind::kList && !value.list().empty();
}

}  // namespace kvorum::search::aggregate
