#include "storage/search/leaf_matchers.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/text.h"
#include "storage/search/limits.h"
#include "storage/search/term_patterns.h"

namespace kvorum::search {
namespace {

// One lookup costs about as much as scanning this many rows.
constexpr uint64_t kRowsPerLookup = 8;

// Okapi BM25, with the constants of Redis's scorer BM25STD.
class Bm25 {
 public:
  explicit Bm25(const Index& index)
      : documents_(index.documents()),
        count_(static_cast<double>(index.size())),
        mean_length_(static_cast<double>(index.total_length()) / std::max(count_, 1.0)) {}

  // Of a word that so many documents have.
  double idf(uint64_t documents) const {
    const double having = std::min(static_cast<double>(documents), count_);
    return std::log(1 + (count_ - having + 0.5) / (having + 0.5));
  }
  // Is multiplied by the idf.
  double score(DocumentNumber document, uint64_t frequency) const {
    constexpr double kK1 = 1.2, kB = 0.75;
    const double length = mean_length_ == 0 ? 1 : documents_[document].length / mean_length_;
    const auto times = static_cast<double>(frequency);
    return times * (kK1 + 1) / (times + kK1 * (1 - kB + kB * length));
  }

 private:
  const Documents& documents_;
  const double count_, mean_length_;
};

// Documents with any of some terms. They come in groups: a document gets the sum of the groups'
// scores, and in a group the best one.
class TermMatcher final : public Matcher {
 public:
  TermMatcher(const Query& query, QueryContext& context)
      : query_(query),
        context_(context),
        bm25_(context.index),
        column_(query.kind == Query::Kind::kWord  ? context.index.words()
                : query.kind == Query::Kind::kTag ? context.index.tags(*query.field)
                                                  : context.index.missing_fields()) {
    const TextFields fields = is_of_words() ? query.text_fields : kAllTextFields;
    if (query.kind == Query::Kind::kMissing) {
      add_term(query.field->name, fields);
    } else if (query.term.kind == TermPattern::Kind::kExact) {
      add_term(query.term.text, fields);
    } else if (query.term.kind == TermPattern::Kind::kStemmed) {
      add_term(query.term.text, fields);
      add_forms(fields & context.index.definition().stemmed_fields);
    } else {
      add_expansions(fields);
    }
  }

  uint64_t estimate() const override { return postings_; }

  Hits all() override {
    return collect(
        [&](const Term& term, const auto& note) {
          for (Postings each = column_.postings(term.number);
               !each.at_end() && context_.budget.spend(); each.next()) {
            note(each);
          }
        },
        postings_);
  }

  Hits among(const Hits& candidates) override {
    if (candidates.empty()) return {};
    const uint64_t lookups = term_count_ * candidates.size();
    if (term_count_ > 1 && postings_ < lookups) return only_among(all(), candidates);
    return collect(
        [&](const Term& term, const auto& note) {
          Postings each = column_.postings(term.number, candidates.front().document);
          for (const Hit& candidate : candidates) {
            each.skip_to(candidate.document);
            if (each.at_end() || !context_.budget.spend(kRowsPerLookup)) return;
            if (each.document() == candidate.document) note(each);
          }
        },
        std::min(postings_, lookups));
  }

  bool is_of_words() const override { return query_.kind == Query::Kind::kWord; }
  bool has_word(std::string_view word, const Field& field) const override {
    return is_of_words() && std::ranges::any_of(groups_, [&](const Group& group) {
             return (group.fields & field.bit) != 0 &&
                    std::ranges::binary_search(group.terms, word, {}, &Term::text);
           });
  }

 private:
  struct Term {
    std::string_view text;
    TermNumber number = 0;
    uint64_t documents = 0;
  };
  struct Group {
    TextFields fields = 0;
    std::vector<Term> terms = {};  // sorted
    uint64_t documents = 0;        // for the idf of all its terms; 0: each has its own
  };

  bool add_to_last_group(std::string_view text, TermNumber number) {
    const uint64_t documents = column_.count_documents(number);
    groups_.back().terms.push_back({text, number, documents});
    postings_ += documents;
    ++term_count_;
    return context_.budget.spend(4 * kRowsPerLookup);
  }

  void add_term(std::string_view text, TextFields fields) {
    groups_.push_back({fields});
    column_.visit_equal(text, std::bind_front(&TermMatcher::add_to_last_group, this));
  }

  // As in Redis, the other forms count as one word, and the stem as another.
  void add_forms(TextFields fields) {
    const std::string stem(context_.stemmer.stem_of(query_.term.text));
    if (stem != query_.term.text) add_term(stem, fields);
    groups_.push_back({fields});
    const uint64_t before = postings_;
    column_.visit_with_stem(stem, std::bind_front(&TermMatcher::add_to_last_group, this));
    groups_.back().documents = postings_ - before;
  }

