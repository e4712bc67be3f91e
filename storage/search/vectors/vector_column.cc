#include "storage/search/vectors/vector_column.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::search {

void VectorColumn::replace(DocumentNumber document, std::string_view vectors) {
  if (store_.vectors_of(document) == vectors) return;
  VectorBlock old = store_.exchange(document, vectors);
  GraphState* keeper = nullptr;
  for (GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked == nullptr) continue;
    const bool was_unlinked = linked->unlinked.erase(document);
    if (!vectors.empty()) linked->unlinked.add(document);
    if (old.size == 0 || (was_unlinked && !is_in_job(*linked, old))) continue;
    linked->dead_nodes += old.size / store_.vector_bytes();
    keeper = linked;
  }
  if (keeper == nullptr) return;
  keeper->dead_bytes += old.memory_bytes();
  keeper->dead_blocks.push_back(std::move(old));
}

bool VectorColumn::is_in_job(const GraphState& linked, const VectorBlock& block) const {
  return in_job_ == &linked &&
         std::ranges::count(job_nodes_, block.bytes.get(), &VectorGraph::Node::vector) != 0;
}

const VectorColumn::GraphState* VectorColumn::linked() const {
  const bool grows = in_job_ == current_.get() && job_nodes_.empty();
  return current_ == nullptr || grows || current_->extent.nodes == 0 ? nullptr : current_.get();
}

// No other block can have the address of a dead one, as that is kept.
bool VectorColumn::is_alive(const VectorGraph::Node& node) const {
  const std::string_view vectors = store_.vectors_of(node.document);
  return std::less_equal()(vectors.data(), node.vector) &&
         std::less()(node.vector, vectors.data() + vectors.size());
}

std::unique_ptr<VectorColumn::GraphState> VectorColumn::new_graph() const {
  auto linked = std::make_unique<GraphState>();
  linked->graph = std::make_shared<VectorGraph>(store_.field());
  linked->unlinked.add_all(store_.documents());
  return linked;
}

LinkJob VectorColumn::discard(std::unique_ptr<GraphState>& linked) {
  ++generation_;
  return [gone = std::shared_ptr<GraphState>(std::move(linked))]() mutable { gone.reset(); };
}

LinkJob VectorColumn::begin_job() {
  CHECK(in_job_ == nullptr);
  const size_t documents = store_.documents().size();
  if (current_ == nullptr) {
    if (!store_.field().has_graph || documents < kLeastForGraph) return nullptr;
    current_ = new_graph();
  }
  const bool is_needless = documents < kLeastForGraph / 2;
  if (is_needless ||
      (replacement_ != nullptr && replacement_->unlinked.size() <= current_->unlinked.size())) {
    std::swap(current_, replacement_);
    return discard(replacement_);
  }
  // Rebuild when a fifth of the nodes are dead. That bounds their memory to a quarter of that of
  // the living, and costs four further insertions for each removal.
  if (replacement_ == nullptr && current_->dead_nodes > current_->extent.nodes / 5)
    replacement_ = new_graph();
  // The second one gets more of the time, or it might never overtake the first.
  const bool current_has_work = current_->unlinked.size() != 0;
  if (replacement_ != nullptr && (!current_has_work || ++jobs_ % 3 != 0))
    return begin_linking(*replacement_);
  return current_has_work ? begin_linking(*current_) : nullptr;
}

LinkJob VectorColumn::begin_linking(GraphState& linked) {
  constexpr size_t kNodesPerJob = 32;
  DocumentNumber from = linked.next_unlinked;
  if (!linked.unlinked.first_from(from).has_value()) from = 0;
  std::vector<VectorGraph::Node> nodes;
  for (auto each = linked.unlinked.first_from(from);
       each.has_value() && nodes.size() < kNodesPerJob; each = linked.unlinked.first_from(from)) {
    const std::string_view vectors = store_.vectors_of(*each);
    for (size_t at = 0; at < vectors.size(); at += store_.vector_bytes())
      nodes.push_back({&vectors[at], *each});
    from = *each + 1;
  }
  in_job_ = &linked;
  if (const size_t needed = linked.extent.nodes + nodes.size(); needed > linked.capacity) {
    linked.capacity = needed + std::max(needed / 8, linked.unlinked.size());
    return [graph = linked.graph, capacity = linked.capacity] { graph->grow(capacity); };
  }
  linked.next_unlinked = from;
  job_nodes_ = nodes;
  return [graph = linked.graph, nodes = std::move(nodes)] { graph->link(nodes); };
}

void VectorColumn::end_job() {
  GraphState* const linked = std::exchange(in_job_, nullptr);
  if (job_nodes_.empty()) return;
  linked->extent = linked->graph->extent();
  for (const VectorGraph::Node& node : std::exchange(job_nodes_, {})) {
    if (is_alive(node)) linked->unlinked.erase(node.document);
  }
}

size_t VectorColumn::to_link() const {
  const size_t documents = store_.documents().size();
  if (current_ == nullptr)
    return store_.field().has_graph && documents >= kLeastForGraph ? documents : 0;
  return current_->unlinked.size() + (replacement_ == nullptr ? 0 : replacement_->unlinked.size());
}

size_t VectorColumn::memory_bytes() const {
  size_t bytes = store_.memory_bytes();
  for (const GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked != nullptr)
      bytes += linked->graph->memory_bytes(linked->capacity) + linked->dead_bytes;
  }
  return bytes;
}

size_t VectorColumn::reclaimable_bytes() const {
  if (current_ == nullptr) return 0;
  const size_t living = current_->capacity - std::min(current_->capacity, current_->dead_nodes);
  return memory_bytes() - store_.memory_bytes() - current_->graph->memory_bytes(living);
}

void VectorColumn::abandon_graphs() {
  for (const GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked != nullptr) linked->graph->abandon();
  }
}

bool VectorColumn::release(size_t max) {
  abandon_graphs();
  for (std::unique_ptr<GraphState>* linked : {&current_, &replacement_}) {
    if (*linked == nullptr) continue;
    std::deque<VectorBlock>& dead = (*linked)->dead_blocks;
    dead.resize(dead.size() - std::min(dead.size(), max));
    if (dead.empty()) linked->reset();
    return true;
  }
  return store_.release(max);
}

}  // namespace kvorum::search
