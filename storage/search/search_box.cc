#include "storage/search/search_box.h"

#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/unicode.h"
#include "storage/search/word_queries.h"

namespace kvorum::search {
namespace {

// Short words are similar to too many others, and a word with a digit is probably a product number.
int allowed_typos(std::string_view word) {
  constexpr size_t kLettersForOne = 5, kLettersForTwo = 9;
  size_t letters = 0;
  for (; !word.empty(); word.remove_prefix(first_letter_bytes(word)), ++letters) {
    if (absl::ascii_isdigit(static_cast<unsigned char>(word.front()))) return 0;
  }
  return letters < kLettersForOne ? 0 : letters < kLettersForTwo ? 1 : 2;
}

Query completions_of(TokenReader& in, std::string_view word, TextFields fields) {
  return leaf_of(in, {TermPattern::Kind::kWildcard, literal_in_wildcard(word) + "*"}, fields,
                 Query::Origin::kExpansion);
}

// The alternatives' scores add up, so the word as it was typed scores above its completions and
// corrections.
Query typed_word(TokenReader& in, std::string_view word, std::string_view source, CutFields where,
                 Typing typing) {
  std::vector<Query> alternatives = alternatives_for(in, word, source, where);
  if (typing.completes_last_word) alternatives.push_back(completions_of(in, word, where.fields));
  if (const int typos = typing.allows_typos ? allowed_typos(word) : 0; typos != 0) {
    alternatives.push_back(leaf_of(in,
                                   {.kind = TermPattern::Kind::kFuzzy,
                                    .text = std::string(word),
                                    .distance = typos,
                                    .allows_swaps = true,
                                    .is_prefix = typing.completes_last_word},
                                   where.fields, Query::Origin::kExpansion));
  }
  return *join(Query::Kind::kOr, std::move(alternatives));
}

// What is typed between two separators of plain fields. FOLD may cut it further.
struct TypedPart {
  std::string_view source;
  Typing typing;
  bool is_first = false;  // no part before it has a word to look for
};

bool begins_stop_word(const TokenReader& in, std::string_view word, std::string_view source,
                      Cutting cutting) {
  const std::string accented = cutting == Cutting::kFolded ? accented_form(word, source) : "";
  return in.definition.stop_words.has_one_that_begins(accented.empty() ? word : accented);
}

// Stop words are left out. A last word that may become one only raises scores, as "lord of th"
// must not need a word like "thermos". If there is nothing else to look for, it has to match.
QueryPart typed_words(TokenReader& in, const TypedPart& part, CutFields where) {
  std::vector<std::pair<std::string, std::string_view>> cut;
  for_each_word(part.source, where.cutting, [&](std::string_view word, std::string_view source) {
    cut.emplace_back(word, source);
  });
  std::vector<Query> words;
  for (const auto& [word, source] : cut) {
    Typing typing = part.typing;
    typing.completes_last_word &= &word == &cut.back().first && source.end() == part.source.end();
    const bool stops = is_stop_word(in, word, source, where.cutting);
    if (stops && !typing.completes_last_word) continue;
    Query query = stops ? completions_of(in, word, where.fields)
                        : typed_word(in, word, source, where, typing);
    if (typing.completes_last_word && !(part.is_first && words.empty()) &&
        begins_stop_word(in, word, source, where.cutting)) {
      words.push_back({.kind = Query::Kind::kOptional, .children = {std::move(query)}});
    } else {
      words.push_back(std::move(query));
    }
  }
  return join(Query::Kind::kAnd, std::move(words));
}

// The parts of what is typed between two blanks.
std::vector<Query> typed_parts(TokenReader& in, std::string_view text, TextFields fields,
                               Typing typing, bool is_first) {
  std::vector<Query> parts;
  for_each_word(text, Cutting::kPlain, [&](std::string_view, std::string_view source) {
    TypedPart part{source, typing, is_first && parts.empty()};
    part.typing.completes_last_word &= source.end() == text.end();
    // If one kind of field drops the part, as FOLD does a dash or a stop word, both kinds drop it.
    bool is_left_out = false;
    QueryPart words = unite_cuttings(in.definition, fields, [&](CutFields where) {
      QueryPart own = typed_words(in, part, where);
      is_left_out |= !own.has_value();
      return own;
    });
    if (!is_left_out) parts.push_back(*std::move(words));
  });
  return parts;
}

// Whether something beyond ASCII lies outside the words.
bool has_symbol(std::string_view text) {
  std::string rest(text);
  for_each_folded_word(text, [&](std::string_view, std::string_view source) {
    rest.replace(static_cast<size_t>(source.data() - text.data()), source.size(), source.size(),
                 ' ');
  });
  return !is_ascii(rest);
}

}  // namespace

Query query_of_typed_text(TokenReader& in, std::string_view text, TextFields fields,
                          Typing typing) {
  // The limit may cut the last word, so it counts as a prefix. A letter that is cut is dropped.
  if (text.size() > kMaxTypedBytes) {
    text = text.substr(0, start_of_letter(text, kMaxTypedBytes));
    typing.completes_last_word = true;
  }
  std::vector<Query> all;
  for (const std::string_view between_blanks : base::split(text, " ")) {
    Typing own = typing;
    own.completes_last_word &= between_blanks.end() == text.end();
    std::vector<Query> parts = typed_parts(in, between_blanks, fields, own, all.empty());
    if (!fold_words(between_blanks).contains(' ')) {
      all.append_range(parts | std::views::as_rvalue);
    } else if (QueryPart whole =
                   with_synonyms_of_whole(in, between_blanks, fields, std::move(parts))) {
      all.push_back(*std::move(whole));
    }
  }
  if (!all.empty()) return *join(Query::Kind::kAnd, std::move(all), in.options.nearness);
  // Someone who looks for an emoji expects no results, unlike someone who has typed a bracket.
  if (has_symbol(text)) return {};
  return {.kind = Query::Kind::kEverything, .weight = 0};
}

}  // namespace kvorum::search
