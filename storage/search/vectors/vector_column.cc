#include "storage/search/vectors/vector_column.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"

namespace kvorum::search {
namespace {

// Growing copies the graph, so it leaves room for more nodes.
size_t capacity_for(size_t nodes) { return nodes + nodes / 8; }

}  // namespace

void VectorColumn::replace(DocumentNumber document, VectorBlock block) {
  forget_move(document);
  const std::string_view vectors = block.view(), present = store_.vectors_of(document);
  if (vectors.data() == present.data()) return;
  if (vectors == present) {
    if (!block.is_shared() && !store_.block_of(document).is_shared()) return;
    moving_bytes_ += store_.block_of(document).held_bytes();
    moves_[document] = std::move(block);
    // Stopping the linker takes longer than a write, so many moves share one stop.
    constexpr size_t kMostMovingBytes = 256 << 10;
    if (in_job_ == nullptr || moving_bytes_ > kMostMovingBytes) make_moves();
    return;
  }
  VectorBlock old = store_.exchange(document, std::move(block));
  GraphState* keeper = nullptr;
  for (GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked == nullptr) continue;
    vectors.empty() ? linked->unlinked.erase(document) : linked->unlinked.add(document);
    if (linked->first_nodes[document] == kNoNode) continue;
    linked->first_nodes.set(document, kNoNode);
    linked->dead_nodes += present.size() / store_.vector_bytes();
    keeper = linked;
  }
  if (keeper == nullptr) return;
  keeper->dead_bytes += old.held_bytes();
  keeper->dead_blocks.push_back(std::move(old));
}

void VectorColumn::make_moves() {
  if (in_job_ != nullptr && job_nodes_.empty()) return;  // the graph is being copied
  std::optional<VectorGraph::Reader> stopped_linker;
  if (in_job_ != nullptr) stopped_linker.emplace(*in_job_->graph);
  for (auto& [document, block] : std::exchange(moves_, {})) {
    CHECK_EQ(block.view().size(), store_.vector_bytes());
    if (std::ranges::contains(job_nodes_, document, &VectorGraph::Node::document)) {
      moves_[document] = std::move(block);
      continue;
    }
    for (GraphState* linked : {current_.get(), replacement_.get()}) {
      if (linked != nullptr && linked->first_nodes[document] != kNoNode)
        linked->graph->set_vector(linked->first_nodes[document], block.view().data());
    }
    moving_bytes_ -= store_.exchange(document, std::move(block)).held_bytes();
  }
}

void VectorColumn::forget_move(DocumentNumber document) {
  if (moves_.erase(document) != 0) moving_bytes_ -= store_.block_of(document).held_bytes();
}

const VectorColumn::GraphState* VectorColumn::linked() const {
  const bool grows = in_job_ == current_.get() && job_nodes_.empty();
  return current_ == nullptr || grows || current_->extent.nodes == 0 ? nullptr : current_.get();
}

std::unique_ptr<VectorColumn::GraphState> VectorColumn::new_graph() const {
  auto linked = std::make_unique<GraphState>();
  linked->graph = std::make_shared<VectorGraph>(store_.field());
  linked->unlinked.add_all(store_.documents());
  return linked;
}

LinkJob VectorColumn::discard_current() {
  ++generation_;
  std::shared_ptr<GraphState> old = std::exchange(current_, std::move(replacement_));
  return [gone = std::move(old)]() mutable { gone.reset(); };
}

bool VectorColumn::wants_graph() const {
  return store_.field().has_graph && store_.documents().size() >= kLeastForGraph && !is_released_;
}

