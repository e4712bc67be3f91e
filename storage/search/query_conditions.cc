#include "storage/search/query_conditions.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/text.h"
#include "storage/search/errors.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"
#include "storage/search/unicode.h"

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
    for (const char c : affix) {
      if (c == '*' || c == '?' || c == '\\') pattern.text += '\\';
      pattern.text += c;
    }
    if (ends_with_star) pattern.text += in.take().text;
    if (affix.size() < in.options.shortest_affix) return std::nullopt;
  }
  if (pattern.text.size() > kMaxPatternBytes) in.fail_at(first, "ERR a pattern is too long");
  return pattern;
}

Query word_query(TermPattern term, TextFields fields) {
  make_lower(term.text);
  return {.kind = Query::Kind::kWord, .terms = {std::move(term)}, .text_fields = fields};
}

bool is_stop_word(const TokenReader& in, std::string_view word) {
  return !in.options.keeps_stop_words && in.definition.stop_words.has(word);
}

Query read_fuzzy(TokenReader& in, TextFields fields) {
  constexpr int kMostDistance = 3;
  const Token& first = in.peek();
  TermPattern term{.kind = Form::kFuzzy};
  while (term.distance < kMostDistance && in.accept("%")) ++term.distance;
  term.text = take_term(in);
  for (int i = 0; i < term.distance; ++i) in.expect("%");
  if (term.text.size() > kMaxPatternBytes) in.fail_at(first, "ERR a fuzzy word is too long");
  return word_query(std::move(term), fields);
}

Query empty_text_query(TokenReader& in, TextFields fields) {
  const auto indexes_empty = [&](const Field& field) {
    return (field.bit & fields) != 0 && field.index_empty;
  };
  if (fields != kAllTextFields && fields != 0 &&
      std::ranges::none_of(in.definition.fields, indexes_empty))
    in.fail(kNeedsIndexEmpty);
  return word_query({}, fields);
}

// Stop words take no place in the indexed text, so they take none here.
QueryPart read_phrase(TokenReader& in, TextFields fields) {
  std::vector<Query> words;
  const auto add = [&](std::string_view word) {
    if (words.size() == kMaxQueryTokens) return in.fail("ERR a phrase is too long");
    Query query = word_query({.text = std::string(word)}, fields);
    if (!is_stop_word(in, query.terms.front().text)) words.push_back(std::move(query));
  };
  if (in.accept("\"")) {
    do {
      const Token& token = in.peek();
      const size_t before = words.size();
      add(take_term(in));
      // As in Redis. Redis OM turns this error into advice on stop words.
      if (before < 2 && words.size() == before) in.fail_at(token);
    } while (in.status().ok() && !in.accept("\""));
  } else {
    const std::string_view text = in.take().contents();
    if (text.empty()) return empty_text_query(in, fields);
    for_each_word(text, add);
  }
  return join(Query::Kind::kAnd, std::move(words), {.slop = 0, .in_order = true});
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

void set_attribute(TokenReader& in, const std::string& name, std::string_view value, Query& query) {
  if (query.vector != nullptr && set_vector_option(in, name, value, *query.vector)) return;
  const std::string word = base::lower(value);
  const bool yes = word == "true" || word == "1", no = word == "false" || word == "0";
  bool valid = yes || no;
  if (name == "weight") {
    query.weight = parse_real(value).value_or(-1);
    valid = query.weight >= 0 && std::isfinite(query.weight);
  } else if (name == "slop") {
    query.nearness.slop = base::parse_integer<int64_t>(value).value_or(-2);
    valid = query.nearness.slop >= -1;
  } else if (name == "inorder") {
    query.nearness.in_order = yes;
  } else if (name != "phonetic") {
    in.fail(base::concat("Invalid attribute ", excerpt(name)));
  } else if (yes) {
    in.fail(not_supported("$phonetic"));
  }
  if (!valid) in.fail(base::concat("Invalid value (", excerpt(value), ") for `", name, "`"));
}

}  // namespace

QueryPart join(Query::Kind kind, std::vector<Query> children, Nearness nearness) {
  if (children.empty()) return std::nullopt;
  if (children.size() == 1) return std::move(children.front());
  return Query{.kind = kind, .children = std::move(children), .nearness = nearness};
}

bool begins_text(const TokenReader& in) {
  const Token& token = in.peek();
  return is_term(token) || token.is("\"") || token.is("%") || begins_pattern(in);
}

QueryPart read_text(TokenReader& in, TextFields fields) {
  const Token& token = in.peek();
  if (token.is("%")) return read_fuzzy(in, fields);
  if (begins_pattern(in)) {
    std::optional<TermPattern> pattern = take_pattern(in);
    return pattern.has_value() ? word_query(*std::move(pattern), fields) : Query();
  }
  if (token.is("\"") || token.kind == TokenKind::kQuoted) return read_phrase(in, fields);
  const bool stems = !in.options.verbatim && (fields & in.definition.stemmed_fields) != 0;
  Query word = word_query({stems ? Form::kStemmed : Form::kExact, take_term(in)}, fields);
  if (word.terms.front().text.empty()) return empty_text_query(in, fields);
  if (token.kind != TokenKind::kParameter && is_stop_word(in, word.terms.front().text))
    return std::nullopt;
  return word;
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
  in.expect("=>");
  in.expect("{");
  while (in.peek().kind == TokenKind::kParameter) {
    const std::string name = base::lower(in.take().contents());
    in.expect(":");
    set_attribute(in, name, take_term(in), part.has_value() ? *part : unused);
    if (!in.accept(";")) break;
  }
  in.expect("}");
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
