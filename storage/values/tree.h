// A counted B+ tree of packed rows, for collections that are too large for their entry. Rows lie
// next to each other in leaves of about 1 KiB, and every node knows how many are below it, so a row
// is found by its rank as quickly as by its name. Long rows have larger leaves, and very long ones
// one each.
//
// Nodes are reference-counted. A copy of a tree shares them all, and a change first clones those on
// its way that somebody else holds: one path, however large the tree is.
//
// Thread: changed on one thread; any thread may read and drop a tree of its own that shares nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/values/elements.h"
#include "storage/values/tree_node.h"

namespace kvorum::storage {

struct Relocation;

class Tree : public Elements {
 public:
  static constexpr size_t kLeafBytes = 1008;  // with its header a size class of the allocator
  struct DropLeaf {
    void operator()(TreeNode* leaf) const { drop(leaf); }
  };
  // Holds a leaf as a copy of its tree would, so its bytes neither change nor move.
  using SharedLeaf = std::unique_ptr<TreeNode, DropLeaf>;
  // Null if the place is in no tree.
  [[nodiscard]] static SharedLeaf share_leaf(const Place& place);

  // Whether rows of this size in all belong into one leaf.
  [[nodiscard]] bool fit_in_leaf(size_t bytes, size_t rows) const;

  Tree(Order order, RowTail tail, uint64_t seed) : Elements(order, tail, seed) {}
  Tree(const Tree& other);
  Tree& operator=(const Tree&) = delete;
  Tree(Tree&& other) noexcept;
  Tree& operator=(Tree&& other) noexcept;
  ~Tree();

  // While this is on, the first leaf is not divided until it is far larger than usual. In order
  // kHash its rows stay as they were inserted, at the price of a longer search.
  void keep_one_leaf(bool keep) { keeps_one_leaf_ = keep; }

  // Of all nodes, the shared ones included.
  [[nodiscard]] size_t memory_bytes() const { return memory_bytes_; }
  // All rows in one run. Empty if there is more than one leaf, or none.
  [[nodiscard]] std::string_view only_leaf() const;

  // All rows, leaf by leaf, for whoever writes them down.
  void visit_leaves(absl::FunctionRef<void(std::string_view)> visit) const;

  // The bytes of one row, where they belong. REQUIRES: order kHash, kScore or kName; no such row is
  // there.
  void insert(std::string_view row);
  // Before the place. In order kHash, that is what find() has returned for the row's name.
  void insert(Place place, std::string_view row);
  // Adds a leaf of `row_count` rows at the end. REQUIRES: they are sorted, and belong after all
  // others.
  void append_leaf(std::string_view rows, size_t row_count);
  // Puts the row in the place of another. REQUIRES: the name stays, and in order kScore the score.
  void replace(const Place& place, std::string_view row);
  void erase(const Place& place);
  // So many rows from this rank on, a leaf at a time. `visit` sees each run of rows before it goes.
  // REQUIRES: they are there.
  void erase(uint64_t rank, uint64_t rows, absl::FunctionRef<void(std::string_view)> visit);

  // Frees up to `max` nodes, for trees that are too large to be destroyed at once. True: more are
  // left. Nothing else may be done with the tree afterwards.
  bool release(size_t max);

  // As LargeValue::relocate_parts(). The cursor counts the rows of all `trees`; some may be null.
  static uint64_t relocate(std::span<Tree* const> trees, uint64_t cursor, Relocation& relocation);

 private:
  using Node = TreeNode;
  using Child = TreeNode::Child;
  // Where in the tree a row was put, which says how its leaf is best divided.
  enum class Side : uint8_t { kInside, kFirst, kLast };

  static constexpr size_t kOneLeafBytes = 120'000;  // fewer rows than a node can count
  static constexpr size_t kMaxChildren = 42;

  static void drop(Node* node);
  Node* allocate(size_t bytes, uint8_t level);
  void free_node(Node* node);
  uint64_t relocate_around(uint64_t rank, Relocation& relocation);

  [[nodiscard]] bool needs_dividing(size_t bytes, size_t rows) const;
  bool put_beside(Place& place, std::string_view row);
  [[nodiscard]] static Side side_of(const Place& place);
  // Puts `row` in the place of `removed` bytes; the leaf then has `change` rows more.
  void splice(Place& place, size_t removed, std::string_view row, int change);
  void make_writable(Place& place);
  void set_node(Place& place, size_t level, Node* node);
  void reserve(Place& place, size_t level, size_t bytes);
  void reallocate(Place& place, size_t level, size_t bytes);
  void find_stride(Node& leaf) const;
  void count(const Place& place, int change);
  void divide(Place& place, Side side);
  // Moves about half of the leaf's rows into a new one; null if they cannot be parted.
  Node* cut_sorted(Place& place, Side side);
  Node* cut_hashed(Place& place, uint64_t& least);
  // Behind the child that the way goes through at `level`.
  void add_child(Place& place, size_t level, const Child& child);
  void raise_root(Place& place);
  void remove_node(Place& place, size_t level);
  void join_neighbour(Place& place, size_t level);
  void lower_root();

  size_t memory_bytes_ = 0;
  bool keeps_one_leaf_ = false;
};

}  // namespace kvorum::storage
