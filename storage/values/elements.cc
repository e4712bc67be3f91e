#include "storage/values/elements.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/prefetch.h"
#include "storage/values/digest.h"
#include "storage/values/row_run.h"
#include "storage/values/tree_node.h"

namespace kvorum::storage {

namespace {

// Scores in the order of integers. -0 and 0 are equal.
uint64_t ordered_bits(double score) {
  const auto bits = std::bit_cast<uint64_t>(score == 0 ? 0.0 : score);
  return (bits >> 63) != 0 ? ~bits : bits | uint64_t{1} << 63;
}

// The first bytes of a name, in the order of names.
inline uint64_t prefix_bits(std::string_view name) {
  if (name.size() >= sizeof(uint64_t)) {
    return std::byteswap(load_little_endian<uint64_t>(name.data()));
  }
  uint64_t bits = 0;
  for (size_t i = 0; i < name.size(); ++i) {
    bits |= uint64_t{static_cast<uint8_t>(name[i])} << (56 - 8 * i);
  }
  return bits;
}

// A node is read from front to back, or searched by halves: either way each cache line would be
// asked for only when the one before it has come. This asks for all of them at once.
template <size_t kBytes>
void prefetch_lines(const TreeNode* node) {
  constexpr size_t kLineBytes = 64;
  for (size_t at = 0; at < kBytes; at += kLineBytes) {
    base::prefetch(reinterpret_cast<const char*>(node) + at);
  }
}

// In order kHash nodes are three quarters full, and a search reads half of a leaf on average. Lines
// that are asked for in vain delay the others.
inline void prefetch_node(const TreeNode* node, Elements::Order order, bool is_leaf) {
  if (order != Elements::Order::kHash) return prefetch_lines<1024>(node);
  is_leaf ? prefetch_lines<512>(node) : prefetch_lines<768>(node);
}

// The child that has the row with this rank. `rank` becomes the rank within that child. `rows`:
// below the node.
uint32_t child_at_rank(TreeNode& node, uint64_t rows, uint64_t& rank) {
  const TreeNode::Child* children = node.children();
  uint32_t at = 0;
  if (rank < rows / 2) {
    while (rank >= children[at].rows) rank -= children[at++].rows;
    return at;
  }
  at = node.count;
  do {
    rows -= children[--at].rows;
  } while (rows > rank);
  rank -= rows;
  return at;
}

}  // namespace

inline RowRun Elements::Place::rows_before(const char* end) const {
  return {begin_, end, tail_, levels_ == 0 ? size_t{0} : leaf()->stride};
}

void Elements::Place::descend() {
  while (leaf()->level > 0) {
    CHECK(levels_ < kMaxLevels);
    const Step& step = way_[levels_ - 1];
    way_[levels_++] = {step.node->children()[step.at].node, 0};
  }
  begin_ = at_ = leaf()->data();
  end_ = begin_ + leaf()->bytes;
}

void Elements::Place::next_leaf() {
  at_ = end_;
  if (levels_ == 0) return;
  size_t level = levels_ - 1;
  while (level > 0 && way_[level - 1].at + 1 == way_[level - 1].node->count) --level;
  if (level == 0) return;
  ++way_[level - 1].at;
  levels_ = level;
  descend();
}

void Elements::Place::previous_leaf() {
  do {
    CHECK(levels_ > 1) << "no leaf before the first";
    --levels_;
  } while (way_[levels_ - 1].at == 0);
  --way_[levels_ - 1].at;
  while (leaf()->level > 0) {
    const Step& step = way_[levels_ - 1];
    TreeNode* child = step.node->children()[step.at].node;
    way_[levels_++] = {child, child->level > 0 ? child->count - 1u : 0};
  }
  descend();
}

Elements::Place Elements::start() const {
  Place place;
  place.tail_ = tail_;
  if (root_ != nullptr) {
    place.way_[place.levels_++] = {root_, 0};
  } else {
    place.begin_ = place.at_ = flat_.data();
    place.end_ = place.begin_ + flat_.size();
  }
  return place;
}

uint64_t Elements::size() const {
  if (root_ != nullptr || rows_ != 0) return rows_;
  return RowRun(flat_.data(), flat_.data() + flat_.size(), tail_).count();
}

Elements::Place Elements::begin() const {
  Place place = start();
  if (root_ != nullptr) place.descend();
  return place;
}

Elements::Place Elements::end() const {
  Place place = start();
  if (root_ != nullptr) {
    for (TreeNode* node = root_; node->level > 0;) {
      place.way_[place.levels_ - 1].at = node->count - 1u;
      node = node->children()[node->count - 1].node;
      place.way_[place.levels_++] = {node, 0};
    }
    place.descend();
  }
  place.at_ = place.end_;
  return place;
}

Elements::Place Elements::at_rank(uint64_t rank) const {
  if (rank == 0) return begin();
  if (root_ != nullptr && rank >= rows_) return end();
  return search_rank(rank);
}

Elements::Place Elements::search_rank(uint64_t rank) const {
  Place place = start();
  if (root_ != nullptr) {
    uint64_t rows = rows_;
    for (TreeNode* node = root_; node->level > 0;) {
      const uint32_t at = child_at_rank(*node, rows, rank);
      rows = node->children()[at].rows;
      const bool above_leaf = node->level == 1;
      node = node->children()[at].node;
      prefetch_node(node, order_, above_leaf);
      place.way_[place.levels_ - 1].at = at;
      place.way_[place.levels_++] = {node, 0};
    }
    place.descend();
  }
  place.at_ = place.rows_before(place.end_).at_rank(rank);
  return place;
}

uint64_t Elements::rank_of(const Place& place) const {
  uint64_t rank = 0;
  for (size_t level = 0; level + 1 < place.levels_; ++level) {
    const Place::Step& step = place.way_[level];
    for (uint32_t i = 0; i < step.at; ++i) rank += step.node->children()[i].rows;
  }
  return rank + place.rows_before(place.at_).count();
}

uint64_t Elements::key_of(const Row& row) const {
  switch (order_) {
    case Order::kHash:
      return hash_key(row.name, seed_);
    case Order::kScore:
      return ordered_bits(row.score);
    case Order::kName:
      return prefix_bits(row.name);
    case Order::kPlace:
      return 0;
  }
  return 0;
}

// The last child that begins before (key, name), or with this hash.
inline uint32_t Elements::child_for(TreeNode& node, uint64_t key, std::string_view name) const {
  const TreeNode::Child* const children = node.children();
  const TreeNode::Child* child = children;
  for (size_t left = node.count; left > 1;) {
    const size_t half = left / 2;
    left -= half;
    child += half & -size_t{child[half].least <= key};  // no branch: half would be mispredicted
  }
  const auto at = static_cast<uint32_t>(child - children);
  if (order_ == Order::kHash || at == 0 || child->least != key) return at;
  return child_by_name(node, at, name);
}

// The same where the key is that of the child `last`, and perhaps of others before it.
uint32_t Elements::child_by_name(TreeNode& node, uint32_t last, std::string_view name) const {
  const TreeNode::Child* const children = node.children();
  const uint64_t key = children[last].least;
  const auto begins_before = [&](const TreeNode::Child& child) {
    if (child.least < key) return true;
    TreeNode* leaf = child.node;
    while (leaf->level > 0) leaf = leaf->children()->node;
    Row first;
    load_row(leaf->data(), tail_, first);
    return key_of(first) == key && first.name < name;
  };
  const auto* behind = std::partition_point(children + 1, children + last + 1, begins_before);
  return static_cast<uint32_t>(behind - children - 1);
}

inline void Elements::find_way(uint64_t key, std::string_view name, Place& place) const {
  const size_t levels = root_->level + size_t{1};
  TreeNode* node = root_;
  for (size_t level = 0; level + 1 < levels; ++level) {
    const uint32_t at = child_for(*node, key, name);
    place.way_[level] = {node, at};
    node = node->children()[at].node;
    prefetch_node(node, order_, level + 2 == levels);
  }
  place.way_[levels - 1] = {node, 0};
  place.levels_ = levels;
}

Elements::Place Elements::leaf_for(uint64_t key, std::string_view name) const {
  Place place = start();
  if (root_ == nullptr) return place;
  find_way(key, name, place);
  place.descend();
  return place;
}

[[gnu::flatten]] Elements::Place Elements::find(std::string_view name) const {
  Place place = start();
  if (root_ != nullptr) {
    CHECK(order_ == Order::kHash) << "this tree is not searched by name";
    if (root_->level > 0) find_way(hash_key(name, seed_), name, place);
    place.descend();
  }
  place.at_ = place.rows_before(place.end_).find(name);
  return place;
}

void Elements::find_each(std::span<const std::string_view> names,
                         absl::FunctionRef<bool(const Place&)> visit) const {
  base::LongLoop loop;
  if (root_ == nullptr || root_->level < 2) {
    for (const std::string_view name : names) {
      if (!visit(find(name))) return;
      loop.step_over(name.size());
    }
    return;
  }
  // Several names go down together, a level at a time.
  constexpr size_t kTogether = 8;
  const size_t levels = root_->level + size_t{1};
  std::array<Place, kTogether> places;
  std::array<uint64_t, kTogether> hashes;
  while (!names.empty()) {
    const size_t count = std::min(names.size(), kTogether);
    for (size_t i = 0; i < count; ++i) {
      hashes[i] = hash_key(names[i], seed_);
      places[i] = start();
      loop.step_over(names[i].size());
    }
    for (size_t level = 1; level < levels; ++level) {
      for (size_t i = 0; i < count; ++i) {
        Place::Step& step = places[i].way_[level - 1];
        step.at = child_for(*step.node, hashes[i], names[i]);
        places[i].way_[places[i].levels_++] = {step.node->children()[step.at].node, 0};
        prefetch_node(places[i].leaf(), order_, level + 1 == levels);
      }
    }
    for (size_t i = 0; i < count; ++i) {
      Place& place = places[i];
      place.descend();
      place.at_ = place.rows_before(place.end_).find(names[i]);
      if (!visit(place)) return;
    }
    names = names.subspan(count);
  }
}

void Elements::visit_leaves_between(uint64_t lowest, uint64_t highest,
                                    absl::FunctionRef<void(std::string_view)> visit) const {
  const char* const last = leaf_for(highest, {}).begin_;
  for (Place leaf = leaf_for(lowest, {}); !leaf.at_end(); leaf.next_leaf()) {
    visit({leaf.begin_, leaf.end_});
    if (leaf.begin_ == last) return;
  }
}

Elements::Place Elements::sorted_place(double score, std::string_view name) const {
  const uint64_t key = order_ == Order::kScore ? ordered_bits(score) : prefix_bits(name);
  Place place = leaf_for(key, name);
  const RowRun rows = place.rows_before(place.end_);
  if (order_ == Order::kScore) {
    place.at_ = rows.partition_point([&](std::string_view own_name, double own) {
      return own != score ? own < score : own_name < name;
    });
  } else {
    place.at_ = rows.partition_point([&](std::string_view own_name, double) {
      const uint64_t own = prefix_bits(own_name);
      return own != key ? own < key : own_name < name;
    });
  }
  return place;
}

Elements::Place Elements::lower_bound(double score, std::string_view name) const {
  Place place = sorted_place(score, name);
  if (place.at_end()) place.next_leaf();
  return place;
}

std::vector<Elements::Hashed> Elements::by_hash(const Place& place) const {
  std::vector<Hashed> rows;
  rows.reserve(place.rows_before(place.end_).count());
  for (const char* at = place.begin_; at < place.end_;) {
    Hashed& each = rows.emplace_back();
    const char* next = load_row(at, tail_, each.row);
    each.bytes = {at, static_cast<size_t>(next - at)};
    each.hash = hash_key(each.row.name, seed_);
    at = next;
  }
  std::sort(rows.begin(), rows.end(), [](const Hashed& a, const Hashed& b) {
    return a.hash != b.hash ? a.hash < b.hash : a.row.name < b.row.name;
  });
  return rows;
}

}  // namespace kvorum::storage
