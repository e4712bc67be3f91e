#include "storage/keyspace/expiry_index.h"

#include <vector>

#include "storage/values/relocation.h"

namespace kvorum::storage {

// absl::btree_set cannot move a node. So a range is erased and inserted again, which frees its
// nodes and allocates new ones.
std::optional<ExpiryPlace> ExpiryIndex::relocate(ExpiryPlace first, Relocation& relocation) {
  constexpr size_t kItems = 512, kItemsPerNode = 12;
  std::vector<Item> items;
  size_t misplaced_nodes = 0;
  const auto begin = entries_.lower_bound(first);
  auto end = begin;
  for (; end != entries_.end() && (items.size() < kItems || end->place() == first); ++end) {
    if (items.size() % kItemsPerNode == 0 && relocation.worth_moving(&*end)) ++misplaced_nodes;
    items.push_back(*end);
  }
  relocation.seen_bytes += bytes_of(items.size());
  const auto next = end == entries_.end() ? std::nullopt : std::optional(end->place());
  if (4 * misplaced_nodes * kItemsPerNode > items.size()) {
    auto at = entries_.erase(begin, end);
    for (const Item& item : items) at = std::next(entries_.insert(at, item));
  }
  return next;
}

}  // namespace kvorum::storage
