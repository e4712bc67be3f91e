#include "storage/search/vectors/graph_walk.h"

#include <algorithm>
#include <cmath>

#include "base/prefetch.h"

namespace kvorum::search {
namespace {

// How many near documents a walk keeps in view.
uint64_t breadth_of(const VectorQuery& query) {
  constexpr uint64_t kLeastOfRange = 32;
  return std::max(query.ef_runtime, query.is_range() ? kLeastOfRange : query.count);
}

}  // namespace

bool GraphWalk::is_worth_it(const VectorColumn& column, const VectorQuery& query,
                            uint64_t passing) {
  const VectorColumn::GraphState* const linked = column.linked();
  if (linked == nullptr || query.is_exact) return false;
  const auto compared = static_cast<double>(std::min(passing, column.store().documents().size()));
  // A walk measures about so many nodes for each that it keeps, and more if few of them pass.
  constexpr double kNodesPerKept = 24;
  const double walked = kNodesPerKept * static_cast<double>(breadth_of(query)) *
                        static_cast<double>(linked->extent.nodes) / std::max(compared, 1.0);
  return walked + static_cast<double>(linked->unlinked.size()) < compared;
}

GraphWalk::GraphWalk(const VectorColumn& column, const VectorQuery& query, uint64_t passing)
    : column_(column),
      query_(query),
      generation_(column.generation()),
      breadth_(breadth_of(query)),
      // Give up when a scan would have been cheaper. The cap keeps a rehash of seen_ short.
      most_nodes_(std::min({passing, column.store().documents().size(), uint64_t{1} << 18})),
      farthest_copies_(EqualVectors(column.store().field()).widen(query.radius.value_or(0))) {}

GraphWalk::Outcome GraphWalk::run(Offer offer, QueryBudget& budget) {
  if (column_.linked() == nullptr || column_.generation() != generation_) return Outcome::kGivenUp;
  const VectorGraph::Reader graph(*column_.linked()->graph);
  if (!has_followed_links_) {
    const Outcome outcome = follow_links(graph, offer, budget);
    if (outcome != Outcome::kDone) return outcome;
    has_followed_links_ = true;
  }
  return take_copies(graph, offer, budget);
}

GraphWalk::Outcome GraphWalk::follow_links(const VectorGraph::Reader& graph, Offer offer,
                                           QueryBudget& budget) {
  const VectorGraph::Extent& extent = column_.linked()->extent;
  if (seen_.empty() && extent.entry != kNoNode) {
    const Step first = descend(graph, budget);
    seen_.reserve(1024);
    seen_.insert(first.second);
    visit(first, graph, offer, budget);
  }
  while (!open_.empty() && open_.top().first <= reach()) {
    if (costs_more_than_scan()) return Outcome::kGivenUp;
    const NodeNumber from = open_.top().second;
    open_.pop();
    measure_links(from, 0, graph, budget);
    std::ranges::sort(measured_);  // so that fewer are offered
    for (const Step& step : measured_) visit(step, graph, offer, budget);
    if (budget.must_pause()) return Outcome::kPause;
  }
  // Too few pass, and a part of the graph cannot be reached.
  if (nearest_.size() < breadth_ && seen_.size() < extent.distinct_nodes) return Outcome::kGivenUp;
  if (extent.first_zeros != kNoNode) {
    const char* const zeros = graph.node(extent.first_zeros).vector;
    const double distance = column_.store().distance(query_.vector.data(), zeros, zeros);
    visit({distance, extent.first_zeros}, graph, offer, budget);
  }
  while (nearest_.size() > query_.count) nearest_.pop();
  return Outcome::kDone;
}

GraphWalk::Step GraphWalk::descend(const VectorGraph::Reader& graph, QueryBudget& budget) {
  const VectorGraph::Extent& extent = column_.linked()->extent;
  const char* const entry = graph.node(extent.entry).vector;
  Step best{column_.store().distance(query_.vector.data(), entry, entry), extent.entry};
  for (int level = extent.top_level; level > 0;) {
    measure_links(best.second, level, graph, budget);
    const auto nearest = std::ranges::min_element(measured_);
    if (nearest != measured_.end() && nearest->first < best.first) {
      best = *nearest;
    } else {
      --level;
    }
  }
  return best;
}

void GraphWalk::measure_links(NodeNumber from, int level, const VectorGraph::Reader& graph,
                              QueryBudget& budget) {
  const size_t nodes = column_.linked()->extent.nodes;
  measured_.clear();
  vectors_.clear();
  for (const NodeNumber node : graph.links(from, level)) {
    if (node < nodes && (level > 0 || seen_.insert(node).second)) measured_.emplace_back(0, node);
  }
  for (const Step& step : measured_)
    base::prefetch(vectors_.emplace_back(graph.node(step.second).vector));
  const VectorStore& store = column_.store();
  for (size_t i = 0; i < measured_.size(); ++i) {
    measured_[i].first = store.distance(query_.vector.data(), vectors_[i],
                                        vectors_[std::min(i + 1, vectors_.size() - 1)]);
  }
  budget.spend(32 + measured_.size() * (8 + VectorStore::steps_for(store.vector_bytes())));
}

void GraphWalk::visit(Step step, const VectorGraph::Reader& graph, Offer offer,
                      QueryBudget& budget) {
  if (nearest_.size() == breadth_ && step.first >= nearest_.top().first &&
      (!query_.is_range() || step.first > reach())) {
    return;
  }
  open_.push(step);
  NodeNumber last = step.second;
  const VectorGraph::Node node = graph.node(last);
  std::optional<DocumentNumber> counted;
  if (is_alive(last, node.document) && offer(node.document)) counted = node.document;
  if (node.next_copy != kNoNode) {
    // A copy may count in its place. Only a few are tried, as the walk may find nearer nodes.
    constexpr int kMostTries = 32;
    for (int tries = 0; tries < kMostTries && !counted.has_value() && !budget.must_pause() &&
                        graph.node(last).next_copy != kNoNode;
         ++tries) {
      counted = offer_next_copy(last, graph, offer, budget);
    }
    with_copies_.emplace(step.first, last);
  }
  if (!counted.has_value()) return;
  nearest_.emplace(step.first, *counted);
  if (nearest_.size() > breadth_) nearest_.pop();
}

GraphWalk::Outcome GraphWalk::take_copies(const VectorGraph::Reader& graph, Offer offer,
                                          QueryBudget& budget) {
  while (!with_copies_.empty() && needs_copies_at(with_copies_.top().first)) {
    if (costs_more_than_scan()) return Outcome::kGivenUp;
    auto [distance, last] = with_copies_.top();
    with_copies_.pop();
    if (graph.node(last).next_copy == kNoNode) continue;
    const std::optional<DocumentNumber> counted = offer_next_copy(last, graph, offer, budget);
    with_copies_.emplace(distance, last);
    if (counted.has_value()) nearest_.emplace(distance, *counted);
    if (nearest_.size() > query_.count) nearest_.pop();
    if (budget.must_pause()) return Outcome::kPause;
  }
  return Outcome::kDone;
}

std::optional<DocumentNumber> GraphWalk::offer_next_copy(NodeNumber& last,
                                                         const VectorGraph::Reader& graph,
                                                         Offer offer, QueryBudget& budget) {
  budget.spend(kStepsPerLookup);
  const NodeNumber next = graph.node(last).next_copy;
  const VectorGraph::Node copy = graph.node(next);
  if (!is_alive(next, copy.document)) {
    graph.drop_next_copy(last);
    return std::nullopt;
  }
  last = next;
  ++offered_copies_;
  if (!offer(copy.document)) return std::nullopt;
  return copy.document;
}

bool GraphWalk::needs_copies_at(double distance) const {
  if (query_.is_range()) return distance <= farthest_copies_;
  return nearest_.size() < query_.count || (!nearest_.empty() && distance < nearest_.top().first);
}

bool GraphWalk::is_alive(NodeNumber node, DocumentNumber document) const {
  return column_.linked()->dead_nodes == 0 || column_.linked()->is_alive(node, document);
}

void GraphWalk::take_nearest(DocumentSet& documents) {
  for (; !nearest_.empty(); nearest_.pop()) documents.add(nearest_.top().second);
}

double GraphWalk::reach() const {
  if (nearest_.size() < breadth_) return HUGE_VAL;
  return std::max(nearest_.top().first, query_.radius.value_or(-HUGE_VAL) * (1 + query_.epsilon));
}

}  // namespace kvorum::search
