#include "storage/values/tree_builder.h"

#include <bit>
#include <numeric>
#include <string>
#include <tuple>
#include <vector>

#include "base/long_work.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

namespace {

// Sorting takes up to 40 bytes for each row, and this bounds that memory.
constexpr size_t kMostRowsToSort = size_t{1} << 20;
// A leaf of 1 KiB is filled only to 768 bytes, a size class of the allocator. A fuller leaf takes
// longer to search, and is divided sooner.
constexpr size_t kFreeHashLeafBytes = 256;

struct HashedRow {
  uint64_t hash;
  uint32_t offset;
  uint32_t size;
};

// Returns nothing if the rows exceed kMostRowsToSort or 4 GiB.
[[gnu::flatten]] std::vector<HashedRow> hash_names(std::string_view rows, const Tree& tree) {
  if (rows.size() > UINT32_MAX) return {};
  std::vector<HashedRow> hashed;
  base::LongLoop loop;
  Row row;
  for (uint32_t offset = 0; offset < rows.size(); offset += hashed.back().size) {
    if (hashed.size() == kMostRowsToSort) return {};
    const char* const at = rows.data() + offset;
    const auto size = static_cast<uint32_t>(load_row(at, tree.tail(), row) - at);
    hashed.push_back({hash_key(row.name, tree.seed()), offset, size});
    loop.step_over(row.name.size());
  }
  return hashed;
}

// A bucket sort by the top bits, which is quick because hashes are spread evenly. Returns nothing
// if two hashes are equal, or too many share a bucket.
std::vector<HashedRow> sorted_by_hash(const std::vector<HashedRow>& rows) {
  constexpr size_t kFarthestMove = 64;
  const auto bits = std::bit_width(rows.size());
  const auto bucket = [bits](const HashedRow& row) { return row.hash >> (64 - bits); };
  std::vector<uint32_t> begins((size_t{1} << bits) + 1);
  for (const HashedRow& row : rows) ++begins[bucket(row) + 1];
  std::partial_sum(begins.begin(), begins.end(), begins.begin());
  std::vector<HashedRow> sorted(rows.size());
  base::LongLoop loop;
  for (const HashedRow& row : rows) {
    sorted[begins[bucket(row)]++] = row;
    loop.step();
  }
  for (size_t i = 1; i < sorted.size(); ++i, loop.step()) {
    for (size_t at = i; at > 0 && sorted[at - 1].hash >= sorted[at].hash; --at) {
      if (sorted[at - 1].hash == sorted[at].hash || i - at > kFarthestMove) return {};
      std::swap(sorted[at - 1], sorted[at]);
    }
  }
  return sorted;
}

bool build_by_hash(std::string_view rows, Tree& tree) {
  const std::vector<HashedRow> sorted = sorted_by_hash(hash_names(rows, tree));
  std::string leaf;
  base::LongLoop loop;
  for (auto row = sorted.begin(); row != sorted.end();) {
    const auto first = row++;
    size_t size = first->size;
    while (row != sorted.end() &&
           tree.fit_in_leaf(size + row->size + kFreeHashLeafBytes, row - first + 1)) {
      size += row++->size;
    }
    if (row == first + 1) {
      tree.append_leaf(rows.substr(first->offset, size), 1);
    } else {
      leaf.resize(size);
      char* to = leaf.data();
      for (auto each = first; each != row; ++each) to += rows.copy(to, each->size, each->offset);
      tree.append_leaf(leaf, row - first);
    }
    loop.step(row - first + first->size / 1024);
  }
  return !sorted.empty();
}

bool ascend_by_score(std::string_view rows) {
  base::LongLoop loop;
  Row before, row;
  for (const char* at = rows.begin(); at < rows.end(); before = row) {
    const bool is_first = at == rows.begin();
    at = load_row(at, RowTail::kScore, row);
    if (!is_first && std::tie(row.score, row.name) <= std::tie(before.score, before.name))
      return false;
    loop.step_over(row.name.size());
  }
  return true;
}

void build_in_order(std::string_view rows, Tree& tree) {
  base::LongLoop loop;
  for (Row row; !rows.empty();) {
    size_t size = 0, count = 0;
    for (size_t end = 0, seen = 1; end < rows.size(); ++seen) {
      end = load_row(rows.data() + end, tree.tail(), row) - rows.data();
      if (!tree.fit_in_leaf(end, seen)) break;
      if (size > Tree::kLeafBytes / 2 && leaf_cost(end) > leaf_cost(size)) continue;
      size = end;
      count = seen;
    }
    tree.append_leaf(rows.substr(0, size), count);
    rows.remove_prefix(size);
    loop.step(count + size / 1024);
  }
}

}  // namespace

bool build_tree(std::string_view rows, Tree& tree) {
  if (tree.order() == Tree::Order::kHash) return build_by_hash(rows, tree);
  if (tree.order() == Tree::Order::kScore && !ascend_by_score(rows)) return false;
  build_in_order(rows, tree);
  return true;
}

}  // namespace kvorum::storage
