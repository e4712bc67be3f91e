#include "storage/search/query_conditions.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"
#include "storage/search/search_box.h"
#include "storage/search/unicode.h"
#include "storage/search/word_queries.h"

namespace kvorum::search {
namespace {

using Form = TermPattern::Kind;
using TokenKind = Token::Kind;

constexpr std::string_view kNeedsIndexEmpty =
    "Use `INDEXEMPTY` in field creation in order to index and query for empty strings";

bool is_term(const Token& token) {
  return token.kind == TokenKind::kWord || token.kind == TokenKind::kNumber ||
         token.kind == TokenKind::kParameter || token.kind == TokenKind::kQuoted;
}

bool begins_with_star(const TokenReader& in) {
  return in.peek().is("*") && in.touches_next() && is_term(in.peek(1));
}

bool begins_pattern(const TokenReader& in) {
  return in.peek().kind == TokenKind::kPattern || begins_with_star(in) ||
         (is_term(in.peek()) && in.peek(1).is("*") && in.touches_next());
}

std::string take_term(TokenReader& in) {
  if (!is_term(in.peek())) in.fail_at(in.peek());
  return without_escapes(in.value_of(in.take()));
}

// w'a?c*', or a term with a star at one end or both. Nullopt: it matches nothing.
std::optional<TermPattern> take_pattern(TokenReader& in) {
  const Token& first = in.peek();
  TermPattern pattern{.kind = Form::kWildcard};
  if (first.kind == TokenKind::kPattern) {
    const std::string_view text = in.take().contents();
    pattern.text = text.starts_with('$') && in.options.parameters.contains(text.substr(1))
                       ? in.value_of({TokenKind::kParameter, text})
                       : text;
  } else {
    if (in.accept("*")) pattern.text = "*";
    const bool ends_with_star = in.peek(1).is("*") && in.touches_next();
    const std::string affix = take_term(in);
    pattern.text += literal_in_wildcard(affix);
    if (ends_with_star) pattern.text += in.take().text;
    if (affix.size() < in.options.shortest_affix) return std::nullopt;
  }
  if (pattern.text.size() > kMaxPatternBytes) in.fail_at(first, "ERR a pattern is too long");
  return pattern;
}

Query read_fuzzy(TokenReader& in, TextFields fields) {
  constexpr int kMostDistance = 3;
  const Token& first = in.peek();
  TermPattern term{.kind = Form::kFuzzy};
  while (term.distance < kMostDistance && in.accept("%")) ++term.distance;
  term.text = take_term(in);
  for (int i = 0; i < term.distance; ++i) in.expect("%");
  if (term.text.size() > kMaxPatternBytes) in.fail_at(first, "ERR a fuzzy word is too long");
  return query_of_pattern(in, term, fields);
}

Query empty_text_query(TokenReader& in, TextFields fields) {
  const auto indexes_empty = [&](const Field& field) {
    return (field.bit & fields) != 0 && field.index_empty;
  };
  if (fields != kAllTextFields && fields != 0 &&
      std::ranges::none_of(in.definition.fields, indexes_empty))
    in.fail(kNeedsIndexEmpty);
  return {.kind = Query::Kind::kWord, .terms = {TermPattern()}, .text_fields = fields};
}

QueryPart read_phrase(TokenReader& in, TextFields fields) {
  if (!in.accept("\"")) {
    const std::string_view text = in.take().contents();
    return text.empty() ? empty_text_query(in, fields) : query_of_phrase(in, text, fields);
  }
  std::vector<std::string> words;
  do {
    const Token& token = in.peek();
    const std::string& word = words.emplace_back(take_term(in));
    // As in Redis. Redis OM turns this error into advice on stop words.
    if (words.size() <= 2 && !in.options.keeps_stop_words &&
        in.definition.stop_words.has(to_lower(word), word, Cutting::kPlain)) {
      in.fail_at(token);
    }
  } while (in.status().ok() && !in.accept("\""));
  return query_of_phrase(in, words, fields);
}

// Nullopt: it matches nothing.
std::optional<TermPattern> take_tag(TokenReader& in) {
  if (begins_pattern(in)) return take_pattern(in);
  TermPattern tag{.text = take_term(in)};
  while (is_term(in.peek())) tag.text += base::concat(" ", take_term(in));
  return tag;
}

// The two ends, or in dialect 2 also one number. REQUIRES: the bracket is open.
Interval take_interval(TokenReader& in) {
  const bool without_low = in.accept("(");
  const double low = in.take_number();
  if (!without_low && !in.is_first_dialect() && in.peek().is("]")) return {low, low};
  const bool without_high = in.accept("(");
  const double high = in.take_number();
  if (low > high || ((without_low || without_high) && low == high)) return {1, 0};
  return {without_low ? exclusive_bound(low, true) : low,
          without_high ? exclusive_bound(high, false) : high};
}

bool is_circle(const TokenReader& in) {
  int values = 0;
  for (size_t i = 0; values < 4; ++i) {
    if (is_term(in.peek(i))) {
      ++values;
    } else if (!in.peek(i).is("-")) {
      return false;
    }
  }
  return true;
}

Query::Circle take_circle(TokenReader& in) {
  const storage::GeoPoint center{in.take_number(), in.take_number()};
  const double radius = in.take_number();
  const absl::StatusOr<Query::Circle> circle = make_circle(center, radius, take_term(in));
  if (!circle.ok()) in.fail(base::view(circle.status().message()));
  return circle.value_or(Query::Circle());
}

struct Attribute {
  std::string name, value;  // the name in lower case
};

std::vector<Attribute> take_attributes(TokenReader& in) {
  std::vector<Attribute> all;
  in.expect("=>");
  in.expect("{");
  while (in.peek().kind == TokenKind::kParameter) {
    std::string name = base::lower(in.take().contents());
    in.expect(":");
    all.push_back({std::move(name), take_term(in)});
    if (!in.accept(";")) break;
  }
  in.expect("}");
  return all;
}

void fail_attribute(TokenReader& in, const Attribute& attribute) {
  in.fail(
      base::concat("Invalid value (", excerpt(attribute.value), ") for `", attribute.name, "`"));
}

bool truth_of(TokenReader& in, const Attribute& attribute) {
  const std::string word = base::lower(attribute.value);
  const bool yes = word == "true" || word == "1";
  if (!yes && word != "false" && word != "0") fail_attribute(in, attribute);
  return yes;
}

void set_attribute(TokenReader& in, const Attribute& attribute, Query& query) {
  const auto& [name, value] = attribute;
  if (query.vector != nullptr && set_vector_option(in, name, value, *query.vector)) return;
  bool valid = true;
  if (name == "weight") {
    query.weight = parse_real(value).value_or(-1);
    valid = query.weight >= 0 && std::isfinite(query.weight);
  } else if (name == "slop") {
    query.nearness.slop = base::parse_integer<int64_t>(value).value_or(-2);
    valid = query.nearness.slop >= -1;
  } else if (name == "inorder") {
    query.nearness.in_order = truth_of(in, attribute);
  } else if (name == "text" || name == "prefix" || name == "typos") {
    in.fail(base::concat("Attribute ", name, " is only for a parameter with `$text: true`"));
  } else if (name != "phonetic") {
    in.fail(base::concat("Invalid attribute ", excerpt(name)));
  } else if (truth_of(in, attribute)) {
    in.fail(not_supported("$phonetic"));
  }
  if (!valid) fail_attribute(in, attribute);
  if (query.origin == Query::Origin::kCuttings && name != "weight") {
    for (Query& child : query.children) set_attribute(in, attribute, child);
  }
}

// A parameter with $text among its attributes.
bool begins_typed_text(const TokenReader& in) {
  constexpr size_t kTokensOfAttribute = 4;  // with its semicolon
  if (in.peek().kind != TokenKind::kParameter || !in.peek(1).is("=>")) return false;
  for (size_t at = 3; in.peek(at - 1).is(at == 3 ? "{" : ";"); at += kTokensOfAttribute) {
    if (base::equal_ignoring_case(in.peek(at).text, "$text")) return true;
  }
  return false;
}

Query read_typed_text(TokenReader& in, TextFields fields) {
  // With a few bytes more, the text is seen to be too long, and its last letter is whole.
  const std::string_view text = in.value_of(in.take(), kMaxTypedBytes + 4);
  Typing typing;
  std::vector<Attribute> others;
  for (Attribute& attribute : take_attributes(in)) {
    if (attribute.name == "prefix") {
      typing.completes_last_word = truth_of(in, attribute);
    } else if (attribute.name == "typos") {
      typing.allows_typos = truth_of(in, attribute);
    } else if (attribute.name != "text" || !truth_of(in, attribute)) {
      others.push_back(std::move(attribute));
    }
  }
  Query query = query_of_typed_text(in, text, fields, typing);
  for (const Attribute& attribute : others) set_attribute(in, attribute, query);
  return query;
}

}  // namespace

QueryPart join(Query::Kind kind, std::vector<Query> children, Nearness nearness) {
  if (children.empty()) return std::nullopt;
  if (children.size() == 1) return std::move(children.front());
  return Query{.kind = kind, .children = std::move(children), .nearness = nearness};
}

std::string literal_in_wildcard(std::string_view text) {
  std::string pattern;
  for (const char c : text) {
    if (c == '*' || c == '?' || c == '\\') pattern += '\\';
    pattern += c;
  }
  return pattern;
}

bool begins_text(const TokenReader& in) {
  const Token& token = in.peek();
  return is_term(token) || token.is("\"") || token.is("%") || begins_pattern(in);
}

QueryPart read_text(TokenReader& in, TextFields fields) {
  const Token& token = in.peek();
  if (token.is("%")) return read_fuzzy(in, fields);
  if (begins_typed_text(in)) return read_typed_text(in, fields);
  if (begins_pattern(in)) {
    std::optional<TermPattern> pattern = take_pattern(in);
    return pattern.has_value() ? query_of_pattern(in, *pattern, fields) : Query();
  }
  if (token.is("\"") || token.kind == TokenKind::kQuoted) return read_phrase(in, fields);
  const std::string word = take_term(in);
  if (word.empty()) return empty_text_query(in, fields);
  QueryPart query = query_of_word(in, word, fields);
  // A parameter that is a stop word matches nothing, so that no input widens a query.
  return token.kind == TokenKind::kParameter && !query.has_value() ? Query() : std::move(query);
}

QueryPart read_tags(TokenReader& in, const Token& name) {
  const Field* const field = in.field_of(name, FieldType::kTag);
  Query tags{.kind = Query::Kind::kTag, .field = field};
  in.expect("{");
  do {
    std::optional<TermPattern> tag = take_tag(in);
    if (!tag.has_value() || field == nullptr) continue;
    if (tag->kind == Form::kExact && tag->text.empty() && !field->index_empty)
      in.fail(kNeedsIndexEmpty);
    if (!field->case_sensitive) make_lower(tag->text);
    tags.terms.push_back(*std::move(tag));
  } while (in.accept("|"));
  in.expect("}");
  if (field == nullptr) return std::nullopt;
  return tags;
}

QueryPart read_brackets(TokenReader& in, const Token& name) {
  in.expect("[");
  for (const std::string_view absent : {"WITHIN", "CONTAINS", "INTERSECTS", "DISJOINT"}) {
    if (base::equal_ignoring_case(in.peek().text, absent)) in.fail(not_supported(absent));
  }
  Query query;
  if (base::equal_ignoring_case(in.peek().text, "VECTOR_RANGE")) {
    in.take();
    auto range = std::make_shared<VectorQuery>(read_vector_range(in, name));
    query = {.kind = Query::Kind::kVector, .field = range->field, .vector = range};
  } else if (is_circle(in)) {
    query = {.kind = Query::Kind::kCircle, .field = in.field_of(name, FieldType::kGeo)};
    query.circle = take_circle(in);
  } else {
    query = {.kind = Query::Kind::kNumber, .field = in.field_of(name, FieldType::kNumeric)};
    query.interval = take_interval(in);
  }
  in.expect("]");
  return query.field == nullptr ? QueryPart() : std::move(query);
}

QueryPart read_comparison(TokenReader& in, const Token& name) {
  const std::string_view how = in.take().text;
  Query query{.kind = Query::Kind::kNumber, .field = in.field_of(name, FieldType::kNumeric)};
  const double number = in.take_number();
  const bool is_strict = how.size() == 1;
  query.interval = {number, number};
  if (how[0] == '<')
    query.interval = {-HUGE_VAL, is_strict ? exclusive_bound(number, false) : number};
  if (how[0] == '>')
    query.interval = {is_strict ? exclusive_bound(number, true) : number, HUGE_VAL};
  if (is_strict && query.interval.contains(number)) return Query();  // beyond infinity
  if (how != "!=") return query;
  return Query{.kind = Query::Kind::kNot, .children = {std::move(query)}};
}

QueryPart read_missing(TokenReader& in) {
  in.take();
  in.expect("(");
  const Token& name = in.take();
  const Field* const field = in.field_of(name, std::nullopt);
  if (field != nullptr && !field->index_missing)
    in.fail_at(name, "'ismissing' requires defining the field with 'INDEXMISSING'");
  in.expect(")");
  return Query{.kind = Query::Kind::kMissing, .field = field};
}

bool begins_attributes(const TokenReader& in) { return in.peek().is("=>") && !in.peek(1).is("["); }

void read_attributes(TokenReader& in, QueryPart& part) {
  Query unused;
  for (const Attribute& attribute : take_attributes(in))
    set_attribute(in, attribute, part.has_value() ? *part : unused);
}

absl::StatusOr<Query::Circle> make_circle(storage::GeoPoint center, double radius,
                                          std::string_view unit) {
  const std::optional<double> unit_m = storage::meters_per_unit(unit);
  if (!unit_m.has_value()) return absl::InvalidArgumentError("Invalid GeoFilter unit");
  if (!is_on_map(center)) return absl::InvalidArgumentError("Invalid GeoFilter lat/lon");
  if (radius <= 0) return absl::InvalidArgumentError("Invalid GeoFilter radius");
  constexpr double kAroundTheEarthM = 1e8;
  return Query::Circle{center, std::min(radius * *unit_m, kAroundTheEarthM)};
}

double exclusive_bound(double end, bool is_low) {
  return std::nextafter(end, is_low ? HUGE_VAL : -HUGE_VAL);
}

}  // namespace kvorum::search
