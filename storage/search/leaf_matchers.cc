#include "storage/search/leaf_matchers.h"

#include <algorithm>
#include <utility>

#include "storage/search/term_matcher.h"
#include "storage/search/vectors/range_matcher.h"

namespace kvorum::search {
namespace {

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
    context.budget.spend(intervals_.size() * kTreeSteps);
  }

  uint64_t estimate() const override { return rows_; }

  bool mark(DocumentSet& candidates) override {
    for (; marked_ < intervals_.size(); ++marked_, resume_.reset()) {
      Interval rest = intervals_[marked_];
      const auto [low, first] = resume_.value_or(std::pair(rest.low, DocumentNumber{0}));
      rest.low = low;
      resume_.reset();
      size_t rows = 0;
      const auto add = [&](DocumentNumber document, double number) {
        context_.budget.spend(2);
        if (rows++ != 0 && context_.budget.must_pause()) resume_.emplace(number, document);
        candidates.add(document);
        return !resume_.has_value();
      };
      column_.visit(rest, add, first);
      if (resume_.has_value()) return false;
    }
    return true;
  }

  Hits among(const Hits& candidates) override {
    if (rows_ < candidates.size()) return only_among(listed(), candidates);
    const size_t field = query_.field->number;
    Hits hits;
    for (const Hit& candidate : candidates) {
      const std::string_view cell =
          values_in(context_.index.documents()[candidate.document].extract(), field);
      if (!context_.budget.spend(kStepsPerLookup * (1 + count_numbers(cell)))) break;
      size_t i = 0;
      while (i < count_numbers(cell) && !fits(number_at(cell, i))) ++i;
      if (i < count_numbers(cell)) hits.push_back({candidate.document, 0});
    }
    return hits;
  }

 private:
  const Hits& listed() {
    if (listed_.has_value()) return *listed_;
    Hits& hits = listed_.emplace();
    for (const Interval interval : intervals_) {
      column_.visit(interval, [&](DocumentNumber document, double number) {
        if (fits(number)) hits.push_back({document, 0});
        return context_.budget.spend(kStepsPerLookup);
      });
    }
    sort_and_join(hits, Joining::kBest, context_.budget);
    return hits;
  }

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
  std::optional<Hits> listed_;
  size_t marked_ = 0;                                        // intervals
  std::optional<std::pair<double, DocumentNumber>> resume_;  // the row at which mark() has paused
};

// As in Redis, "*" scores like a word that each document has once: short ones come first.
class EverythingMatcher final : public Matcher {
 public:
  EverythingMatcher(const Query& query, QueryContext& context)
      : query_(query), index_(context.index), scorer_(context.scorer) {}

  uint64_t estimate() const override { return index_.size(); }
  bool mark(DocumentSet& candidates) override {
    candidates.add_below(index_.documents().end());
    return true;
  }
  Hits among(const Hits& candidates) override {
    Hits hits = candidates;
    for (Hit& hit : hits)
      hit.score = query_.weight == 0 ? 0 : query_.weight * scorer_.of_word(hit.document, 1);
    return hits;
  }

 private:
  const Query& query_;
  const Index& index_;
  const Scorer& scorer_;
};

// Of the keys that are named, if any.
class KeyMatcher final : public Matcher {
 public:
  KeyMatcher(std::span<const TermPattern> keys, QueryContext& context) {
    for (const TermPattern& key : keys) {
      context.budget.spend(kTreeSteps);
      if (const auto number = context.index.documents().find(key.text)) documents_.add(*number);
    }
  }

  uint64_t estimate() const override { return documents_.size(); }
  bool mark(DocumentSet& candidates) override {
    candidates.add_all(documents_);
    return true;
  }
  Hits among(const Hits& candidates) override {
    Hits hits;
    for (const Hit& candidate : candidates) {
      if (documents_.has(candidate.document)) hits.push_back({candidate.document, 0});
    }
    return hits;
  }

 private:
  DocumentSet documents_;
};

}  // namespace

std::unique_ptr<Matcher> make_leaf_matcher(const Query& query, QueryContext& context) {
  using enum Query::Kind;
  const bool can_match =
      context.budget.spend() && (query.field == nullptr || !query.field->no_index);
  switch (can_match ? query.kind : kNothing) {
    case kWord:
    case kTag:
    case kMissing:
      return make_term_matcher(query, context);
    case kNumber:
    case kCircle:
      return std::make_unique<NumberMatcher>(query, context);
    case kEverything:
      return std::make_unique<EverythingMatcher>(query, context);
    case kVector:
      return make_range_matcher(*query.vector, context);
    case kKey:
      return std::make_unique<KeyMatcher>(query.terms, context);
    default:
      return std::make_unique<KeyMatcher>(std::span<const TermPattern>(), context);
  }
}

}  // namespace kvorum::search
