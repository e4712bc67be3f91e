#include "storage/values/tree.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <new>
#include <numeric>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/values/allocation_size.h"
#include "storage/values/digest.h"
#include "storage/values/relocation.h"
#include "storage/values/row_run.h"
#include "storage/values/tree_builder.h"

namespace kvorum::storage {

// --- Nodes.

// With a leaf of its own, a long row would pay for a header, a place in the parent, and up to a
// quarter more for the allocator's size classes.
bool Tree::fit_in_leaf(size_t bytes, size_t rows) const {
  constexpr size_t kLongRows = 8;
  // In order kHash each insertion copies a leaf that is not in the processor's cache.
  const size_t most_bytes = (order_ == Order::kHash ? 4096 : 8192) - sizeof(Node);
  return bytes <= kLeafBytes || rows == 1 || (rows <= kLongRows && bytes <= most_bytes);
}

inline bool Tree::needs_dividing(size_t bytes, size_t rows) const {
  return keeps_one_leaf_ && root_->level == 0 ? bytes > kOneLeafBytes : !fit_in_leaf(bytes, rows);
}

TreeNode* Tree::allocate(size_t bytes, uint8_t level) {
  const size_t size = allocation_bytes(sizeof(Node) + bytes);
  CHECK(size <= UINT32_MAX);
  Node* node = new (::operator new(size)) Node;
  node->capacity = static_cast<uint32_t>(size - sizeof(Node));
  node->level = level;
  memory_bytes_ += padded_bytes(size);
  return node;
}

void Tree::free_node(Node* node) {
  memory_bytes_ -= padded_bytes(sizeof(Node) + node->capacity);
  ::operator delete(node, sizeof(Node) + node->capacity);
}

// The last one to hold the node frees it, and lets its children go.
void Tree::drop(Node* node) {
  if (node == nullptr || node->references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  if (node->level > 0) {
    for (Child& child : std::span(node->children(), node->count)) drop(child.node);
  }
  ::operator delete(node, sizeof(Node) + node->capacity);
}

Tree::SharedLeaf Tree::share_leaf(const Place& place) {
  if (place.levels_ == 0) return nullptr;
  place.leaf()->references.fetch_add(1, std::memory_order_relaxed);
  return SharedLeaf(place.leaf());
}

Tree::Tree(const Tree& other)
    : Elements(other), memory_bytes_(other.memory_bytes_), keeps_one_leaf_(other.keeps_one_leaf_) {
  if (root_ != nullptr) root_->references.fetch_add(1, std::memory_order_relaxed);
}

Tree::Tree(Tree&& other) noexcept
    : Elements(other),
      memory_bytes_(std::exchange(other.memory_bytes_, 0)),
      keeps_one_leaf_(other.keeps_one_leaf_) {
  other.root_ = nullptr;
  other.rows_ = 0;
}

Tree& Tree::operator=(Tree&& other) noexcept {
  std::swap(static_cast<Elements&>(*this), static_cast<Elements&>(other));
  std::swap(memory_bytes_, other.memory_bytes_);
  std::swap(keeps_one_leaf_, other.keeps_one_leaf_);
  return *this;
}

Tree::~Tree() { drop(root_); }

bool Tree::release(size_t max) {
  for (; root_ != nullptr && max > 0; --max) {
    Node* parent = nullptr;
    Node* node = root_;
    while (node->level > 0 && node->count > 0 && !node->shared()) {
      parent = node;
      node = node->children()[node->count - 1].node;
    }
    memory_bytes_ -= std::min<size_t>(memory_bytes_, padded_bytes(sizeof(Node) + node->capacity));
    drop(node);
    if (parent == nullptr) {
      root_ = nullptr;
    } else {
      --parent->count;
    }
  }
  return root_ != nullptr;
}

uint64_t Tree::relocate(std::span<Tree* const> trees, uint64_t cursor, Relocation& relocation) {
  uint64_t next = 0, before = 0;
  for (Tree* tree : trees) {
    if (tree == nullptr) continue;
    if (next == 0 && cursor < before + tree->rows_) {
      next = before + tree->relocate_around(cursor - before, relocation);
    }
    before += tree->rows_;
  }
  return next < before ? next : 0;
}

// Looks at the leaf with this rank, its siblings and the nodes above. Returns the rank after them.
// A shared node stays, with all below it: another thread may be reading them.
uint64_t Tree::relocate_around(uint64_t rank, Relocation& relocation) {
  const auto relocate_if_own = [&](Node*& node) {
    if (node->shared()) return false;
    relocation.relocate(node, sizeof(Node) + node->capacity);
    return true;
  };
  uint64_t first = 0, rows = rows_;
  for (Node** node = &root_; relocate_if_own(*node) && (*node)->level > 0;) {
    Child* child = (*node)->children();
    if ((*node)->level == 1) {
      for (Child& leaf : std::span(child, (*node)->count)) relocate_if_own(leaf.node);
      break;
    }
    for (; rank >= first + child->rows; ++child) first += child->rows;
    rows = child->rows;
    node = &child->node;
  }
  return first + rows;
}

std::string_view Tree::only_leaf() const {
  return root_ == nullptr || root_->level > 0 ? std::string_view() : root_->contents();
}

void Tree::visit_leaves(absl::FunctionRef<void(std::string_view)> visit) const {
  for (Place place = begin(); !place.at_end(); place.next_leaf()) visit(place.leaf()->contents());
}

// --- Rows.

void Tree::insert(std::string_view bytes) {
  Row row;
  load_row(bytes.data(), tail_, row);
  if (order_ != Order::kHash) return insert(sorted_place(row.score, row.name), bytes);
  Place place = leaf_for(key_of(row), row.name);
  place.at_ = place.end_;
  insert(place, bytes);
}

void Tree::insert(Place place, std::string_view row) {
  if (root_ == nullptr) {
    root_ = allocate(row.size(), 0);
    place = start();
    place.descend();
  } else if (place.leaf()->count == 1 && put_beside(place, row)) {
    return;
  }
  splice(place, 0, row, 1);
}

void Tree::append_leaf(std::string_view rows, size_t row_count) {
  CHECK(fit_in_leaf(rows.size(), row_count));
  Node* leaf = allocate(rows.size(), 0);
  base::copy_long(leaf->data(), rows);
  leaf->bytes = static_cast<uint32_t>(rows.size());
  leaf->count = static_cast<uint16_t>(row_count);
  find_stride(*leaf);
  if (root_ == nullptr) {
    root_ = leaf;
    rows_ = row_count;
    return;
  }
  Place place = end();
  if (place.levels_ == 1) raise_root(place);
  --place.levels_;
  make_writable(place);
  count(place, leaf->count);
  Row first;
  load_row(rows.data(), tail_, first);
  add_child(place, place.levels_ - 1, {leaf, key_of(first), row_count});
}

void Tree::replace(const Place& place, std::string_view row) {
  Place at = place;
  splice(at, place.bytes().size(), row, 0);
}

void Tree::erase(const Place& place) {
  Place at = place;
  splice(at, place.bytes().size(), {}, -1);
}

void Tree::erase(uint64_t rank, uint64_t rows, absl::FunctionRef<void(std::string_view)> visit) {
  for (base::LongLoop loop; rows > 0;) {
    Place place = at_rank(rank);
    const char* end = place.at_;
    int taken = 0;
    for (Row row; rows > 0 && end < place.end_; --rows, ++taken) end = load_row(end, tail_, row);
    const auto bytes = static_cast<size_t>(end - place.at_);
    visit({place.at_, bytes});
    splice(place, bytes, {}, -taken);
    loop.step(static_cast<size_t>(taken));
  }
}

// A row that fills a leaf alone is not copied to make room beside it.
bool Tree::put_beside(Place& place, std::string_view bytes) {
  Node* large = place.leaf();
  if (large->bytes < kLeafBytes / 2) return false;
  if (!needs_dividing(large->bytes + bytes.size(), 2)) return false;
  Row row;
  Row other;
  load_row(bytes.data(), tail_, row);
  load_row(large->data(), tail_, other);
  const uint64_t key = key_of(row);
  const uint64_t other_key = key_of(other);
  if (order_ == Order::kHash && key == other_key) return false;
  const bool behind = order_ == Order::kHash ? key > other_key : place.offset() != 0;

  if (place.levels_ == 1) raise_root(place);
  --place.levels_;
  make_writable(place);
  Place::Step& parent = place.way_[place.levels_ - 1];
  Child* children = parent.node->children();
  if (behind && parent.at + 1 < parent.node->count) {
    Node* next = children[parent.at + 1].node;
    if (fit_in_leaf(next->bytes + bytes.size(), next->count + 1u)) {
      children[++parent.at].least = key;
      place.way_[place.levels_++] = {next, 0};
      place.descend();
      if (order_ == Order::kHash) place.at_ = place.end_;
      splice(place, 0, bytes, 1);
      return true;
    }
  }
  Node* leaf = allocate(bytes.size(), 0);
  base::copy_long(leaf->data(), bytes);
  leaf->bytes = static_cast<uint32_t>(bytes.size());
  leaf->count = 1;
  leaf->stride = RowRun::stride_of(bytes);
  Child added{leaf, key, 1};
  if (!behind) {
    children[parent.at].node = leaf;
    added = {large, other_key, 1};
  }
  count(place, 1);
  add_child(place, place.levels_ - 1, added);
  return true;
}

Tree::Side Tree::side_of(const Place& place) {
  const auto through = [&](auto holds) {
    return std::all_of(place.way_.begin(), place.way_.begin() + place.levels_ - 1, holds);
  };
  if (place.at_end() &&
      through([](const Place::Step& step) { return step.at + 1 == step.node->count; })) {
    return Side::kLast;
  }
  if (place.offset() == 0 && through([](const Place::Step& step) { return step.at == 0; })) {
    return Side::kFirst;
  }
  return Side::kInside;
}

void Tree::splice(Place& place, size_t removed, std::string_view row, int change) {
  make_writable(place);
  const size_t level = place.levels_ - 1;
  const size_t before = place.leaf()->bytes;
  const size_t offset = place.offset();
  const size_t after = before - removed + row.size();
  const Side side = after > kLeafBytes ? side_of(place) : Side::kInside;
  if (after > before) reserve(place, level, after);
  {
    Node& leaf = *place.leaf();
    char* at = leaf.data() + offset;
    if (removed != row.size() && offset + removed < before) {
      std::memmove(at + row.size(), at + removed, before - offset - removed);
    }
    base::copy_long(at, row);
    leaf.bytes = static_cast<uint32_t>(after);
    leaf.count = static_cast<uint16_t>(leaf.count + change);
    if (!row.empty()) {
      leaf.stride = leaf.count == 1 || leaf.stride == row.size() ? RowRun::stride_of(row) : 0;
    }
  }
  count(place, change);
  if (after < before && after > 0) reserve(place, level, after);
  const Node& leaf = *place.leaf();
  if (leaf.count == 0) {
    remove_node(place, level);
  } else if (needs_dividing(leaf.bytes, leaf.count)) {
    divide(place, side);
  } else if (leaf.bytes < kLeafBytes / 4 && change <= 0) {
    join_neighbour(place, level);
  }
}

// Clones the nodes of the way that somebody else holds.
void Tree::make_writable(Place& place) {
  for (size_t level = 0; level < place.levels_; ++level) {
    Node* node = place.way_[level].node;
    if (!node->shared()) continue;
    Node* copy = allocate(node->bytes, node->level);
    memory_bytes_ -= padded_bytes(sizeof(Node) + node->capacity);
    base::copy_long(copy->data(), node->contents());
    copy->bytes = node->bytes;
    copy->count = node->count;
    copy->stride = node->stride;
    if (node->level > 0) {
      for (const Child& child : std::span(copy->children(), copy->count)) {
        child.node->references.fetch_add(1, std::memory_order_relaxed);
      }
    }
    set_node(place, level, copy);
    drop(node);
  }
}

void Tree::set_node(Place& place, size_t level, Node* node) {
  place.way_[level].node = node;
  if (level == 0) {
    root_ = node;
  } else {
    const Place::Step& parent = place.way_[level - 1];
    parent.node->children()[parent.at].node = node;
  }
}

// Makes the node large enough for so many bytes, and not much larger.
inline void Tree::reserve(Place& place, size_t level, size_t bytes) {
  const size_t capacity = place.way_[level].node->capacity;
  // A leaf is larger than usual just before it is divided, and must not stay so.
  const bool oversized = (bytes <= kLeafBytes && capacity > kLeafBytes) ||
                         (capacity > 2 * bytes &&
                          sizeof(Node) + capacity > 2 * allocation_bytes(sizeof(Node) + bytes));
  if (bytes > capacity || oversized) reallocate(place, level, bytes);
}

void Tree::reallocate(Place& place, size_t level, size_t bytes) {
  Node* node = place.way_[level].node;
  Node* other = allocate(bytes, node->level);
  other->bytes = node->bytes;
  other->count = node->count;
  other->stride = node->stride;
  base::copy_long(other->data(), node->contents().substr(0, other->capacity));
  set_node(place, level, other);
  free_node(node);
}

void Tree::find_stride(Node& leaf) const {
  if (leaf.stride == 0) leaf.stride = RowRun(leaf.data(), leaf.data() + leaf.bytes, tail_).stride();
}

void Tree::count(const Place& place, int change) {
  const auto difference = static_cast<uint64_t>(int64_t{change});
  rows_ += difference;
  for (size_t level = 0; level + 1 < place.levels_; ++level) {
    const Place::Step& step = place.way_[level];
    step.node->children()[step.at].rows += difference;
  }
}

// --- Dividing.

void Tree::divide(Place& place, Side side) {
  if (place.leaf()->count < 2) return;
  // Halves remain too large where a row is larger than a leaf, or after keep_one_leaf().
  const bool again = place.leaf()->bytes > 2 * kLeafBytes;
  place.descend();
  const uint64_t rank = again ? rank_of(place) : 0;
  const uint8_t stride = place.leaf()->stride;
  uint64_t least = 0;
  Node* upper = order_ == Order::kHash ? cut_hashed(place, least) : cut_sorted(place, side);
  if (upper == nullptr) return;
  for (Node* half : {place.leaf(), upper}) {
    half->stride = stride;
    find_stride(*half);
  }
  if (order_ != Order::kHash) {
    Row first;
    load_row(upper->data(), tail_, first);
    least = key_of(first);
  }
  if (place.levels_ == 1) raise_root(place);
  const size_t level = place.levels_ - 2;
  const uint64_t lower_rows = place.leaf()->count;
  place.way_[level].node->children()[place.way_[level].at].rows = lower_rows;
  add_child(place, level, {upper, least, upper->count});
  if (!again) return;
  for (const uint64_t begin : {rank + lower_rows, rank}) {
    Place half = at_rank(begin);
    if (!fit_in_leaf(half.leaf()->bytes, half.leaf()->count)) divide(half, Side::kInside);
  }
}

TreeNode* Tree::cut_sorted(Place& place, Side side) {
  Node* leaf = place.leaf();
  const char* const begin = leaf->data();
  const char* const end = begin + leaf->bytes;
  // A tree that grows at one end leaves behind the leaf that wastes the least.
  const auto cost_of = [&](size_t lower_bytes, size_t rows) {
    const size_t rest = leaf->bytes - lower_bytes;
    if (side == Side::kInside) return static_cast<float>(std::max(lower_bytes, rest));
    if (side == Side::kFirst) return fit_in_leaf(lower_bytes, rows) ? leaf_cost(rest) : INFINITY;
    return fit_in_leaf(rest, leaf->count - rows) ? leaf_cost(lower_bytes) : INFINITY;
  };
  uint16_t lower_rows = 0;
  const char* cut = begin;
  const char* next = begin;
  float least = INFINITY;
  Row row;
  for (uint16_t rows = 1; rows < leaf->count; ++rows) {
    next = load_row(next, tail_, row);
    const float cost = cost_of(static_cast<size_t>(next - begin), rows);
    if (cost >= least) continue;
    least = cost;
    cut = next;
    lower_rows = rows;
  }
  const auto upper_bytes = static_cast<size_t>(end - cut);
  Node* upper = allocate(upper_bytes, 0);
  base::copy_long(upper->data(), {cut, upper_bytes});
  upper->bytes = static_cast<uint32_t>(upper_bytes);
  upper->count = static_cast<uint16_t>(leaf->count - lower_rows);
  leaf->bytes -= upper->bytes;
  leaf->count = lower_rows;
  reallocate(place, place.levels_ - 1, leaf->bytes);
  return upper;
}

TreeNode* Tree::cut_hashed(Place& place, uint64_t& least) {
  const std::vector<Hashed> rows = by_hash(place);
  size_t cut = 0;  // equal hashes stay together
  for (size_t i = 1, bytes = 0; i < rows.size(); ++i) {
    bytes += rows[i - 1].bytes.size();
    if (rows[i].hash == rows[i - 1].hash) continue;
    cut = i;
    if (2 * bytes >= place.leaf()->bytes) break;
  }
  if (cut == 0) return nullptr;
  const auto fill = [this](std::span<const Hashed> some) {
    const size_t bytes =
        std::accumulate(some.begin(), some.end(), size_t{0},
                        [](size_t sum, const Hashed& each) { return sum + each.bytes.size(); });
    Node* leaf = allocate(bytes, 0);
    leaf->count = static_cast<uint16_t>(some.size());
    for (const Hashed& each : some) {
      base::copy_long(leaf->data() + leaf->bytes, each.bytes);
      leaf->bytes += static_cast<uint32_t>(each.bytes.size());
    }
    return leaf;
  };
  const std::span<const Hashed> all = rows;
  Node* old = place.leaf();
  Node* upper = fill(all.subspan(cut));
  least = rows[cut].hash;
  set_node(place, place.levels_ - 1, fill(all.first(cut)));
  free_node(old);
  return upper;
}

void Tree::add_child(Place& place, size_t level, const Child& child) {
  reserve(place, level, place.way_[level].node->bytes + sizeof(Child));
  Node* node = place.way_[level].node;
  Child* const behind = node->children() + place.way_[level].at + 1;
  std::copy_backward(behind, node->children() + node->count, node->children() + node->count + 1);
  *behind = child;
  node->bytes += sizeof(Child);
  ++node->count;
  if (node->count <= kMaxChildren) return;

  const bool last = behind + 1 == node->children() + node->count;
  const uint16_t cut = last ? node->count - 1 : node->count / 2;
  const size_t upper_bytes = (node->count - cut) * sizeof(Child);
  Node* upper = allocate(upper_bytes, node->level);
  std::copy_n(node->children() + cut, node->count - cut, upper->children());
  upper->bytes = static_cast<uint32_t>(upper_bytes);
  upper->count = static_cast<uint16_t>(node->count - cut);
  node->bytes -= upper->bytes;
  node->count = cut;
  reallocate(place, level, node->bytes);
  node = place.way_[level].node;
  if (level == 0) {
    raise_root(place);
    ++level;
  }
  const auto rows_below = [](Node* each) {
    return std::accumulate(each->children(), each->children() + each->count, uint64_t{0},
                           [](uint64_t sum, const Child& child) { return sum + child.rows; });
  };
  const Place::Step& parent = place.way_[level - 1];
  parent.node->children()[parent.at].rows = rows_below(node);
  add_child(place, level - 1, {upper, upper->children()->least, rows_below(upper)});
}

void Tree::raise_root(Place& place) {
  CHECK(place.levels_ < Place::kMaxLevels);
  Node* root = allocate(4 * sizeof(Child), static_cast<uint8_t>(root_->level + 1));
  *root->children() = {root_, 0, rows_};
  root->bytes = sizeof(Child);
  root->count = 1;
  root_ = root;
  std::copy_backward(place.way_.begin(), place.way_.begin() + place.levels_,
                     place.way_.begin() + place.levels_ + 1);
  place.way_[0] = {root, 0};
  ++place.levels_;
}

// --- Joining.

// An empty node goes, and its parent with it if that has no other child.
void Tree::remove_node(Place& place, size_t level) {
  free_node(place.way_[level].node);
  if (level == 0) {
    root_ = nullptr;
    return;
  }
  const Place::Step& parent = place.way_[level - 1];
  Child* child = parent.node->children() + parent.at;
  std::copy(child + 1, parent.node->children() + parent.node->count, child);
  parent.node->bytes -= sizeof(Child);
  if (--parent.node->count == 0) return remove_node(place, level - 1);
  if (parent.at == parent.node->count) --place.way_[level - 1].at;
  join_neighbour(place, level - 1);
}

// Takes the contents of the node next to this one in, if both fill less than one.
void Tree::join_neighbour(Place& place, size_t level) {
  if (level == 0) return lower_root();
  Place::Step& parent = place.way_[level - 1];
  Node* node = place.way_[level].node;
  const size_t most = node->level == 0 ? kLeafBytes * 3 / 4 : kMaxChildren * 3 / 4 * sizeof(Child);
  if (parent.node->count == 1) return lower_root();
  const bool right = parent.at + 1 < parent.node->count;
  Child* const children = parent.node->children();
  const uint32_t lower = right ? parent.at : parent.at - 1;
  Node* other = children[right ? parent.at + 1 : lower].node;
  if (node->bytes + other->bytes > most) return;

  reserve(place, level, node->bytes + other->bytes);
  node = place.way_[level].node;
  if (!right) std::memmove(node->data() + other->bytes, node->data(), node->bytes);
  std::memcpy(node->data() + (right ? node->bytes : 0), other->data(), other->bytes);
  const uint16_t lower_count = right ? node->count : other->count;
  node->bytes += other->bytes;
  node->count = static_cast<uint16_t>(node->count + other->count);
  if (node->stride != other->stride) node->stride = 0;
  if (node->level > 0) {
    // What meant nothing in a first child does now.
    node->children()[lower_count].least = children[lower + 1].least;
  }
  if (other->shared()) {
    if (node->level > 0) {
      for (const Child& child : std::span(other->children(), other->count)) {
        child.node->references.fetch_add(1, std::memory_order_relaxed);
      }
    }
    memory_bytes_ -= padded_bytes(sizeof(Node) + other->capacity);
    drop(other);
  } else {
    free_node(other);
  }
  children[lower] = {node, children[lower].least, children[lower].rows + children[lower + 1].rows};
  std::copy(children + lower + 2, children + parent.node->count, children + lower + 1);
  parent.node->bytes -= sizeof(Child);
  --parent.node->count;
  parent.at = lower;
  if (parent.node->count < kMaxChildren / 4) join_neighbour(place, level - 1);
}

void Tree::lower_root() {
  while (root_->level > 0 && root_->count == 1 && !root_->shared()) {
    Node* child = root_->children()->node;
    free_node(root_);
    root_ = child;
  }
}

}  // namespace kvorum::storage
