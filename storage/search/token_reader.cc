#include "storage/search/token_reader.h"

#include <algorithm>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"

namespace kvorum::search {

const Token& TokenReader::take() {
  const Token& token = peek();
  if (token.kind != Token::Kind::kEnd) ++next_;
  return token;
}

bool TokenReader::accept(std::string_view symbol) {
  const bool found = peek().is(symbol);
  if (found) take();
  return found;
}

void TokenReader::expect(std::string_view symbol) {
  if (!accept(symbol)) fail_at(peek());
}

std::string_view TokenReader::value_of(const Token& token, size_t most_bytes) {
  if (token.kind != Token::Kind::kParameter) return token.contents();
  const auto found = options.parameters.find(token.contents());
  if (is_first_dialect()) {
    fail_at(token, "Syntax error: parameters need DIALECT 2,");
  } else if (found == options.parameters.end()) {
    fail(no_such_parameter(token.contents()));
  } else if ((parameter_bytes_ += std::min(found->second.size(), most_bytes)) > kMaxQueryBytes) {
    fail("ERR the parameters in a query's words and tags are limited to 1 MiB");
  } else {
    return found->second.substr(0, most_bytes);
  }
  return {};
}

bool TokenReader::count_word() {
  if (++words_ == kMaxQueryWords + 1)
    fail(base::concat("ERR a query is limited to ", kMaxQueryWords, " words, with their synonyms"));
  return words_ <= kMaxQueryWords;
}

double TokenReader::take_number() {
  const bool negated = peek(1).kind == Token::Kind::kParameter && accept("-");
  const Token& token = take();
  const bool is_parameter = token.kind == Token::Kind::kParameter;
  const std::string_view text = value_of(token);
  const std::optional<double> number = parse_real(text);
  if (is_parameter && !number.has_value()) {
    fail(base::concat("Invalid numeric value (", excerpt(text), ") for parameter `",
                      excerpt(token.contents()), "`"));
  } else if (!number.has_value() || (!is_parameter && token.kind != Token::Kind::kNumber)) {
    fail_at(token);
  }
  return negated ? 0 - number.value_or(0) : number.value_or(0);
}

const Field* TokenReader::field_of(const Token& token, std::optional<FieldType> type) {
  const Field* const field = definition.find(without_escapes(token.contents()));
  if (field != nullptr && type.value_or(field->type) == field->type) return field;
  fail_at(token, field == nullptr ? "Unknown field"
                                  : base::concat("Expected a ", name_of(*type), " field"));
  return nullptr;
}

void TokenReader::fail(std::string_view error) {
  status_.Update(absl::InvalidArgumentError(std::string(error)));
  next_ = tokens_.size() - 1;
}

void TokenReader::fail_at(const Token& token, std::string_view error) {
  const bool at_end = token.kind == Token::Kind::kEnd;
  fail(base::concat(error, " at offset ", token.text.data() - query_.data(), " near ",
                    at_end ? "the end" : excerpt(token.contents())));
}

}  // namespace kvorum::search