  void add_expansions(TextFields fields) {
    groups_.push_back({fields});
    TermFilter filter(query_.term);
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

  // `walk` notes the wanted postings of a term, of which there are at most `most` in all.
  template <class Walk>
  Hits collect(Walk walk, uint64_t most) {
    Hits hits;
    for (const Group& group : groups_) {
      Hits found;
      if (group.terms.empty()) continue;
      if (!context_.reserve(found, most)) return {};
      for (const Term& term : group.terms) {
        const double factor =
            query_.weight * bm25_.idf(group.documents != 0 ? group.documents : term.documents);
        walk(term, [&](const Postings& each) {
          if (!is_of_words()) return found.push_back({each.document(), 0});
          const Occurrences occurrences = each.occurrences();
          if ((occurrences.fields & group.fields) == 0) return;
          found.push_back(
              {each.document(), factor * bm25_.score(each.document(), occurrences.frequency)});
        });
      }
      if (group.terms.size() > 1) sort_and_join(found, Joining::kBest, context_.budget);
      if (hits.empty()) {
        hits = std::move(found);
      } else {
        hits.insert(hits.end(), found.begin(), found.end());
        sort_and_join(hits, Joining::kSum, context_.budget);
      }
    }
    return hits;
  }

  const Query& query_;
  QueryContext& context_;
  const Bm25 bm25_;
  const TermColumn& column_;
  std::vector<Group> groups_;
  uint64_t term_count_ = 0, postings_ = 0;
};

// An interval of numbers, or a circle, which a few intervals of scores cover.
class NumberMatcher final : public Matcher {
 public:
  NumberMatcher(const Query& query, QueryContext& context)
      : query_(query), context_(context), column_(context.index.numbers(*query.field)) {
    if (query.kind == Query::Kind::kNumber) {
      intervals_ = {query.interval};
    } else {
      const double radius_m = query.circle.radius_m;
      for (const storage::ScoreRange& range : storage::ranges_covering(
               {.center = query.circle.center, .half_width = radius_m, .half_height = radius_m})) {
        intervals_.push_back({range.first, range.end - 1});
      }
    }
    for (const Interval interval : intervals_) rows_ += column_.count(interval);
    context.budget.spend(intervals_.size() * 4 * kRowsPerLookup);
  }

  uint64_t estimate() const override { return rows_; }

  Hits all() override {
    Hits hits;
    if (!context_.reserve(hits, rows_)) return {};
    for (const Interval interval : intervals_) {
      column_.visit(interval, [&](DocumentNumber document, double number) {
        if (fits(number)) hits.push_back({document, 0});
        return context_.budget.spend(query_.kind == Query::Kind::kNumber ? 1 : kRowsPerLookup);
      });
    }
    sort_and_join(hits, Joining::kBest, context_.budget);
    return hits;
  }

  Hits among(const Hits& candidates) override {
    if (rows_ < candidates.size()) return only_among(all(), candidates);
    const size_t field = context_.index.definition().number_of(*query_.field);
    Hits hits;
    if (!context_.reserve(hits, candidates.size())) return {};
    for (const Hit& candidate : candidates) {
      const std::string_view cell =
          values_in(context_.index.documents()[candidate.document].extract(), field);
      if (!context_.budget.spend(kRowsPerLookup * (1 + count_numbers(cell)))) break;
      size_t i = 0;
      while (i < count_numbers(cell) && !fits(number_at(cell, i))) ++i;
      if (i < count_numbers(cell)) hits.push_back({candidate.document, 0});
    }
    return hits;
  }

 private:
  bool fits(double number) const {
    if (query_.kind == Query::Kind::kNumber) return query_.interval.contains(number);
    return storage::distance_m(query_.circle.center, storage::point_of_score(number)) <=
           query_.circle.radius_m;
  }

  const Query& query_;
  QueryContext& context_;
  const NumberColumn& column_;
  std::vector<Interval> intervals_;
  uint64_t rows_ = 0;
};

// As in Redis, "*" scores like a word that each document has once: short ones come first.
class EverythingMatcher final : public Matcher {
 public:
  EverythingMatcher(const Query& query, QueryContext& context) : query_(query), context_(context) {}

  uint64_t estimate() const override { return context_.index.size(); }
  Hits all() override { return scored(all_documents(context_)); }
  Hits among(const Hits& candidates) override {
    return context_.budget.may_allocate(candidates.size() * sizeof(Hit)) ? scored(candidates)
                                                                         : Hits();
  }

 private:
  Hits scored(Hits hits) const {
    const Bm25 bm25(context_.index);
    for (Hit& hit : hits) hit.score = query_.weight * bm25.score(hit.document, 1);
    return hits;
  }

  const Query& query_;
  QueryContext& context_;
};

// Of no document, or of one.
class FixedMatcher final : public Matcher {
 public:
  explicit FixedMatcher(Hits hits) : hits_(std::move(hits)) {}

  uint64_t estimate() const override { return hits_.size(); }
  Hits all() override { return hits_; }
  Hits among(const Hits& candidates) override { return only_among(hits_, candidates); }

 private:
  const Hits hits_;
};

Hits hits_of_key(std::string_view key, const Documents& documents) {
  const std::optional<DocumentNumber> number = documents.find(key);
  const bool found = number.has_value() && documents[*number].state == Document::State::kIndexed;
  return found ? Hits{{*number, 0}} : Hits();
}

}  // namespace

std::unique_ptr<Matcher> make_leaf_matcher(const Query& query, QueryContext& context) {
  using enum Query::Kind;
  const bool can_match =
      context.budget.spend() && (query.field == nullptr || !query.field->no_index);
  switch (can_match ? query.kind : kNothing) {
    case kWord:
    case kTag:
    case kMissing:
      return std::make_unique<TermMatcher>(query, context);
    case kNumber:
    case kCircle:
      return std::make_unique<NumberMatcher>(query, context);
    case kEverything:
      return std::make_unique<EverythingMatcher>(query, context);
    case kKey:
      return std::make_unique<FixedMatcher>(
          hits_of_key(query.term.text, context.index.documents()));
    default:
      return std::make_unique<FixedMatcher>(Hits());
  }
}

Hits all_documents(const QueryContext& context) {
  const Documents& documents = context.index.documents();
  Hits hits;
  if (!context.reserve(hits, context.index.size())) return {};
  for (DocumentNumber number = 0; number < documents.end() && context.budget.spend(); ++number) {
    if (documents[number].state == Document::State::kIndexed) hits.push_back({number, 0});
  }
  return hits;
}

}  // namespace kvorum::search
