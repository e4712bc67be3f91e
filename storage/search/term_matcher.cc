#include "storage/search/term_matcher.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "base/text.h"
#include "storage/search/limits.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search {
namespace {

// Documents with any of some terms. They come in groups: a document gets the sum of the groups'
// scores, and in a group the best one.
//
// A term may go during a pause, and another one get its number. Then only documents that have
// changed are among its postings, and those are no candidates.
class TermMatcher final : public Matcher {
 public:
  TermMatcher(const Query& query, QueryContext& context);

  uint64_t estimate() const override { return postings_; }
  bool mark(DocumentSet& candidates) override;
  Hits among(const Hits& candidates) override;

  bool is_of_words() const override { return query_.kind == Query::Kind::kWord; }
  bool has_word(std::string_view word, const Field& field) const override {
    return is_of_words() && std::ranges::any_of(groups_, [&](const Group& group) {
             return (group.fields & field.bit) != 0 && group.find(word) != nullptr;
           });
  }

 private:
  struct Term {
    std::string text;
    TermNumber number = 0;
    uint64_t documents = 0;
    // No posting lies between these two, or at the first. It spares most portions a lookup.
    DocumentNumber gap_begin = 0, gap_end = 0;
  };
  struct Group {
    [[nodiscard]] const Term* find(std::string_view text) const {
      const auto found = std::ranges::lower_bound(terms, text, std::less<>(), &Term::text);
      return found != terms.end() && found->text == text ? &*found : nullptr;
    }

    TextFields fields = 0;
    std::vector<Term> terms = {};  // sorted
    uint64_t documents = 0;        // for the idf of all its terms; 0: each has its own
  };

  bool add_to_last_group(std::string_view text, TermNumber number);
  void add_pattern(const TermPattern& pattern);
  void add_forms(const std::string& word, TextFields fields);

  // These two add to the hits of the group.
  void find_by_postings(const Group& group, Term& term, const Hits& candidates, Hits& hits);
  void find_by_extract(const Group& group, DocumentNumber document, Hits& hits);
  void add_hit(const Group& group, const Term& term, DocumentNumber document,
               const Occurrences& occurrences, Hits& hits) const;

