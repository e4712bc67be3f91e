// The rows of a collection, to read: one run of bytes where there are few, as in a small entry, or
// the leaves of a tree (tree.h). Whoever reads sees no difference.
//
// A view: valid until the collection changes. Any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/long_work.h"
#include "storage/values/row.h"

namespace kvorum::storage {

class RowRun;
struct TreeNode;

class Elements {
 public:
  enum class Order : uint8_t {
    kHash,   // in a tree: leaves by the hashes of names, rows of one leaf in no order
    kScore,  // by score, then name
    kName,   // by name
    kPlace,  // as they were inserted (lists)
  };

  // Rows in one run, `flat`. `seed`: of the hashes. `rows`: their number; 0 if it is not known.
  Elements(Order order, RowTail tail, uint64_t seed, std::string_view flat = {}, uint64_t rows = 0)
      : order_(order), tail_(tail), seed_(seed), flat_(flat), rows_(rows) {}

  // A row, or the end.
  class Place {
   public:
    // Only the steps in use are initialised and copied: every command makes several places.
    Place() {}
    Place(const Place& other) { *this = other; }
    Place& operator=(const Place& other) {
      levels_ = other.levels_;
      for (size_t level = 0; level < levels_; ++level) way_[level] = other.way_[level];
      begin_ = other.begin_;
      at_ = other.at_;
      end_ = other.end_;
      tail_ = other.tail_;
      return *this;
    }

    [[nodiscard]] bool at_end() const { return at_ == end_; }
    // Bytes before the place in its run or leaf.
    [[nodiscard]] size_t offset() const { return static_cast<size_t>(at_ - begin_); }
    // REQUIRES: !at_end(), as for all below.
    [[nodiscard]] Row row() const {
      Row row;
      load_row(at_, tail_, row);
      return row;
    }
    [[nodiscard]] std::string_view bytes() const {  // of the row
      Row row;
      return {at_, static_cast<size_t>(load_row(at_, tail_, row) - at_)};
    }
    void next() {
      at_ += bytes().size();
      if (at_ == end_) next_leaf();
    }

   private:
    friend class Elements;
    friend class Tree;
    static constexpr size_t kMaxLevels = 12;
    struct Step {
      TreeNode* node;
      uint32_t at;  // the child's index
    };

    // Goes down to the leaf on the left of what the last step names.
    void descend();
    // To the beginning of the next leaf, or the end.
    void next_leaf();
    // To the beginning of the leaf before this one. REQUIRES: there is one.
    void previous_leaf();
    [[nodiscard]] TreeNode* leaf() const { return way_[levels_ - 1].node; }
    // The rows of the leaf, or of the one run, that lie before `end`.
    [[nodiscard]] RowRun rows_before(const char* end) const;

    std::array<Step, kMaxLevels> way_;  // from the root to the leaf
    size_t levels_ = 0;                 // 0: there is no tree
    const char* begin_ = nullptr;       // of the leaf
    const char* at_ = nullptr;
    const char* end_ = nullptr;
    RowTail tail_ = RowTail::kNothing;
  };

  [[nodiscard]] Order order() const { return order_; }
  [[nodiscard]] RowTail tail() const { return tail_; }
  [[nodiscard]] uint64_t seed() const { return seed_; }
  // Counts them where they lie in one run, unless their number was given.
  [[nodiscard]] uint64_t size() const;

  [[nodiscard]] Place begin() const;
  [[nodiscard]] Place end() const;
  // The row with `rank` others before it, or the end.
  [[nodiscard]] Place at_rank(uint64_t rank) const;
  // Calls visit(const Row&) for the `count` rows before the one with rank `end`, the last one
  // first. REQUIRES: count <= end <= size().
  template <typename Visit>
  void visit_backwards(uint64_t end, uint64_t count, Visit visit) const;
  // Rows before the place. In order kHash it may be another after any change.
  [[nodiscard]] uint64_t rank_of(const Place& place) const;
  // The row with this name, or else the end of the leaf in which it would be. In a tree: REQUIRES
  // order kHash.
  [[nodiscard]] Place find(std::string_view name) const;
  // Calls `visit` with what find() gives for each name, until it returns false. In a large tree
  // this is quicker, as it waits for the memory of several leaves at once.
  void find_each(std::span<const std::string_view> names,
                 absl::FunctionRef<bool(const Place&)> visit) const;
  // Calls `visit` with the rows of each leaf that may have a hash in this range, ends included.
  // REQUIRES: order kHash.
  void visit_leaves_between(uint64_t lowest, uint64_t highest,
                            absl::FunctionRef<void(std::string_view)> visit) const;
  // The first row that is not before (score, name), or (name). REQUIRES: order kScore or kName.
  [[nodiscard]] Place lower_bound(double score, std::string_view name) const;
  [[nodiscard]] Place lower_bound(std::string_view name) const { return lower_bound(0, name); }

