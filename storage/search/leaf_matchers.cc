#include "storage/search/leaf_matchers.h"

#include <algorithm>
#include <utility>

#include "storage/search/expansions.h"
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
  // Halved, so that a range is preferred for marking: checking a candidate's number misses the
  // cache.
  uint64_t effort() const override { return rows_ / 2; }

  bool mark(DocumentSet& candidates) override {
    // Reading the column for all documents takes less time than reading so many rows.
    if (rows_ > context_.index.size() / 8) {
      candidates.add_all(context_.index.documents().indexed());
      return true;
    }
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

  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    context_.budget.spend(documents.size() * intervals_.size());
    DocumentPage with_several = documents;
    column_.with_several().keep_members_in(with_several);
    if (query_.kind == Query::Kind::kNumber) {
      documents.keep_if([interval = query_.interval, this](DocumentNumber document) {
        return interval.contains(column_.first_number_of(document));
      });
    } else {
      documents.keep_if(
          [this](DocumentNumber document) { return fits(column_.first_number_of(document)); });
    }
    with_several.erase_all(documents);
    with_several.keep_if([this](DocumentNumber document) { return any_number_fits(document); });
    documents.add_all(with_several);
    set_scores(documents, scores, 0);
  }

 private:
  bool any_number_fits(DocumentNumber document) const {
    const std::string_view cell =
        values_in(context_.index.documents()[document].extract(), query_.field->number);
    for (size_t i = 0; i < count_numbers(cell) && context_.budget.spend(kStepsPerLookup); ++i) {
      if (fits(number_at(cell, i))) return true;
    }
    return false;
  }

  bool fits(double number) const {
    if (std::ranges::none_of(intervals_, [=](Interval each) { return each.contains(number); }))
      return false;
    return query_.kind == Query::Kind::kNumber ||
           storage::distance_m(query_.circle.center, storage::point_of_score(number)) <=
               query_.circle.radius_m;
  }

  const Query& query_;
  QueryContext& context_;
  const NumberColumn& column_;
  std::vector<Interval> intervals_;
  uint64_t rows_ = 0;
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
    candidates.add_all(index_.documents().indexed());
    return true;
  }
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    // It may stand in for a word with too many completions.
    if (scores == nullptr || query_.weight == 0 || query_.kind != Query::Kind::kEverything)
      return set_scores(documents, scores, 0);
    documents.for_each(
        [&](DocumentNumber each) { (*scores)[each] = query_.weight * scorer_.of_word(each, 1); });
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
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    documents_.keep_members_in(documents);
    set_scores(documents, scores, 0);
  }

 private:
  DocumentSet documents_;
};

}  // namespace

std::unique_ptr<Matcher> make_leaf_matcher(const Query& query, QueryContext& context) {
  using enum Query::Kind;
  const bool can_match =
      context.budget.spend() && (query.field == nullptr || !query.field->no_index);
  const bool matches_all = query.origin == Query::Origin::kExpansion &&
                           context.overall(Counts::Of::kTooManyCompletions,
                                           has_too_many_completions(query, context.index)) != 0;
  const Query::Kind kind = matches_all ? kEverything : query.kind;
  switch (can_match ? kind : kNothing) {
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
