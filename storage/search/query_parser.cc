#include "storage/search/query_parser.h"

#include <utility>
#include <vector>

#include "base/text.h"
#include "storage/search/limits.h"
#include "storage/search/query_conditions.h"

namespace kvorum::search {
namespace {

// The operators of a query. Each function takes the text fields that its words are looked for in.
class OperatorParser {
 public:
  explicit OperatorParser(TokenReader& in) : in_(in) {}

  // Up to a closing bracket, or the end.
  QueryPart whole(TextFields fields) {
    if (in_.peek().is("*") && !begins_text(in_)) return everything();
    return in_.is_first_dialect() ? intersection(fields) : alternatives(fields);
  }

 private:
  QueryPart everything();
  // `stops`: symbols before which it ends.
  QueryPart intersection(TextFields fields, std::string_view stops = {});
  QueryPart alternatives(TextFields fields);
  QueryPart negation_or(QueryPart (OperatorParser::*otherwise)(TextFields), TextFields fields);
  QueryPart operand(TextFields fields);
  QueryPart with_field();
  QueryPart plain_words(TextFields fields);
  [[nodiscard]] bool at_plain_word() const;
  [[nodiscard]] bool at_operand(std::string_view stops) const;

  TokenReader& in_;
  size_t depth_ = 0;
};

void add_part(QueryPart part, std::vector<Query>& parts) {
  if (part.has_value()) parts.push_back(*std::move(part));
}

QueryPart OperatorParser::everything() {
  in_.take();
  QueryPart all = Query{.kind = Query::Kind::kEverything};
  while (begins_attributes(in_)) read_attributes(in_, all);
  return all;
}

bool OperatorParser::at_operand(std::string_view stops) const {
  const Token& next = in_.peek();
  if (next.kind == Token::Kind::kSymbol && stops.find(next.text) != std::string_view::npos)
    return false;
  return next.kind != Token::Kind::kEnd && !next.is(")") && !next.is("|") && !next.is("=>");
}

QueryPart OperatorParser::intersection(TextFields fields, std::string_view stops) {
  const auto part =
      in_.is_first_dialect() ? &OperatorParser::alternatives : &OperatorParser::operand;
  std::vector<Query> parts;
  do {
    add_part(negation_or(part, fields), parts);
  } while (at_operand(stops));
  return join(Query::Kind::kAnd, std::move(parts), in_.options.nearness);
}

QueryPart OperatorParser::alternatives(TextFields fields) {
  std::vector<Query> parts;
  do {
    add_part(in_.is_first_dialect() ? negation_or(&OperatorParser::operand, fields)
                                    : intersection(fields),
             parts);
  } while (in_.accept("|"));
  return join(Query::Kind::kOr, std::move(parts));
}

// Every recursion passes here.
QueryPart OperatorParser::negation_or(QueryPart (OperatorParser::*otherwise)(TextFields),
                                      TextFields fields) {
  // In dialect 1 each bracket passes twice.
  if (depth_ > kMaxQueryDepth * (in_.is_first_dialect() ? 2 : 1) + 1) {
    in_.fail_at(in_.peek(), base::concat("ERR a query is limited to ", kMaxQueryDepth, " levels"));
    return std::nullopt;
  }
  ++depth_;
  QueryPart part;
  if (const bool negates = in_.accept("-"); negates || in_.accept("~")) {
    QueryPart child = in_.is_first_dialect() ? intersection(fields, negates ? "-~\"" : "~")
                                             : negation_or(otherwise, fields);
    if (child.has_value()) {
      part = Query{.kind = negates ? Query::Kind::kNot : Query::Kind::kOptional};
      part->children.push_back(*std::move(child));
    }
  } else {
    part = (this->*otherwise)(fields);
  }
  --depth_;
  return part;
}

QueryPart OperatorParser::operand(TextFields fields) {
  QueryPart part;
  if (in_.accept("(")) {
    part = whole(fields);
    in_.expect(")");
  } else if (in_.peek().kind == Token::Kind::kField) {
    part = with_field();
  } else if (!in_.is_first_dialect() && base::equal_ignoring_case(in_.peek().text, "ismissing") &&
             in_.peek(1).is("(") && in_.peek(2).kind == Token::Kind::kField) {
    part = read_missing(in_);
  } else if (in_.is_first_dialect() && at_plain_word()) {
    part = plain_words(fields);
  } else if (begins_text(in_)) {
    part = read_text(in_, fields);
  } else {
    in_.fail_at(in_.peek());
  }
  while (begins_attributes(in_)) read_attributes(in_, part);
  return part;
}

QueryPart OperatorParser::with_field() {
  std::vector<const Token*> names = {&in_.take()};
  if (in_.peek().kind == Token::Kind::kComparison) return read_comparison(in_, *names.front());
  while (in_.peek(1).kind != Token::Kind::kSymbol && in_.accept("|")) names.push_back(&in_.take());
  in_.expect(":");
  if (names.size() == 1 && in_.peek().is("{")) return read_tags(in_, *names.front());
  if (names.size() == 1 && in_.peek().is("[")) return read_brackets(in_, *names.front());
  TextFields fields = 0;
  for (const Token* name : names) {
    if (const Field* field = in_.field_of(*name, FieldType::kText)) fields |= field->bit;
  }
  // INFIELDS narrows it, and an outer field does not: "@a:x|@b:y" means what it seems to.
  fields &= in_.options.text_fields;
  return in_.is_first_dialect() ? negation_or(&OperatorParser::alternatives, fields)
                                : negation_or(&OperatorParser::operand, fields);
}

bool OperatorParser::at_plain_word() const {
  const Token::Kind kind = in_.peek().kind;
  return (kind == Token::Kind::kWord || kind == Token::Kind::kNumber) &&
         !(in_.peek(1).is("*") && in_.touches_next());
}

QueryPart OperatorParser::plain_words(TextFields fields) {
  std::vector<Query> words;
  while (at_plain_word()) add_part(read_text(in_, fields), words);
  return join(Query::Kind::kAnd, std::move(words), in_.options.nearness);
}

}  // namespace

absl::StatusOr<WholeQuery> parse_query(std::string_view text, const Definition& definition,
                                       const QueryOptions& options) {
  absl::StatusOr<std::vector<Token>> tokens = cut_into_tokens(text, options.dialect);
  if (!tokens.ok()) return tokens.status();
  if (tokens->size() == 1) return WholeQuery();
  TokenReader in(text, *std::move(tokens), definition, options);
  QueryPart query = OperatorParser(in).whole(options.text_fields);
  WholeQuery whole{std::move(query).value_or(Query())};
  if (in.accept("=>")) {
    QueryPart nearest = Query{.vector = std::make_shared<VectorQuery>(read_nearest(in))};
    while (begins_attributes(in)) read_attributes(in, nearest);
    whole.nearest = nearest->vector;
    if (whole.query.kind == Query::Kind::kEverything) whole.query.weight = 0;
  }
  if (in.peek().kind != Token::Kind::kEnd) in.fail_at(in.peek());
  if (!in.status().ok()) return in.status();
  return whole;
}

}  // namespace kvorum::search
