#include "storage/search/vectors/vector_column.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::search {

void VectorColumn::replace(DocumentNumber document, std::string_view vectors) {
  if (store_.vectors_of(document) == vectors) return;
  VectorBlock old = store_.exchange(document, vectors);
  Linked* keeper = nullptr;
  for (Linked* linked : {first_.get(), second_.get()}) {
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

bool VectorColumn::is_in_job(const Linked& linked, const VectorBlock& block) const {
  return in_job_ == &linked &&
         std::ranges::count(job_nodes_, block.bytes.get(), &VectorGraph::Node::vector) != 0;
}

const VectorColumn::Linked* VectorColumn::linked() const {
  const bool grows = in_job_ == first_.get() && job_nodes_.empty();
  return first_ == nullptr || grows || first_->extent.nodes == 0 ? nullptr : first_.get();
}

// No other block can have the address of a dead one, as that is kept.
bool VectorColumn::is_alive(const VectorGraph::Node& node) const {
  const std::string_view vectors = store_.vectors_of(node.document);
  return std::less_equal()(vectors.data(), node.vector) &&
         std::less()(node.vector, vectors.data() + vectors.size());
}

std::unique_ptr<VectorColumn::Linked> VectorColumn::new_graph() const {
  auto linked = std::make_unique<Linked>();
  linked->graph = std::make_shared<VectorGraph>(store_.field());
  linked->unlinked.add_all(store_.documents());
  return linked;
}

LinkJob VectorColumn::discard(std::unique_ptr<Linked>& linked) {
  ++generation_;
  return [gone = std::shared_ptr<Linked>(std::move(linked))]() mutable { gone.reset(); };
}

LinkJob VectorColumn::begin_job() {
  CHECK(in_job_ == nullptr);
  const size_t documents = store_.documents().size();
  if (first_ == nullptr) {
    if (!store_.field().has_graph || documents < kLeastForGraph) return nullptr;
    first_ = new_graph();
  }
  const bool is_needless = documents < kLeastForGraph / 2;
  if (is_needless || (second_ != nullptr && second_->unlinked.size() <= first_->unlinked.size())) {
    std::swap(first_, second_);
    return discard(second_);
  }
  // So the dead take a quarter more memory, and each of them costs four further links.
  if (second_ == nullptr && first_->dead_nodes > first_->extent.nodes / 5) second_ = new_graph();
  // The second one gets more of the time, or it might never overtake the first.
  const bool first_has_work = first_->unlinked.size() != 0;
  if (second_ != nullptr && (!first_has_work || ++jobs_ % 3 != 0)) return begin_linking(*second_);
  return first_has_work ? begin_linking(*first_) : nullptr;
}

LinkJob VectorColumn::begin_linking(Linked& linked) {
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
  Linked* const linked = std::exchange(in_job_, nullptr);
  if (job_nodes_.empty()) return;
  linked->extent = linked->graph->extent();
  for (const VectorGraph::Node& node : std::exchange(job_nodes_, {})) {
    if (is_alive(node)) linked->unlinked.erase(node.document);
  }
}

size_t VectorColumn::to_link() const {
  const size_t documents = store_.documents().size();
  if (first_ == nullptr)
    return store_.field().has_graph && documents >= kLeastForGraph ? documents : 0;
  return first_->unlinked.size() + (second_ == nullptr ? 0 : second_->unlinked.size());
}

size_t VectorColumn::memory_bytes() const {
  size_t bytes = store_.memory_bytes();
  for (const Linked* linked : {first_.get(), second_.get()}) {
    if (linked != nullptr)
      bytes += linked->graph->memory_bytes(linked->capacity) + linked->dead_bytes;
  }
  return bytes;
}

size_t VectorColumn::passing_bytes() const {
  if (first_ == nullptr) return 0;
  const size_t living = first_->capacity - std::min(first_->capacity, first_->dead_nodes);
  return memory_bytes() - store_.memory_bytes() - first_->graph->memory_bytes(living);
}

void VectorColumn::abandon_graphs() {
  for (const Linked* linked : {first_.get(), second_.get()}) {
    if (linked != nullptr) linked->graph->abandon();
  }
}

bool VectorColumn::release(size_t max) {
  abandon_graphs();
  for (std::unique_ptr<Linked>* linked : {&first_, &second_}) {
    if (*linked == nullptr) continue;
    std::deque<VectorBlock>& dead = (*linked)->dead_blocks;
    dead.resize(dead.size() - std::min(dead.size(), max));
    if (dead.empty()) linked->reset();
    return true;
  }
  return store_.release(max);
}

}  // namespace kvorum::search