LinkJob VectorColumn::begin_job(size_t spare_bytes) {
  CHECK(in_job_ == nullptr);
  if (current_ == nullptr) {
    if (!wants_graph()) return nullptr;
    current_ = new_graph();
  }
  const bool is_needless = store_.documents().size() < kLeastForGraph / 2;
  const bool is_overtaken =
      replacement_ != nullptr && replacement_->unlinked.size() <= current_->unlinked.size();
  // Neither a second graph nor dead nodes count for maxmemory, so writes may have taken their room.
  const bool must_shrink = spare_bytes == 0 && (replacement_ != nullptr ||
                                                current_->dead_nodes > current_->extent.nodes / 32);
  if (is_needless || is_overtaken || must_shrink) return discard_current();
  // Rebuild when a fifth of the nodes are dead. That bounds their memory to a quarter of that of
  // the living, and costs four further insertions for each removal.
  if (replacement_ == nullptr && current_->dead_nodes > current_->extent.nodes / 5) {
    if (graph_bytes(capacity_for(store_.vector_count())) > spare_bytes) return discard_current();
    replacement_ = new_graph();
  }
  // The second one gets more of the time, or it might never overtake the first.
  const bool current_has_work = current_->unlinked.size() != 0;
  if (replacement_ != nullptr && (!current_has_work || ++jobs_ % 3 != 0))
    return begin_linking(*replacement_, spare_bytes);
  if (!current_has_work) return nullptr;
  return begin_linking(*current_, spare_bytes);
}

LinkJob VectorColumn::begin_linking(GraphState& linked, size_t spare_bytes) {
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
  const size_t needed = linked.extent.nodes + nodes.size();
  const bool grows = needed > linked.capacity;
  if (grows && VectorGraph::node_bytes(store_.field(), linked.capacity) > spare_bytes)
    return discard_current();
  in_job_ = &linked;
  if (grows) {
    linked.capacity = std::max(needed, promised_capacity(linked));
    return [graph = linked.graph, capacity = linked.capacity] { graph->grow(capacity); };
  }
  linked.next_unlinked = from;
  for (size_t i = nodes.size(); i-- > 0;)
    linked.first_nodes.set(nodes[i].document, static_cast<NodeNumber>(linked.extent.nodes + i));
  job_nodes_ = nodes;
  return [graph = linked.graph, nodes = std::move(nodes)] { graph->link(nodes); };
}

void VectorColumn::end_job() {
  GraphState* const linked = std::exchange(in_job_, nullptr);
  if (!job_nodes_.empty()) linked->extent = linked->graph->extent();
  for (const VectorGraph::Node& node : std::exchange(job_nodes_, {})) {
    if (linked->first_nodes[node.document] != kNoNode) linked->unlinked.erase(node.document);
  }
  make_moves();
}

size_t VectorColumn::to_link() const {
  if (current_ == nullptr) return wants_graph() ? store_.documents().size() : 0;
  return current_->unlinked.size() + (replacement_ == nullptr ? 0 : replacement_->unlinked.size());
}

size_t VectorColumn::promised_capacity(const GraphState& linked) const {
  return std::max(linked.capacity, capacity_for(store_.vector_count() + linked.dead_nodes));
}

size_t VectorColumn::graph_bytes(size_t capacity) const {
  return VectorGraph::kFixedBytes + VectorGraph::node_bytes(store_.field(), capacity);
}

size_t VectorColumn::memory_bytes() const {
  size_t bytes = store_.memory_bytes() + moving_bytes_;
  if (current_ == nullptr && wants_graph())
    bytes += graph_bytes(capacity_for(store_.vector_count()));
  for (const GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked != nullptr) bytes += graph_bytes(promised_capacity(*linked)) + linked->dead_bytes;
  }
  return bytes;
}

size_t VectorColumn::bytes_of_vectors() const {
  const size_t nodes = store_.field().has_graph ? capacity_for(store_.vector_count()) : 0;
  return store_.memory_bytes() + VectorGraph::node_bytes(store_.field(), nodes);
}

size_t VectorColumn::reclaimable_bytes() const {
  if (current_ == nullptr) return 0;
  const size_t living = promised_capacity(*current_) - capacity_for(current_->dead_nodes);
  return memory_bytes() - store_.memory_bytes() - graph_bytes(living);
}

void VectorColumn::abandon_graphs() {
  for (const GraphState* linked : {current_.get(), replacement_.get()}) {
    if (linked != nullptr) linked->graph->abandon();
  }
}

bool VectorColumn::release(size_t max) {
  is_released_ = true;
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
