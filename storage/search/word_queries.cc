#include "storage/search/word_queries.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

// Text fields that all cut their text in one way.
struct CutFields {
  Cutting cutting;
  TextFields fields;
};

// Plain fields come first. Where all cut alike, the set stays as it is: matchers have a shortcut
// for kAllTextFields.
std::vector<CutFields> by_cutting(const Definition& definition, TextFields fields) {
  const TextFields folded = fields & definition.folded_fields;
  const TextFields plain = fields & definition.text_fields & ~folded;
  if (folded == 0) return {{Cutting::kPlain, fields}};
  if (plain == 0) return {{Cutting::kFolded, fields}};
  return {{Cutting::kPlain, plain}, {Cutting::kFolded, folded}};
}

// `make` gets CutFields, and returns a QueryPart.
QueryPart unite_cuttings(const Definition& definition, TextFields fields, auto make) {
  std::vector<Query> parts;
  for (const CutFields& each : by_cutting(definition, fields)) {
    if (QueryPart part = make(each)) parts.push_back(*std::move(part));
  }
  if (parts.size() < 2) return join(Query::Kind::kOr, std::move(parts));
  return Query{
      .kind = Query::Kind::kOr, .origin = Query::Origin::kCuttings, .children = std::move(parts)};
}

// A query's word is one word for a plain field, even with escaped punctuation in it.
void cut_query_word(std::string_view word, Cutting cutting, VisitWord visit) {
  cutting == Cutting::kPlain ? visit(to_lower(word), word) : for_each_folded_word(word, visit);
}

bool is_stop_word(const TokenReader& in, std::string_view word, std::string_view source,
                  Cutting cutting) {
  return !in.options.keeps_stop_words && in.definition.stop_words.has(word, source, cutting);
}

Query leaf_of(TokenReader& in, TermPattern term, TextFields fields, Query::Origin origin = {}) {
  if (!in.count_word()) return {};
  Query leaf{.kind = Query::Kind::kWord, .origin = origin, .text_fields = fields};
  leaf.terms.push_back(std::move(term));
  return leaf;
}

// `cut` gets a Cutting and a VisitWord. Stop words take no place in the indexed text, so they take
// none here.
QueryPart phrase_in(TokenReader& in, CutFields where, auto cut) {
  std::vector<Query> words;
  cut(where.cutting, [&](std::string_view word, std::string_view source) {
    if (words.size() == kMaxQueryTokens) return in.fail("ERR a phrase is too long");
    if (!is_stop_word(in, word, source, where.cutting))
      words.push_back(leaf_of(in, {.text = std::string(word)}, where.fields));
  });
  return join(Query::Kind::kAnd, std::move(words), {.slop = 0, .in_order = true});
}

// As in Redis, the synonyms include the word itself, so it scores higher than the others.
void add_synonyms(TokenReader& in, std::string_view word, CutFields where,
                  std::vector<Query>& alternatives) {
  if (in.options.verbatim || !in.status().ok()) return;
  Query synonyms{
      .kind = Query::Kind::kWord, .origin = Query::Origin::kExpansion, .text_fields = where.fields};
  std::set<TermPattern> single_words;
  for (const std::string& each : in.options.synonyms.of_word(word, where.cutting)) {
    QueryPart cut = phrase_in(
        in, where, [&](Cutting cutting, VisitWord visit) { cut_query_word(each, cutting, visit); });
    if (!cut.has_value()) continue;
    single_words.insert_range(cut->terms);
    cut->origin = Query::Origin::kExpansion;
    if (cut->kind == Query::Kind::kAnd) alternatives.push_back(*std::move(cut));
  }
  synonyms.terms.assign_range(single_words);
  if (!synonyms.terms.empty()) alternatives.push_back(std::move(synonyms));
}