  // Calls visit(const Row&) for rows in the order of their hashes, from `cursor` on, for at least
  // `count` where there are so many. Returns the cursor to go on from; 0 at the end. What is there
  // throughout is visited exactly once. Cursors have 52 bits: some clients turn them into
  // floating-point numbers, which have 53. REQUIRES: order kHash.
  template <typename Visit>
  uint64_t scan(uint64_t cursor, size_t count, Visit visit) const;
  static constexpr int kHashBitsUnused = 12;

 protected:
  struct Hashed {
    uint64_t hash;
    std::string_view bytes;
    Row row;
  };

  // By what leaves are ordered.
  [[nodiscard]] uint64_t key_of(const Row& row) const;
  [[nodiscard]] Place start() const;
  // The beginning of the leaf in which (key, name) is, or would be.
  [[nodiscard]] Place leaf_for(uint64_t key, std::string_view name) const;
  // Perhaps the end of a leaf, with others behind it.
  [[nodiscard]] Place sorted_place(double score, std::string_view name) const;
  // The rows of the place's leaf, sorted by their hashes.
  [[nodiscard]] std::vector<Hashed> by_hash(const Place& place) const;

  Order order_;
  RowTail tail_;
  uint64_t seed_;
  std::string_view flat_;
  TreeNode* root_ = nullptr;
  uint64_t rows_ = 0;  // of the tree, or of flat_ if that is known

 private:
  // REQUIRES: in a tree, rank < size().
  [[nodiscard]] Place search_rank(uint64_t rank) const;
  [[nodiscard]] uint32_t child_for(TreeNode& node, uint64_t key, std::string_view name) const;
  [[nodiscard]] uint32_t child_by_name(TreeNode& node, uint32_t last, std::string_view name) const;
  // Leads `place` from the root to the leaf of (key, name), which it asks for but does not read.
  void find_way(uint64_t key, std::string_view name, Place& place) const;
};

// Rows can only be read forwards, so those of a leaf are collected first.
template <typename Visit>
void Elements::visit_backwards(uint64_t end, uint64_t count, Visit visit) const {
  if (count == 0) return;
  Place leaf = at_rank(end - 1);
  if (count == 1) {
    visit(static_cast<const Row&>(leaf.row()));
    return;
  }
  std::vector<Row> rows;
  const char* stop = leaf.at_ + leaf.bytes().size();
  for (;; leaf.previous_leaf(), stop = leaf.end_) {
    for (const char* at = leaf.begin_; at < stop;) at = load_row(at, tail_, rows.emplace_back());
    for (; !rows.empty(); rows.pop_back()) {
      visit(static_cast<const Row&>(rows.back()));
      if (--count == 0) return;
    }
  }
}

template <typename Visit>
uint64_t Elements::scan(uint64_t cursor, size_t count, Visit visit) const {
  if (cursor >> (64 - kHashBitsUnused) != 0) return 0;
  base::LongLoop loop;
  size_t visited = 0;
  for (Place leaf = leaf_for(cursor << kHashBitsUnused, {}); !leaf.at_end(); leaf.next_leaf()) {
    for (const Hashed& each : by_hash(leaf)) {
      const uint64_t at = each.hash >> kHashBitsUnused;
      if (at < cursor) continue;
      if (visited >= count && at != cursor) return at;
      visit(each.row);
      loop.step();
      ++visited;
      cursor = at;
    }
  }
  return 0;
}

}  // namespace kvorum::storage
