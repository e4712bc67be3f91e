#include "storage/search/vectors/vector_graph.h"

#include <cstring>

#define NO_MANUAL_VECTORIZATION  // the distances are ours
#include <hnswlib/hnswlib.h>

namespace kvorum::search {

// To hnswlib, the vector of an element is a Node.
class VectorGraph::Library final : hnswlib::SpaceInterface<float> {
 public:
  Library(VectorGraph& graph, size_t capacity)
      : graph_(graph), hnsw(this, capacity, graph.field_.links, graph.field_.ef_construction) {}

  static Node node_at(const void* data) {
    Node node;
    std::memcpy(&node, data, sizeof(node));
    return node;
  }

 private:
  size_t get_data_size() override { return sizeof(Node); }
  void* get_dist_func_param() override { return &graph_; }
  hnswlib::DISTFUNC<float> get_dist_func() override {
    return [](const void* a, const void* b, const void* graph) {
      return static_cast<VectorGraph*>(const_cast<void*>(graph))
          ->distance_for_linker(node_at(a), node_at(b));
    };
  }

  VectorGraph& graph_;

 public:
  hnswlib::HierarchicalNSW<float> hnsw;
};

VectorGraph::VectorGraph(const VectorField& field)
    : field_(field), distance_(distance_function(field)) {}

VectorGraph::~VectorGraph() = default;

void VectorGraph::grow(size_t capacity) {
  if (library_ != nullptr) return library_->hnsw.resizeIndex(capacity);
  library_ = std::make_unique<Library>(*this, capacity);
}

void VectorGraph::link(std::span<const Node> nodes) {
  linker_lock_.lock();
  for (const Node& node : nodes) {
    if (abandoned_) break;
    library_->hnsw.addPoint(&node, library_->hnsw.cur_element_count);
    library_->hnsw.label_lookup_.clear();  // it is not needed, and would stall when it grows
  }
  linker_lock_.unlock();
}

float VectorGraph::distance_for_linker(const Node& a, const Node& b) {
  reader_left_.wait(linker_lock_, [this] { return !has_reader_; });
  if (abandoned_) return 0;
  return static_cast<float>(
      std::clamp(distance_(a.vector, b.vector, field_.dimensions, b.vector), -0x1p127, 0x1p127));
}

VectorGraph::Extent VectorGraph::extent() const {
  const hnswlib::HierarchicalNSW<float>& hnsw = library_->hnsw;
  return {hnsw.cur_element_count, hnsw.enterpoint_node_, hnsw.maxlevel_};
}

void VectorGraph::abandon() {
  const Reader reader(*this);
  abandoned_ = true;
}

size_t VectorGraph::node_bytes(const VectorField& field, size_t capacity) {
  // In hnswlib a node has a lock, its label, its level and its upper links.
  constexpr size_t kNodeBytes = sizeof(std::mutex) + 32;
  const size_t links_bytes = (2 * field.links + 1) * sizeof(NodeNumber);
  return capacity * (links_bytes + sizeof(Node) + kNodeBytes);
}

VectorGraph::Reader::Reader(VectorGraph& graph) : graph_(graph) {
  graph.has_reader_ = true;
  graph.mutex_.lock();
}

VectorGraph::Reader::~Reader() {
  graph_.has_reader_ = false;
  graph_.mutex_.unlock();
  graph_.reader_left_.notify_one();
}

VectorGraph::Node VectorGraph::Reader::node(NodeNumber number) const {
  return Library::node_at(graph_.library_->hnsw.getDataByInternalId(number));
}

std::span<const NodeNumber> VectorGraph::Reader::links(NodeNumber number, int level) const {
  const hnswlib::HierarchicalNSW<float>& hnsw = graph_.library_->hnsw;
  hnswlib::linklistsizeint* const list = hnsw.get_linklist_at_level(number, level);
  return {list + 1, hnsw.getListCount(list)};
}

}  // namespace kvorum::search
