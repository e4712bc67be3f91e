// The matchers of operators. Those of words, tags and numbers are in leaf_matchers.cc.
#include "storage/search/matcher.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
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
    for (const Query& child : query.children) children_.push_back(make_matcher(child, context));
  }

  bool is_of_words() const override {
    return std::ranges::any_of(children_, &Matcher::is_of_words);
  }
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
};

class Intersection final : public CompositeMatcher {
 public:
  Intersection(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) rarest_first_.emplace_back(child->estimate(), child.get());
    std::ranges::stable_sort(rarest_first_, {}, &Ranked::first);
  }

  uint64_t estimate() const override { return rarest_first_.front().first; }
  Hits all() override { return narrow(rarest_first_.front().second->all()); }
  Hits among(const Hits& candidates) override {
    return narrow(rarest_first_.front().second->among(candidates));
  }

 private:
  using Ranked = std::pair<uint64_t, Matcher*>;

  Hits narrow(Hits hits) {
    for (size_t i = 1; i < rarest_first_.size() && !hits.empty(); ++i) {
      Hits fewer = rarest_first_[i].second->among(hits);
      add_scores(fewer, hits);
      hits = std::move(fewer);
    }
    if (query_.nearness.matters()) keep_near(hits, children_, query_.nearness, context_);
    return weighted(std::move(hits));
  }

  std::vector<Ranked> rarest_first_;
};

class Union final : public CompositeMatcher {
 public:
  Union(const Query& query, QueryContext& context) : CompositeMatcher(query, context) {
    for (const auto& child : children_) estimate_ += child->estimate();
  }

  uint64_t estimate() const override { return estimate_; }
  Hits all() override {
    return unite([](Matcher& child) { return child.all(); });
  }
  Hits among(const Hits& candidates) override {
    if (estimate_ / children_.size() < candidates.size()) return only_among(all(), candidates);
    return unite([&](Matcher& child) { return child.among(candidates); });
  }

 private:
  template <class Find>
  Hits unite(Find find) {
    Hits hits;
    size_t joined = 0;
    for (const auto& child : children_) {
      const Hits more = find(*child);
      const size_t size = hits.size() + more.size();
      if (size > hits.capacity() && !context_.reserve(hits, size + hits.size())) return {};
      hits.insert(hits.end(), more.begin(), more.end());
      // Many children may find the same documents.
      if (hits.size() > 2 * joined + context_.index.size()) {
        sort_and_join(hits, Joining::kSum, context_.budget);
        joined = hits.size();
      }
    }
    sort_and_join(hits, Joining::kSum, context_.budget);
    return weighted(std::move(hits));
  }

  uint64_t estimate_ = 0;
};

// kNot and kOptional, which both begin with all documents.
class NotOrOptional final : public CompositeMatcher {
 public:
  using CompositeMatcher::CompositeMatcher;

  uint64_t estimate() const override { return context_.index.size(); }
  Hits all() override { return among(all_documents(context_)); }
  Hits among(const Hits& candidates) override {
    const Hits found = children_.front()->among(candidates);
    Hits hits;
    if (!context_.reserve(hits, candidates.size())) return {};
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

IndexedValue QueryContext::value_of(DocumentNumber document) const {
  const IndexedValue stored = find_value(index.documents()[document].key());
  CHECK(stored.entry.type() == index.definition().type) << "a stale index";
  return stored;
}

bool QueryContext::reserve(Hits& hits, uint64_t count) const {
  if (!budget.may_allocate(count * sizeof(Hit))) return false;
  hits.reserve(count);
  return true;
}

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
