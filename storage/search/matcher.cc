// The matchers of operators. See leaf_matchers.h for the others.
#include "storage/search/matcher.h"

#include <algorithm>
#include <utility>

#include "storage/search/leaf_matchers.h"
#include "storage/search/nearness.h"

namespace kvorum::search {
namespace {

// Calls visit(Hit&, const Hit*) for each hit, with the other one of its document, or null.
template <class Visit>
void pair_up(Hits& hits, const Hits& others, Visit visit) {
  auto other = others.begin();
  for (Hit& hit : hits) {
    while (other != others.end() && other->document < hit.document) ++other;
    visit(hit, other != others.end() && other->document == hit.document ? &*other : nullptr);
  }
}

// Keeps the hits that have another one, or those that have none.
void keep_by_partner(Hits& hits, const Hits& others, bool wanted) {
  size_t kept = 0;
  pair_up(hits, others, [&](const Hit& hit, const Hit* other) {
    if ((other != nullptr) == wanted) hits[kept++] = hit;
  });
  hits.resize(kept);
}

void add_scores(Hits& hits, const Hits& others) {
  pair_up(hits, others, [](Hit& hit, const Hit* other) { hit.score += other ? other->score : 0; });
}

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
  bool has_word(std::string_view word, const Field& field) const override {
    context_.budget.spend(children_.size());
    return std::ranges::any_of(children_,
                               [&](const auto& child) { return child->has_word(word, field); });
  }

 protected:
  Hits weighted(Hits hits) const {
    for (Hit& hit : hits) hit.score *= query_.weight;
    return hits;
  }

  const Query& query_;
  QueryContext& context_;
  Matchers children_;
  std::vector<const Matcher*> word_parts_;
};

class Intersection final : public CompositeMatcher {
 public:
  Intersection(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) rarest_first_.emplace_back(child->estimate(), child.get());
    std::ranges::stable_sort(rarest_first_, {}, &Ranked::first);
    // As in Redis, where the rarest word is next to the second rarest.
    if (!query.nearness.in_order) std::ranges::stable_sort(word_parts_, {}, &Matcher::estimate);
    marker_ = std::ranges::min_element(children_, {}, &Matcher::effort)->get();
  }

  uint64_t estimate() const override { return rarest_first_.front().first; }
  uint64_t effort() const override { return marker_->effort(); }
  bool mark(DocumentSet& candidates) override { return marker_->mark(candidates); }
  Hits among(const Hits& candidates) override {
    Hits hits = rarest_first_.front().second->among(candidates);
    for (size_t i = 1; i < rarest_first_.size() && !hits.empty(); ++i) {
      Hits fewer = rarest_first_[i].second->among(hits);
      add_scores(fewer, hits);
      hits = std::move(fewer);
    }
    if (query_.nearness.matters()) keep_near(hits, word_parts_, query_.nearness, context_);
    return weighted(std::move(hits));
  }

 private:
  using Ranked = std::pair<uint64_t, Matcher*>;

  std::vector<Ranked> rarest_first_;
  Matcher* marker_;
};

class Union final : public CompositeMatcher {
 public:
  Union(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) {
      estimate_ += child->estimate();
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
  Hits among(const Hits& candidates) override {
    const Joining joining = context_.scorer.of_alternatives();
    Hits hits;
    for (size_t i = 0; i < children_.size() && context_.budget.spend(); ++i) {
      const Hits more = children_[i]->among(candidates);
      hits.insert(hits.end(), more.begin(), more.end());
      // Many children may find the same documents.
      if (hits.size() > 4 * candidates.size()) sort_and_join(hits, joining, context_.budget);
    }
    sort_and_join(hits, joining, context_.budget);
    return weighted(std::move(hits));
  }

 private:
  uint64_t estimate_ = 0, effort_ = 0;
  size_t marked_ = 0;  // children
};

// kNot and kOptional, which both begin with all documents.
class NotOrOptional final : public CompositeMatcher {
 public:
  using CompositeMatcher::CompositeMatcher;

  uint64_t estimate() const override { return context_.index.size(); }
  bool mark(DocumentSet& candidates) override {
    candidates.add_below(context_.index.documents().end());
    return true;
  }
  Hits among(const Hits& candidates) override {
    const Hits found = children_.front()->among(candidates);
    Hits hits;
    for (const Hit& candidate : candidates) hits.push_back({candidate.document, 0});
    if (query_.kind == Query::Kind::kNot) {
      keep_by_partner(hits, found, false);
    } else {
      add_scores(hits, found);
    }
    return weighted(std::move(hits));
  }
  bool is_of_words() const override { return false; }
  bool has_word(std::string_view, const Field&) const override { return false; }
};

}  // namespace

std::unique_ptr<Matcher> make_matcher(const Query& query, QueryContext& context) {
  switch (query.kind) {
    case Query::Kind::kAnd:
      return std::make_unique<Intersection>(query, context);
    case Query::Kind::kOr:
      return std::make_unique<Union>(query, context);
    case Query::Kind::kNot:
    case Query::Kind::kOptional:
      return std::make_unique<NotOrOptional>(query, context);
    default:
      return make_leaf_matcher(query, context);
  }
}

Hits only_among(Hits hits, const Hits& candidates) {
  keep_by_partner(hits, candidates, true);
  return hits;
}

// Stable, so that every node adds the scores of a document in the same order.
void sort_and_join(Hits& hits, Joining joining, QueryBudget& budget) {
  if (!budget.may_allocate(hits.size() * sizeof(Hit))) return hits.clear();
  if (!std::ranges::is_sorted(hits, {}, &Hit::document)) {
    std::ranges::stable_sort(hits, [&](const Hit& a, const Hit& b) {
      budget.spend();
      return a.document < b.document;
    });
  }
  size_t kept = 0;
  for (const Hit& hit : hits) {
    if (kept == 0 || hits[kept - 1].document != hit.document) {
      hits[kept++] = hit;
    } else {
      double& score = hits[kept - 1].score;
      score = joining == Joining::kSum ? score + hit.score : std::max(score, hit.score);
    }
  }
  hits.resize(kept);
}

}  // namespace kvorum::search
