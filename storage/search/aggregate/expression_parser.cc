// Reads an expression by precedence climbing.
#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <utility>

#include "base/text.h"
#include "storage/search/aggregate/expression.h"
#include "storage/search/aggregate/functions.h"
#include "storage/search/aggregate/limits.h"
#include "storage/search/errors.h"
#include "storage/search/words.h"

namespace kvorum::search::aggregate {
namespace {

struct Infix {
  std::string_view sign;
  Operator meaning;
  int precedence;
};

constexpr int kOfComparisons = 3;  // as in Redis, "!" binds less than they do
// A sign stands before those that it begins with.
constexpr Infix kInfixes[] = {
    {"||", Operator::kOr, 1},
    {"&&", Operator::kAnd, 2},
    {"==", Operator::kEqual, kOfComparisons},
    {"!=", Operator::kUnequal, kOfComparisons},
    {"<=", Operator::kAtMost, kOfComparisons},
    {">=", Operator::kAtLeast, kOfComparisons},
    {"<", Operator::kLess, kOfComparisons},
    {">", Operator::kGreater, kOfComparisons},
    {"+", Operator::kAdd, 4},
    {"-", Operator::kSubtract, 4},
    {"*", Operator::kMultiply, 5},
    {"/", Operator::kDivide, 5},
    {"%", Operator::kRemainder, 5},
    {"^", Operator::kPower, 6},
};

bool is_in_name(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte >= 0x80 || c == '_' || std::isalnum(byte) != 0;
}

class ExpressionParser {
 public:
  ExpressionParser(std::string_view text, FindSlot find_slot, size_t& parts)
      : text_(text), rest_(text), find_slot_(find_slot), parts_(parts) {}

  absl::StatusOr<Expression> parse() {
    Expression whole = read_chain(0);
    if (!rest_.empty()) fail_here();
    if (!status_.ok()) return status_;
    return whole;
  }

 private:
  // Up to the first operator that binds less.
  Expression read_chain(int least_precedence);
  Expression read_operand();
  Expression read_property();
  Expression read_text();
  Expression read_number();
  Expression read_name();
  Expression read_call(std::string_view name);

  void skip_blanks() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
  }
  bool accept(std::string_view sign) {
    skip_blanks();
    const bool found = rest_.starts_with(sign);
    if (found) rest_.remove_prefix(sign.size());
    return found;
  }
  // A backslash takes the next character along.
  template <typename Belongs>
  std::string_view take_while(Belongs belongs) {
    size_t size = 0;
    while (size < rest_.size() && (rest_[size] == '\\' || belongs(rest_[size])))
      size += rest_[size] == '\\' ? 2 : 1;
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  // After the first error there is no more text.
  Expression fail(std::string_view error) {
    status_.Update(absl::InvalidArgumentError(std::string(error)));
    rest_.remove_prefix(rest_.size());
    return {};
  }
  Expression fail_here() {
    return fail(base::concat("Syntax error at offset ", text_.size() - rest_.size(), " near '",
                             excerpt(rest_), "'"));
  }

  const std::string_view text_;
  std::string_view rest_;
  const FindSlot find_slot_;
  size_t& parts_;
  size_t depth_ = 0;
  absl::Status status_;
};

Expression ExpressionParser::read_chain(int least_precedence) {
  if (depth_ == kMaxExpressionDepth)
    return fail(base::concat("ERR an expression is limited to a depth of ", kMaxExpressionDepth));
  ++depth_;
  Expression chain{.kind = Expression::Kind::kChain};
  chain.operands.push_back(read_operand());
  for (;;) {
    skip_blanks();
    const auto* const infix = std::ranges::find_if(
        kInfixes, [&](const Infix& known) { return rest_.starts_with(known.sign); });
    if (infix == std::end(kInfixes) || infix->precedence < least_precedence) break;
    rest_.remove_prefix(infix->sign.size());
    ++parts_;
    chain.operators.push_back(infix->meaning);
    const bool groups_to_right = infix->meaning == Operator::kPower;
    chain.operands.push_back(read_chain(infix->precedence + (groups_to_right ? 0 : 1)));
  }
  --depth_;
  return chain.operators.empty() ? std::move(chain.operands.front()) : std::move(chain);
}

Expression ExpressionParser::read_operand() {
  if (++parts_ > kMaxExpressionParts) {
    return fail(base::concat("ERR expressions are limited to ", kMaxExpressionParts,
                             " operands and operators"));
  }
  if (accept("(")) {
    Expression inner = read_chain(0);
    return accept(")") ? std::move(inner) : fail_here();
  }
  if (accept("!")) {
    Expression negation{.kind = Expression::Kind::kNot};
    negation.operands.push_back(read_chain(kOfComparisons));
    return negation;
  }
  if (accept("@")) return read_property();
  if (rest_.starts_with('"') || rest_.starts_with('\'')) return read_text();
  const bool is_name = !rest_.empty() && std::isalpha(static_cast<unsigned char>(rest_[0])) != 0;
  return is_name ? read_name() : read_number();
}

Expression ExpressionParser::read_property() {
  const std::string name = without_escapes(take_while(is_in_name));
  if (name.empty()) return fail_here();
  return {.kind = Expression::Kind::kProperty,
          .constant = Value::of_text(name),
          .slot = find_slot_(name)};
}

Expression ExpressionParser::read_text() {
  const std::string_view quote = rest_.substr(0, 1);
  rest_.remove_prefix(1);
  const std::string_view text = take_while([&](char c) { return c != quote[0]; });
  if (!accept(quote)) return fail_here();
  return {.constant = Value::of_text(without_escapes(text))};
}

Expression ExpressionParser::read_number() {
  const char* const end = rest_.data() + rest_.size();
  double number = 0;
  const auto read = std::from_chars(rest_.data() + (rest_.starts_with('+') ? 1 : 0), end, number);
  if (read.ec != std::errc() || std::isnan(number)) return fail_here();
  const auto integer = base::parse_integer<int64_t>({rest_.data(), read.ptr});
  rest_ = {read.ptr, end};
  return {.constant = integer ? Value::of_stored_integer(*integer) : Value::of_number(number)};
}

Expression ExpressionParser::read_name() {
  const std::string_view name = take_while(is_in_name);
  if (accept("(")) return read_call(name);
  if (name == "NULL") return {.constant = Value::null()};
  if (name == "inf") return {.constant = Value::of_number(INFINITY)};
  return fail(base::concat("Unknown symbol '", excerpt(name), "'"));
}

Expression ExpressionParser::read_call(std::string_view name) {
  if (base::equal_ignoring_case(name, "matched_terms")) return fail(not_supported("matched_terms"));
  const Function* const function = find_function(name);
  if (function == nullptr) return fail(base::concat("Unknown function name '", excerpt(name), "'"));
  Expression call{.kind = function->kind, .function = function};
  if (!accept(")")) {
    do {
      call.operands.push_back(read_chain(0));
    } while (accept(","));
    if (!accept(")")) return fail_here();
  }
  const size_t count = call.operands.size(), least = function->least_arguments,
               most = function->most_arguments;
  if (count >= least && count <= most) return call;
  return fail(base::concat("Function '", name, "' expects ",
                           least == most ? "" : base::concat("between ", least, " and "), most,
                           " arguments, but got ", count));
}

}  // namespace

absl::StatusOr<Expression> parse_expression(std::string_view text, FindSlot find_slot,
                                            size_t& parts) {
  return ExpressionParser(text, find_slot, parts).parse();
}

}  // namespace kvorum::search::aggregate
