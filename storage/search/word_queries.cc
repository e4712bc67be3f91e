#include "storage/search/word_queries.h"

#include <set>
#include <utility>
#include <vector>

#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

// Plain fields come first. Where all cut alike, the set stays as it is: matchers have a shortcut
// for kAllTextFields.
std::vector<CutFields> by_cutting(const Definition& definition, TextFields fields) {
  const TextFields folded = fields & definition.folded_fields;
  const TextFields plain = fields & definition.text_fields & ~folded;
  if (folded == 0) return {{Cutting::kPlain, fields}};
  if (plain == 0) return {{Cutting::kFolded, fields}};
  return {{Cutting::kPlain, plain}, {Cutting::kFolded, folded}};
}

// A query's word is one word for a plain field, even with escaped punctuation in it.
void cut_query_word(std::string_view word, Cutting cutting, VisitWord visit) {
  cutting == Cutting::kPlain ? visit(to_lower(word), word) : for_each_folded_word(word, visit);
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
    if (!cut.has_value()) {
      // A synonym without words, such as "®", still counts towards the query's limit.
      if (!in.count_word()) return;
      continue;
    }
    single_words.insert_range(cut->terms);
    cut->origin = Query::Origin::kExpansion;
    if (cut->kind == Query::Kind::kAnd) alternatives.push_back(*std::move(cut));
  }
  synonyms.terms.assign_range(single_words);
  if (!synonyms.terms.empty()) alternatives.push_back(std::move(synonyms));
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

}  // namespace

QueryPart unite_cuttings(const Definition& definition, TextFields fields,
                         absl::FunctionRef<QueryPart(CutFields)> make) {
  std::vector<Query> parts;
  for (const CutFields& each : by_cutting(definition, fields)) {
    if (QueryPart part = make(each)) parts.push_back(*std::move(part));
  }
  if (parts.size() < 2) return join(Query::Kind::kOr, std::move(parts));
  return Query{
      .kind = Query::Kind::kOr, .origin = Query::Origin::kCuttings, .children = std::move(parts)};
}

bool is_stop_word(const TokenReader& in, std::string_view word, std::string_view source,
                  Cutting cutting) {
  return !in.options.keeps_stop_words && in.definition.stop_words.has(word, source, cutting);
}

Query leaf_of(TokenReader& in, TermPattern term, TextFields fields, Query::Origin origin) {
  if (!in.count_word()) return {};
  Query leaf{.kind = Query::Kind::kWord, .origin = origin, .text_fields = fields};
  leaf.terms.push_back(std::move(term));
  return leaf;
}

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

}  // namespace kvorum::search
