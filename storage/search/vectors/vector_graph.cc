#include "storage/search/vectors/vector_graph.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/check.h"

#define NO_MANUAL_VECTORIZATION  // the distances are ours
#include <hnswlib/hnswlib.h>

namespace kvorum::search {

// To hnswlib, the vector of an element is a Node. It stores the nodes and searches a level. add()
// replaces its addPoint(), which can neither leave a copy without links nor use choose_links().
class VectorGraph::Library final : hnswlib::SpaceInterface<float> {
 public:
  Library(VectorGraph& graph, size_t capacity)
      : graph_(graph), hnsw(this, capacity, graph.field_.links, graph.field_.ef_construction) {}

  static Node node_at(const void* data) {
    Node node;
    std::memcpy(&node, data, sizeof(node));
    return node;
  }

  const void* address_of(NodeNumber number) const { return hnsw.getDataByInternalId(number); }
  Node node(NodeNumber number) const { return node_at(address_of(number)); }
  std::span<const NodeNumber> links(NodeNumber number, int level) const {
    hnswlib::linklistsizeint* const list = hnsw.get_linklist_at_level(number, level);
    return {list + 1, hnsw.getListCount(list)};
  }
  Extent extent() const {
    return {hnsw.cur_element_count, distinct_nodes_, hnsw.enterpoint_node_, hnsw.maxlevel_,
            first_zeros_};
  }

  void add(const Node& added);
  template <class Member>
  void set(NodeNumber number, Member Node::*member, std::type_identity_t<Member> value) {
    Node changed = node(number);
    changed.*member = value;
    std::memcpy(hnsw.getDataByInternalId(number), &changed, sizeof(changed));
  }

 private:
  using Neighbours = std::vector<Neighbour>;  // the nearest last

  NodeNumber append(const Node& added);
  void add_copy(NodeNumber original, NodeNumber copy);
  // For each level from 0 up to `top_level`, as far as the graph has it.
  std::vector<Neighbours> find_neighbours(const Node& added, int top_level);
  NodeNumber find_equal(const Node& added, const Neighbours& neighbours);
  void connect(NodeNumber number, int top_level, const std::vector<Neighbours>& by_level);
  void add_link(NodeNumber from, NodeNumber to, int level);
  void choose_and_set_links(NodeNumber number, int level, Neighbours candidates, size_t most);
  float distance_between(NodeNumber a, NodeNumber b) {
    return graph_.distance_for_linker(address_of(a), address_of(b));
  }

  size_t get_data_size() override { return sizeof(Node); }
  void* get_dist_func_param() override { return &graph_; }
  hnswlib::DISTFUNC<float> get_dist_func() override {
    return [](const void* a, const void* b, const void* graph) {
      return static_cast<VectorGraph*>(const_cast<void*>(graph))->distance_for_linker(a, b);
    };
  }

  VectorGraph& graph_;
  size_t distinct_nodes_ = 0;
  NodeNumber first_zeros_ = kNoNode;

