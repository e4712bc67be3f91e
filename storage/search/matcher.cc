// The matchers of operators. See leaf_matchers.h for the others.
#include "storage/search/matcher.h"

#include <algorithm>
#include <utility>

#include "storage/search/leaf_matchers.h"
#include "storage/search/nearness.h"
#include "storage/search/profile.h"

namespace kvorum::search {
namespace {

class CompositeMatcher : public Matcher {
 public:
  CompositeMatcher(const Query& query, QueryContext& context) : query_(query), context_(context) {
    for (const Query& child : query.children) {
      children_.push_back(make_matcher(child, context));
      if (children_.back()->is_of_words()) word_parts_.push_back(children_.back().get());
    }
  }

  bool is_of_words() const override { return !word_parts_.empty(); }
  std::span<const Matcher* const> word_parts() const override { return word_parts_; }
  void list_words(std::vector<WordInFields>& words) const override {
    for (const Matcher* part : word_parts_) part->list_words(words);
  }

 protected:
  void apply_weight(const DocumentPage& documents, PageScores* scores) const {
    if (scores != nullptr && query_.weight != 1)
      documents.for_each([&](DocumentNumber each) { (*scores)[each] *= query_.weight; });
  }

  const Query& query_;
  QueryContext& context_;
  Matchers children_;
  std::vector<const Matcher*> word_parts_;
};

class Intersection final : public CompositeMatcher {
 public:
  Intersection(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) {
      rarest_first_.push_back(child.get());
      estimate_ = std::min(estimate_, child->estimate());
    }
    std::ranges::stable_sort(rarest_first_, {}, &Matcher::overall_estimate);
    overall_estimate = rarest_first_.front()->overall_estimate;
    // As in Redis, where the rarest word is next to the second rarest.
    if (!query.nearness.in_order)
      std::ranges::stable_sort(word_parts_, {}, &Matcher::overall_estimate);
    if (query.nearness.in_order && query.nearness.slop == 0) require_adjacent_words();
    marker_ = std::ranges::min_element(children_, {}, &Matcher::effort)->get();
    has_only_cheap_parts_ = std::ranges::all_of(query.children, [](const Query& child) {
      return child.children.empty() && child.kind != Query::Kind::kVector;
    });
  }

  uint64_t estimate() const override { return estimate_; }
  uint64_t effort() const override { return marker_->effort(); }
  bool mark(DocumentSet& candidates) override { return marker_->mark(candidates); }
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    // Filtering first, and then scoring only the documents that are left, asks each part twice.
    // That pays unless a part has parts of its own, or measures vectors.
    const bool scores_later = scores != nullptr && has_only_cheap_parts_;
    scores == nullptr || scores_later ? filter_by_parts(documents)
                                      : score_by_parts(documents, *scores);
    if (query_.nearness.matters() && word_parts_.size() > 1 && !documents.empty()) {
      if (positions_ == nullptr)
        positions_ = std::make_unique<WordPositions>(word_parts_, context_);
      positions_->keep_near(documents, query_.nearness);
    }
    if (scores_later && !documents.empty()) score_by_parts(documents, *scores);
    apply_weight(documents, scores);
  }

 private:
  void require_adjacent_words() {
    for (size_t i = 1; i < children_.size(); ++i) {
      if (children_[i - 1]->has_position() && children_[i]->has_position())
        children_[i - 1]->expect_next(*children_[i]);
    }
  }

  void filter_by_parts(DocumentPage& documents) {
    // With few candidates the marker has marked just its own matches, and would drop the fewest.
    const bool marker_comes_last =
        documents.size() * context_.index.size() <= 2 * marker_->estimate() * DocumentPage::kSize;
    for (Matcher* const part : rarest_first_) {
      if (!documents.empty() && !(marker_comes_last && part == marker_))
        part->keep_matches(documents, nullptr);
    }
    if (!documents.empty() && marker_comes_last) marker_->keep_matches(documents, nullptr);
  }

  // The order of the sum is the same at all nodes, as it goes by counts.
  void score_by_parts(DocumentPage& documents, PageScores& scores) {
    rarest_first_.front()->keep_matches(documents, &scores);
    const ScoreBuffers::Borrowed more(context_.buffers, /*is_needed=*/true);
    for (size_t i = 1; i < rarest_first_.size() && !documents.empty(); ++i) {
      rarest_first_[i]->keep_matches(documents, more.get());
      add_scores(documents, &scores, more.get());
    }
  }

  bool has_only_cheap_parts_;
  uint64_t estimate_ = UINT64_MAX;
  std::vector<Matcher*> rarest_first_;
  Matcher* marker_;
  std::unique_ptr<WordPositions> positions_;
};

class Union final : public CompositeMatcher {
 public:
  Union(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) {
      estimate_ += child->estimate();
      overall_estimate += child->overall_estimate;
      effort_ += child->effort();
    }
  }

  uint64_t estimate() const override { return estimate_; }
  uint64_t effort() const override { return effort_; }
  bool mark(DocumentSet& candidates) override {
    while (marked_ < children_.size() && children_[marked_]->mark(candidates)) {
      if (++marked_ < children_.size() && context_.budget.must_pause()) return false;
    }
    return marked_ == children_.size();
  }
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    const DocumentPage candidates = documents;
    documents.clear();
    const ScoreBuffers::Borrowed more(context_.buffers, scores != nullptr);
    for (size_t i = 0; i < children_.size() && context_.budget.spend(kStepsPerLookup); ++i) {
      DocumentPage found = candidates;
      children_[i]->keep_matches(found, more.get());
      join_matches(documents, scores, found, more.get(), context_.scorer.of_alternatives());
    }
    apply_weight(documents, scores);
  }

 private:
  uint64_t estimate_ = 0, effort_ = 0;
  size_t marked_ = 0;  // children
};

// kNot and kOptional, which both begin with all documents.
class NotOrOptional final : public CompositeMatcher {
 public:
  NotOrOptional(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    overall_estimate = context.scorer.documents();
  }

  uint64_t estimate() const override { return context_.index.size(); }
  bool mark(DocumentSet& candidates) override {
    candidates.add_all(context_.index.documents().indexed());
    return true;
  }
  void keep_matches(DocumentPage& documents, PageScores* scores) override {
    const bool is_not = query_.kind == Query::Kind::kNot;
    DocumentPage found = documents;
    if (is_not || scores != nullptr)
      children_.front()->keep_matches(found, is_not ? nullptr : scores);
    DocumentPage others = documents;
    others.erase_all(found);
    set_scores(others, scores, 0);
    if (is_not) documents = others;
    apply_weight(documents, scores);
  }
  bool is_of_words() const override { return false; }
};

std::unique_ptr<Matcher> make_matcher_of_kind(const Query& query, QueryContext& context) {
  switch (query.kind) {
    case Query::Kind::kAnd:
      return std::make_unique<Intersection>(query, context);
    case Query::Kind::kOr:
      return std::make_unique<Union>(query, context);
    case Query::Kind::kNot:
    case Query::Kind::kOptional:
      return std::make_unique<NotOrOptional>(query, context);
    default:
      break;
  }
  ++context.leaves;
  std::unique_ptr<Matcher> leaf = make_leaf_matcher(query, context);
  leaf->overall_estimate = context.overall(Counts::Of::kEstimate, leaf->estimate());
  return leaf;
}

}  // namespace

std::unique_ptr<Matcher> make_matcher(const Query& query, QueryContext& context) {
  const auto make = [&] { return make_matcher_of_kind(query, context); };
  return context.profile == nullptr ? make() : context.profile->measure(query, context, make);
}

}  // namespace kvorum::search
