#include "storage/search/query_tokens.h"

#include <tao/pegtl.hpp>

#include "base/text.h"
#include "storage/search/limits.h"

namespace kvorum::search {
namespace grammar {
namespace {

using namespace tao::pegtl;  // NOLINT(google-build-using-namespace): rules read better so

// The rule, as a token of this kind.
template <Token::Kind kKind, class Rule>
struct As : seq<Rule> {};

struct Punctuation : ranges<'!', '/', ':', '@', '[', '`', '{', '~'> {};
struct Escape : seq<one<'\\'>, sor<Punctuation, space>> {};
struct NotAscii : seq<not_at<range<'\0', '\x7f'>>, any> {};
struct Letter : sor<alnum, one<'_'>, NotAscii, Escape> {};
struct Word : plus<Letter> {};
struct Digits : plus<digit> {};
struct Sign : opt<one<'+', '-'>> {};

struct OldNumber
    : sor<seq<opt<one<'-'>>, Digits, opt<one<'.'>, Digits>, opt<one<'e', 'E'>, Sign, Digits>>,
          seq<Sign, string<'i', 'n', 'f'>>> {};
struct Mantissa : sor<seq<Digits, opt<one<'.'>, star<digit>>>, seq<one<'.'>, Digits>> {};
struct Number
    : seq<Sign, sor<seq<Mantissa, opt<one<'e', 'E'>, Sign, Digits>>, istring<'i', 'n', 'f'>>> {};

template <char kQuote>
struct InQuotes : seq<one<kQuote>, star<sor<seq<one<'\\'>, any>, not_one<kQuote>>>, one<kQuote>> {};
struct Quoted : sor<InQuotes<'"'>, InQuotes<'\''>> {};
struct Comparison : sor<seq<one<'=', '!'>, one<'='>>, seq<one<'<', '>'>, opt<one<'='>>>> {};
struct Symbol : sor<string<'=', '>'>,
                    one<'"', '|', '(', ')', '{', '}', '[', ']', ':', ';', '-', '~', '*', '%'>> {};

using enum Token::Kind;
struct FieldName : seq<As<kField, seq<one<'@'>, Word>>> {};
template <class NumberRule>
struct Common : sor<As<kNumber, seq<NumberRule, not_at<Letter>>>, As<kWord, Word>, FieldName,
                    As<kParameter, seq<one<'$'>, Word>>, As<kSymbol, Symbol>, any> {};

// No rule fails after it has given a token.
struct FirstDialect : star<Common<OldNumber>> {};
struct SecondDialect
    : star<sor<As<kPattern, seq<one<'w'>, Quoted>>, As<kQuoted, Quoted>,
               seq<FieldName, star<space>, opt<As<kComparison, Comparison>>>, Common<Number>>> {};

template <class Rule>
struct Action : nothing<Rule> {};
template <Token::Kind kKind, class Rule>
struct Action<As<kKind, Rule>> {
  template <class Input>
  static void apply(const Input& input, std::vector<Token>& tokens) {
    if (tokens.size() <= kMaxQueryTokens) tokens.push_back({kKind, input.string_view()});
  }
};

}  // namespace
}  // namespace grammar

std::string_view Token::contents() const {
  if (kind == Kind::kField || kind == Kind::kParameter) return text.substr(1);
  if (kind == Kind::kQuoted) return text.substr(1, text.size() - 2);
  return kind == Kind::kPattern ? text.substr(2, text.size() - 3) : text;
}

absl::StatusOr<std::vector<Token>> cut_into_tokens(std::string_view query, int dialect) {
  namespace pegtl = tao::pegtl;
  if (query.size() > kMaxQueryBytes)
    return absl::OutOfRangeError("ERR a query is limited to 1 MiB");
  std::vector<Token> tokens;
  pegtl::memory_input<pegtl::tracking_mode::lazy> input(query.data(), query.size(), "");
  if (dialect == 1) {
    pegtl::parse<grammar::FirstDialect, grammar::Action>(input, tokens);
  } else {
    pegtl::parse<grammar::SecondDialect, grammar::Action>(input, tokens);
  }
  if (tokens.size() > kMaxQueryTokens) {
    return absl::OutOfRangeError(
        base::concat("ERR a query is limited to ", kMaxQueryTokens, " words and symbols"));
  }
  tokens.push_back({Token::Kind::kEnd, query.substr(query.size())});
  return tokens;
}

}  // namespace kvorum::search