 public:
  hnswlib::HierarchicalNSW<float> hnsw;
};

void VectorGraph::Library::add(const Node& added) {
  const NodeNumber number = append(added);
  if (graph_.equal_.is_zero(added.vector)) {
    if (first_zeros_ != kNoNode) return add_copy(first_zeros_, number);
    first_zeros_ = number;
    return;
  }
  const int top_level = hnsw.getRandomLevel(hnsw.mult_);
  const std::vector<Neighbours> by_level = find_neighbours(added, top_level);
  const NodeNumber original = by_level.empty() ? kNoNode : find_equal(added, by_level.front());
  if (original != kNoNode) return add_copy(original, number);
  connect(number, top_level, by_level);
}

NodeNumber VectorGraph::Library::append(const Node& added) {
  const size_t count = hnsw.cur_element_count++;
  CHECK_LT(count, hnsw.max_elements_);
  CHECK_EQ(added.next_copy, kNoNode);
  const auto number = static_cast<NodeNumber>(count);
  std::memset(hnsw.get_linklist0(number), 0, hnsw.size_links_level0_);
  std::memcpy(hnsw.getDataByInternalId(number), &added, sizeof(added));
  hnsw.element_levels_[number] = 0;
  return number;
}

void VectorGraph::Library::add_copy(NodeNumber original, NodeNumber copy) {
  CHECK_LT(original, copy);
  set(copy, &Node::next_copy, node(original).next_copy);
  set(original, &Node::next_copy, copy);
}

std::vector<VectorGraph::Library::Neighbours> VectorGraph::Library::find_neighbours(
    const Node& added, int top_level) {
  if (distinct_nodes_ == 0) return {};
  const NodeNumber entry = hnsw.enterpoint_node_;
  Neighbour nearest{graph_.distance_for_linker(&added, address_of(entry)), entry};
  int level = hnsw.maxlevel_;
  while (level > top_level) {
    const NodeNumber from = nearest.second;
    for (const NodeNumber each : links(from, level)) {
      const float distance = graph_.distance_for_linker(&added, address_of(each));
      if (distance < nearest.first) nearest = {distance, each};
    }
    if (nearest.second == from) --level;
  }
  std::vector<Neighbours> by_level(static_cast<size_t>(level) + 1);
  for (; level >= 0; --level) {
    Neighbours& neighbours = by_level[static_cast<size_t>(level)];
    for (auto found = hnsw.searchBaseLayer(nearest.second, &added, level); !found.empty();
         found.pop()) {
      neighbours.push_back(found.top());
    }
    nearest = neighbours.back();
  }
  return by_level;
}

// An equal vector is as far away as the vector is from itself. By IP, others can be nearer.
NodeNumber VectorGraph::Library::find_equal(const Node& added, const Neighbours& neighbours) {
  const float own_distance = graph_.distance_for_linker(&added, &added);
  NodeNumber equal = kNoNode;
  for (const auto& [distance, number] : neighbours) {
    if (std::abs(distance - own_distance) <= 0x1p-20F && graph_.may_read_vectors() &&
        graph_.equal_.are_equal(added.vector, node(number).vector)) {
      equal = number;
    }
  }
  return equal;
}

void VectorGraph::Library::connect(NodeNumber number, int top_level,
                                   const std::vector<Neighbours>& by_level) {
  if (top_level > 0) {
    // hnswlib frees it.
    void* const lists = std::calloc(static_cast<size_t>(top_level), hnsw.size_links_per_element_);
    CHECK(lists != nullptr);
    hnsw.linkLists_[number] = static_cast<char*>(lists);
    hnsw.element_levels_[number] = top_level;
  }
  for (int level = 0; level < std::ssize(by_level); ++level) {
    choose_and_set_links(number, level, by_level[static_cast<size_t>(level)], hnsw.M_);
    for (const NodeNumber each : links(number, level)) add_link(each, number, level);
  }
  ++distinct_nodes_;
  if (top_level <= hnsw.maxlevel_) return;
  hnsw.enterpoint_node_ = number;
  hnsw.maxlevel_ = top_level;
}

void VectorGraph::Library::add_link(NodeNumber from, NodeNumber to, int level) {
  const size_t most = level == 0 ? hnsw.maxM0_ : hnsw.maxM_;
  const std::span<const NodeNumber> present = links(from, level);
  if (present.size() < most) {
    hnswlib::linklistsizeint* const list = hnsw.get_linklist_at_level(from, level);
    list[1 + present.size()] = to;
    hnsw.setListCount(list, static_cast<uint16_t>(present.size() + 1));
    return;
  }
  Neighbours candidates;
  candidates.emplace_back(distance_between(from, to), to);
  for (const NodeNumber each : present) candidates.emplace_back(distance_between(from, each), each);
  choose_and_set_links(from, level, std::move(candidates), most);
}

// Readers may come while it chooses, but not while it writes.
void VectorGraph::Library::choose_and_set_links(NodeNumber number, int level, Neighbours candidates,
                                                size_t most) {
  const auto distance = [this](NodeNumber a, NodeNumber b) { return distance_between(a, b); };
  const std::vector<NodeNumber> chosen = choose_links(std::move(candidates), most, distance);
  CHECK_LE(chosen.size(), most);
  hnswlib::linklistsizeint* const list = hnsw.get_linklist_at_level(number, level);
  std::ranges::copy(chosen, list + 1);
  hnsw.setListCount(list, static_cast<uint16_t>(chosen.size()));
}

VectorGraph::VectorGraph(const VectorField& field)
    : field_(field), distance_(distance_function(field)), equal_(field) {}

VectorGraph::~VectorGraph() = default;

void VectorGraph::grow(size_t capacity) {
  if (library_ != nullptr) return library_->hnsw.resizeIndex(capacity);
  library_ = std::make_unique<Library>(*this, capacity);
}

void VectorGraph::link(std::span<const Node> nodes) {
  linker_lock_.lock();
  for (const Node& node : nodes) {
    if (!may_read_vectors()) break;
    library_->add(node);
  }
  linker_lock_.unlock();
}

bool VectorGraph::may_read_vectors() {
  reader_left_.wait(linker_lock_, [this] { return !has_reader_; });
  return !abandoned_;
}

float VectorGraph::distance_for_linker(const void* a, const void* b) {
  if (!may_read_vectors()) return 0;
  const char *const of_a = Library::node_at(a).vector, *const of_b = Library::node_at(b).vector;
  return static_cast<float>(
      std::clamp(distance_(of_a, of_b, field_.dimensions, of_b), -0x1p127, 0x1p127));
}

VectorGraph::Extent VectorGraph::extent() const { return library_->extent(); }

void VectorGraph::set_vector(NodeNumber number, const char* vector) {
  library_->set(number, &Node::vector, vector);
}

void VectorGraph::abandon() {
  const Reader reader(*this);
  abandoned_ = true;
}

size_t VectorGraph::node_bytes(const VectorField& field, size_t capacity) {
  // In hnswlib a node has a lock, its label, its level and its upper links. The VectorColumn
  // keeps its number in first_nodes.
  constexpr size_t kNodeBytes = sizeof(std::mutex) + 32 + sizeof(NodeNumber);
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
  return graph_.library_->node(number);
}

std::span<const NodeNumber> VectorGraph::Reader::links(NodeNumber number, int level) const {
  return graph_.library_->links(number, level);
}

void VectorGraph::Reader::drop_next_copy(NodeNumber number) const {
  const NodeNumber dropped = node(number).next_copy;
  CHECK_NE(dropped, kNoNode);
  graph_.library_->set(number, &Node::next_copy, node(dropped).next_copy);
}

}  // namespace kvorum::search
