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
      most_nodes_(std::min({passing, column.store().documents().size(), uint64_t{1} << 18})) {}

GraphWalk::Outcome GraphWalk::run(Offer offer, QueryBudget& budget) {
  if (column_.linked() == nullptr || column_.generation() != generation_) return Outcome::kGivenUp;
  const VectorGraph::Reader graph(*column_.linked()->graph);
  if (seen_.empty()) {
    const Step first = descend(graph, budget);
    seen_.reserve(1024);
    seen_.insert(first.second);
    visit(first, graph, offer);
  }
  while (!open_.empty() && open_.top().first <= reach()) {
    if (seen_.size() > most_nodes_) return Outcome::kGivenUp;
    const NodeNumber from = open_.top().second;
    open_.pop();
    measure_links(from, 0, graph, budget);
    std::ranges::sort(measured_);  // so that fewer are offered
    for (const Step& step : measured_) visit(step, graph, offer);
    if (budget.must_pause()) return Outcome::kPause;
  }
  // Too few pass, or parts of the graph cannot be reached, as among many equal vectors.
  return nearest_.size() < breadth_ ? Outcome::kGivenUp : Outcome::kDone;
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

void GraphWalk::visit(Step step, const VectorGraph::Reader& graph, Offer offer) {
  if (nearest_.size() == breadth_ && step.first >= nearest_.top().first &&
      (!query_.is_range() || step.first > reach())) {
    return;
  }
  open_.push(step);
  const VectorGraph::Node node = graph.node(step.second);
  const bool is_alive = column_.linked()->dead_nodes == 0 || column_.is_alive(node);
  if (!is_alive || !offer(node.document)) return;
  nearest_.emplace(step.first, node.document);
  if (nearest_.size() > breadth_) nearest_.pop();
}

void GraphWalk::take_nearest(DocumentSet& documents) {
  for (; !nearest_.empty(); nearest_.pop()) {
    if (nearest_.size() <= query_.count) documents.add(nearest_.top().second);
  }
}

double GraphWalk::reach() const {
  if (nearest_.size() < breadth_) return HUGE_VAL;
  return std::max(nearest_.top().first, query_.radius.value_or(-HUGE_VAL) * (1 + query_.epsilon));
}

}  // namespace kvorum::search