// The word with its forms, and its synonyms.
std::vector<Query> alternatives_for(TokenReader& in, std::string_view word, std::string_view source,
                                    CutFields where) {
  using enum TermPattern::Kind;
  const bool stems = !in.options.verbatim && (where.fields & in.definition.stemmed_fields) != 0;
  std::vector<Query> alternatives;
  alternatives.push_back(leaf_of(in, {stems ? kStemmed : kExact, std::string(word)}, where.fields));
  if (stems && where.cutting == Cutting::kFolded) {
    if (std::string form = accented_form(word, source); !form.empty())
      alternatives.push_back(
          leaf_of(in, {kStemmed, std::move(form)}, where.fields, Query::Origin::kExpansion));
  }
  add_synonyms(in, word, where, alternatives);
  return alternatives;
}

// For text such as "t-shirt", which is cut into `words`, but may be a synonym as a whole.
QueryPart with_synonyms_of_whole(TokenReader& in, std::string_view text, TextFields fields,
                                 std::vector<Query> words) {
  QueryPart all = join(Query::Kind::kAnd, std::move(words), in.options.nearness);
  if (!all.has_value()) return all;
  std::vector<Query> alternatives;
  alternatives.push_back(*std::move(all));
  for (const CutFields& where : by_cutting(in.definition, fields))
    add_synonyms(in, where.cutting == Cutting::kPlain ? to_lower(text) : fold_words(text), where,
                 alternatives);
  return join(Query::Kind::kOr, std::move(alternatives));
}

// Text without a word must not vanish from a pattern. No folded word has a blank.
std::string fold_part_of_pattern(std::string_view text) {
  const std::string folded = fold_words(text);
  return folded.empty() && !text.empty() ? " " : folded;
}

std::string fold_wildcard(std::string_view pattern) {
  std::string folded;
  while (true) {
    size_t end = 0;
    while (end < pattern.size() && pattern[end] != '*' && pattern[end] != '?')
      end += pattern[end] == '\\' ? 2 : 1;
    folded += fold_part_of_pattern(without_escapes(pattern.substr(0, end)));
    if (end >= pattern.size()) return folded;
    folded += pattern[end];
    pattern.remove_prefix(end + 1);
  }
}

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
        in.definition.stop_words.has_one_that_begins(word)) {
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

}  // namespace

QueryPart query_of_word(TokenReader& in, std::string_view word, TextFields fields) {
  return unite_cuttings(in.definition, fields, [&](CutFields where) -> QueryPart {
    std::vector<Query> words;
    size_t count = 0;
    cut_query_word(word, where.cutting, [&](std::string_view each, std::string_view source) {
      ++count;
      if (in.status().ok() && !is_stop_word(in, each, source, where.cutting))
        words.push_back(*join(Query::Kind::kOr, alternatives_for(in, each, source, where)));
    });
    // Only stop words vanish. Other text that is no word must not widen the query.
    if (count == 0) return Query();
    return count == 1 ? join(Query::Kind::kAnd, std::move(words))
                      : with_synonyms_of_whole(in, word, where.fields, std::move(words));
  });
}

Query query_of_pattern(TokenReader& in, const TermPattern& pattern, TextFields fields) {
  return *unite_cuttings(in.definition, fields, [&](CutFields where) -> QueryPart {
    TermPattern own = pattern;
    if (where.cutting == Cutting::kPlain) {
      make_lower(own.text);
    } else if (pattern.kind == TermPattern::Kind::kWildcard) {
      own.text = fold_wildcard(own.text);
    } else {
      own.text = fold_part_of_pattern(own.text);
    }
    return leaf_of(in, std::move(own), where.fields);
  });
}

QueryPart query_of_phrase(TokenReader& in, std::string_view text, TextFields fields) {
  return unite_cuttings(in.definition, fields, [&](CutFields where) {
    return phrase_in(
        in, where, [&](Cutting cutting, VisitWord visit) { for_each_word(text, cutting, visit); });
  });
}

QueryPart query_of_phrase(TokenReader& in, std::span<const std::string> words, TextFields fields) {
  return unite_cuttings(in.definition, fields, [&](CutFields where) {
    return phrase_in(in, where, [&](Cutting cutting, VisitWord visit) {
      for (const std::string& word : words) cut_query_word(word, cutting, visit);
    });
  });
}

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
  if (!is_ascii(text) && fold_words(text).empty()) return {};
  return {.kind = Query::Kind::kEverything, .weight = 0};
}

}  // namespace kvorum::search