  const Query& query_;
  QueryContext& context_;
  const TermColumn& column_;
  std::vector<Group> groups_;
  uint64_t postings_ = 0;
  // Where mark() goes on.
  size_t marked_groups_ = 0, marked_terms_ = 0;
  DocumentNumber next_to_mark_ = 0;
};

TermMatcher::TermMatcher(const Query& query, QueryContext& context)
    : query_(query),
      context_(context),
      column_(query.kind == Query::Kind::kWord  ? context.index.words()
              : query.kind == Query::Kind::kTag ? context.index.tags(*query.field)
                                                : context.index.missing_fields()),
      groups_{{is_of_words() ? query.text_fields : kAllTextFields}} {
  if (query.kind == Query::Kind::kMissing) add_pattern({.text = query.field->name});
  for (const TermPattern& pattern : query.terms) add_pattern(pattern);
  if (query.terms.size() > 1) std::ranges::sort(groups_.front().terms, {}, &Term::text);
  if (is_of_words() && query.terms.front().kind == TermPattern::Kind::kStemmed) {
    add_forms(query.terms.front().text,
              query.text_fields & context.index.definition().stemmed_fields);
  }
}

bool TermMatcher::add_to_last_group(std::string_view text, TermNumber number) {
  const uint64_t documents = column_.count_documents(number);
  groups_.back().terms.push_back({std::string(text), number, documents});
  postings_ += documents;
  return context_.budget.spend(kTreeSteps);
}

void TermMatcher::add_pattern(const TermPattern& pattern) {
  if (pattern.kind == TermPattern::Kind::kExact || pattern.kind == TermPattern::Kind::kStemmed)
    return column_.visit_equal(pattern.text,
                               std::bind_front(&TermMatcher::add_to_last_group, this));
  TermFilter filter(pattern);
  column_.visit_with_prefix(filter.prefix(), [&](std::string_view text, TermNumber number) {
    if (!context_.budget.spend()) return false;
    if (!filter.passes(text, context_.budget)) return true;
    if (++context_.expansions > kMaxExpansions) {
      context_.budget.fail(absl::OutOfRangeError(base::concat(
          "ERR the patterns of a query may match at most ", kMaxExpansions, " words and tags")));
    }
    return add_to_last_group(text, number);
  });
}

// As in Redis, the other forms count as one word, and the stem as another.
void TermMatcher::add_forms(const std::string& word, TextFields fields) {
  const std::string stem(context_.stemmer.stem_of(word));
  if (stem != word) {
    groups_.push_back({fields});
    add_pattern({.text = stem});
  }
  groups_.push_back({fields});
  const uint64_t before = postings_;
  column_.visit_with_stem(stem, std::bind_front(&TermMatcher::add_to_last_group, this));
  groups_.back().documents = postings_ - before;
}

bool TermMatcher::mark(DocumentSet& candidates) {
  for (; marked_groups_ < groups_.size(); ++marked_groups_, marked_terms_ = 0) {
    const std::vector<Term>& terms = groups_[marked_groups_].terms;
    for (; marked_terms_ < terms.size(); ++marked_terms_, next_to_mark_ = 0) {
      context_.budget.spend(kTreeSteps);
      for (Postings each = column_.postings(terms[marked_terms_].number, next_to_mark_);
           !each.at_end(); each.next()) {
        candidates.add(each.document());
        next_to_mark_ = each.document() + 1;
        context_.budget.spend(2);
        if (context_.budget.must_pause()) return false;
      }
    }
  }
  return true;
}

Hits TermMatcher::among(const Hits& candidates) {
  // Reading an extract takes about as long as so many lookups.
  const size_t lookups_per_extract = is_of_words() ? 16 : 1;
  Hits hits;
  for (Group& group : groups_) {
    Hits found;
    if (group.terms.size() > lookups_per_extract * candidates.size()) {
      for (const Hit& candidate : candidates) find_by_extract(group, candidate.document, found);
    } else {
      for (Term& term : group.terms) find_by_postings(group, term, candidates, found);
    }
    if (group.terms.size() > 1) sort_and_join(found, Joining::kBest, context_.budget);
    if (hits.empty()) {
      hits = std::move(found);
    } else {
      hits.insert(hits.end(), found.begin(), found.end());
      sort_and_join(hits, context_.scorer.of_alternatives(), context_.budget);
    }
  }
  return hits;
}

void TermMatcher::find_by_postings(const Group& group, Term& term, const Hits& candidates,
                                   Hits& hits) {
  context_.budget.spend();
  if (candidates.front().document >= term.gap_begin && candidates.back().document < term.gap_end)
    return;
  context_.budget.spend(kTreeSteps);
  auto candidate = candidates.begin();
  term.gap_begin = candidate->document;
  Postings each = column_.postings(term.number, term.gap_begin);
  while (!each.at_end() && each.document() <= candidates.back().document) {
    context_.budget.spend(kStepsPerLookup);
    if (candidate->document < each.document())
      candidate = std::ranges::lower_bound(candidate, candidates.end(), each.document(), {},
                                           &Hit::document);
    if (candidate->document == each.document()) {
      add_hit(group, term, each.document(), each.occurrences(), hits);
      term.gap_begin = each.document() + 1;
      each.next();
      if (++candidate == candidates.end()) break;
    } else {
      each.skip_to(term.gap_begin = candidate->document);
    }
  }
  term.gap_end = each.at_end() ? UINT32_MAX : each.document();
}

void TermMatcher::find_by_extract(const Group& group, DocumentNumber document, Hits& hits) {
  const Document& stored = context_.index.documents()[document];
  const std::string_view cell = is_of_words() ? stored.text_cells().skip(1).next()
                                              : values_in(stored.extract(), query_.field->number);
  for (TermReader each(cell); each.has_term && context_.budget.spend(kStepsPerLookup);
       each.next()) {
    if (const Term* term = group.find(each.term.name))
      add_hit(group, *term, document, load_occurrences(each.term.value), hits);
  }
}

void TermMatcher::add_hit(const Group& group, const Term& term, DocumentNumber document,
                          const Occurrences& occurrences, Hits& hits) const {
  if (!is_of_words()) return hits.push_back({document, 0});
  if ((occurrences.fields & group.fields) == 0) return;
  const Scorer& scorer = context_.scorer;
  const double rarity = scorer.rarity(group.documents != 0 ? group.documents : term.documents);
  hits.push_back(
      {document, query_.weight * rarity * scorer.of_word(document, occurrences.frequency)});
}

}  // namespace

std::unique_ptr<Matcher> make_term_matcher(const Query& query, QueryContext& context) {
  return std::make_unique<TermMatcher>(query, context);
}

}  // namespace kvorum::search
