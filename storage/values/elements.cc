#include "storage/values/elements.h"

#include <algorithm>
#include <bit>

#include "base/check.h"
#include "base/prefetch.h"
#include "storage/values/digest.h"
#include "storage/values/tree_node.h"

namespace kvorum::storage {

namespace {

// Scores in the order of integers. -0 and 0 are equal.
uint64_t ordered_bits(double score) {
  const auto bits = std::bit_cast<uint64_t>(score == 0 ? 0.0 : score);
  return (bits >> 63) != 0 ? ~bits : bits | uint64_t{1} << 63;
}

// The first bytes of a name, in the order of names.
uint64_t prefix_bits(std::string_view name) {
  uint64_t bits = 0;
  if (name.size() >= sizeof(bits)) {
    std::memcpy(&bits, name.data(), sizeof(bits));
  } else if (!name.empty()) {
    std::memcpy(&bits, name.data(), name.size());
  }
  return __builtin_bswap64(bits);
}

// A node is read from front to back, or searched by halves: either way each cache line would be
// asked for only when the one before it has come. This asks for all of them at once.
void prefetch_node(const TreeNode* node) {
  constexpr size_t kLineBytes = 64;
  constexpr size_t kUsualNodeBytes = 768;
  for (size_t at = 0; at < kUsualNodeBytes; at += kLineBytes) {
    base::prefetch(reinterpret_cast<const char*>(node) + at);
  }
}

// The first row for which is_wanted(name, score) holds; `end` if there is none.
template <typename Test>
const char* find_row(const char* at, const char* end, RowTail tail, Test is_wanted) {
  if (at == end) return at;
  Row row;
  const ptrdiff_t stride = load_row(at, tail, row) - at;
  // Rows often have one shape, such as an id with a number. As long as their lengths are those of
  // the first, the processor need not wait for each length to know where the next row is.
  if (static_cast<uint8_t>(*at) < row_format::kLong && row.value.size() < 0x80) {
    const size_t size = row.name.size();
    const size_t last_length_at = tail == RowTail::kValue ? 1 + size : 0;
    const char first_length = *at;
    const char last_length = at[last_length_at];
    for (; at < end && *at == first_length && at[last_length_at] == last_length; at += stride) {
      if (tail == RowTail::kScore) std::memcpy(&row.score, at + 1 + size, sizeof(row.score));
      if (is_wanted(std::string_view(at + 1, size), row.score)) return at;
    }
  }
  while (at < end) {
    const char* next = load_row(at, tail, row);
    if (is_wanted(row.name, row.score)) break;
    at = next;
  }
  return at;
}

uint64_t count_rows(const char* begin, const char* end, RowTail tail) {
  uint64_t rows = 0;
  find_row(begin, end, tail, [&rows](std::string_view, double) {
    ++rows;
    return false;
  });
  return rows;
}

// Compares both ends first: that tells nearly all names apart, without a call.
bool same_name(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) return false;
  if (a.size() >= sizeof(uint32_t)) {
    const auto same_word = [&](size_t at) {
      return load_little_endian<uint32_t>(&a[at]) == load_little_endian<uint32_t>(&b[at]);
    };
    if (!same_word(a.size() - sizeof(uint32_t)) || !same_word(0)) return false;
  }
  return a == b;
}

// The child that has the row with this rank; the last one if there is no such row. `rank` becomes
// the rank within that child. `rows`: below the node.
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
  if (root_ != nullptr) return rows_;
  return count_rows(flat_.data(), flat_.data() + flat_.size(), tail_);
}

Elements::Place Elements::at_rank(uint64_t rank) const {
  Place place = start();
  if (root_ != nullptr) {
    uint64_t rows = rows_;
    for (TreeNode* node = root_; node->level > 0;) {
      const uint32_t at = child_at_rank(*node, rows, rank);
      rows = node->children()[at].rows;
      node = node->children()[at].node;
      prefetch_node(node);
      place.way_[place.levels_ - 1].at = at;
      place.way_[place.levels_++] = {node, 0};
    }
    place.descend();
    if (rank >= place.leaf()->count) {
      place.at_ = place.end_;
      return place;
    }
  }
  place.at_ = find_row(place.at_, place.end_, tail_,
                       [rank](std::string_view, double) mutable { return rank-- == 0; });
  return place;
}

uint64_t Elements::rank_of(const Place& place) const {
  uint64_t rank = 0;
  for (size_t level = 0; level + 1 < place.levels_; ++level) {
    const Place::Step& step = place.way_[level];
    for (uint32_t i = 0; i < step.at; ++i) rank += step.node->children()[i].rows;
  }
  return rank + count_rows(place.begin_, place.at_, tail_);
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

inline bool Elements::is_before(const Row& row, uint64_t key, std::string_view name) const {
  const uint64_t own = order_ == Order::kScore ? ordered_bits(row.score) : prefix_bits(row.name);
  return own < key || (own == key && row.name < name);
}

// The last child that begins before (key, name), or with this hash.
uint32_t Elements::child_for(TreeNode& node, uint64_t key, std::string_view name) const {
  const TreeNode::Child* children = node.children();
  uint32_t first = 0;
  for (uint32_t left = node.count; left > 1; left -= left / 2) {
    const uint32_t middle = first + left / 2;
    bool right = children[middle].least < key;
    if (children[middle].least == key) [[unlikely]] {
      right = order_ == Order::kHash;
      if (!right) {
        Place begin;
        begin.tail_ = tail_;
        begin.way_[begin.levels_++] = {children[middle].node, 0};
        begin.descend();
        right = is_before(begin.row(), key, name);
      }
    }
    first += (left / 2) & -uint32_t{right};  // no branch: half of them would be mispredicted
  }
  return first;
}

Elements::Place Elements::leaf_for(uint64_t key, std::string_view name) const {
  Place place = start();
  if (root_ == nullptr) return place;
  while (place.leaf()->level > 0) {
    Place::Step& step = place.way_[place.levels_ - 1];
    step.at = child_for(*step.node, key, name);
    place.way_[place.levels_++] = {step.node->children()[step.at].node, 0};
    prefetch_node(place.leaf());
  }
  place.descend();
  return place;
}

Elements::Place Elements::find(std::string_view name) const {
  Place place = root_ == nullptr ? start() : leaf_for(hash_key(name, seed_), name);
  place.at_ = find_row(place.at_, place.end_, tail_,
                       [name](std::string_view own, double) { return same_name(own, name); });
  return place;
}

Elements::Place Elements::sorted_place(uint64_t key, std::string_view name) const {
  Place place = leaf_for(key, name);
  place.at_ = find_row(place.at_, place.end_, tail_, [&](std::string_view own, double score) {
    return !is_before({.name = own, .score = score}, key, name);
  });
  return place;
}

Elements::Place Elements::lower_bound(double score, std::string_view name) const {
  Place place =
      sorted_place(order_ == Order::kScore ? ordered_bits(score) : prefix_bits(name), name);
  if (place.at_end()) place.next_leaf();
  return place;
}

std::vector<Elements::Hashed> Elements::by_hash(const Place& place) const {
  std::vector<Hashed> rows;
  rows.reserve(count_rows(place.begin_, place.end_, tail_));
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
