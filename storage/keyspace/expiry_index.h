// Entries of one database by an expiry, soonest first. The order of equal times depends only
// on the keys, so it is the same on every node. Entries are not owned. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/container/btree_set.h"
#include "absl/numeric/int128.h"
#include "base/check.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/expiry_place.h"
#include "storage/keyspace/partition.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

class ExpiryIndex {
 public:
  // REQUIRES: no other entry of the same key and expiry is present.
  void add(const Entry& entry, ExpiryMs expiry_ms) {
    const bool added = entries_.insert(item_of(entry, expiry_ms)).second;
    CHECK(added);
    sum_ms_ += expiry_ms;
  }
  // REQUIRES: present with this expiry.
  void remove(const Entry& entry, ExpiryMs expiry_ms) {
    const size_t removed = entries_.erase(item_of(entry, expiry_ms));
    CHECK_EQ(removed, 1u);
    sum_ms_ -= expiry_ms;
  }
  // Removes any one entry without reading it: it may be freed already. REQUIRES: not empty.
  void drop_one() { entries_.erase(entries_.begin()); }

  [[nodiscard]] const Entry* first() const {
    return entries_.empty() ? nullptr : entries_.begin()->entry();
  }
  [[nodiscard]] const Entry* last() const {
    return entries_.empty() ? nullptr : entries_.rbegin()->entry();
  }
  [[nodiscard]] size_t size() const { return entries_.size(); }
  template <typename Visit>
  void for_each(Visit visit) const {
    for (const Item& item : entries_) visit(*item.entry());
  }
  // Calls visit(ExpiryPlace, const Entry&) in order, from `first` on, until it returns false.
  template <typename Visit>
  void visit_from(ExpiryPlace first, Visit visit) const {
    auto item = entries_.lower_bound(first);
    while (item != entries_.end() && visit(item->place(), *item->entry())) ++item;
  }

  // Looks at a few nodes of the index, from `first` on. Returns where to go on; nullopt at the end.
  std::optional<ExpiryPlace> relocate(ExpiryPlace first, Relocation& relocation);

  // Mean time left at `now_ms`, not below 0; 0 if nothing expires.
  [[nodiscard]] int64_t average_ttl_ms(int64_t now_ms) const {
    if (entries_.empty()) return 0;
    const auto mean_ms = static_cast<int64_t>(sum_ms_ / static_cast<int64_t>(entries_.size()));
    return std::max<int64_t>(0, mean_ms - now_ms);
  }

  [[nodiscard]] size_t memory_bytes() const { return bytes_of(entries_.size()); }

 private:
  // A busy node gives hundreds of keys the same millisecond. Each comparison of two of them would
  // wait for memory, so some bits of the key's hash are compared first.
  struct Item {
    ExpiryMs expiry_ms;
    Partition::Slot slot;

    const Entry* entry() const { return Partition::entry_of(slot); }
    uint32_t tag() const { return Partition::tag_of(slot); }
    ExpiryPlace place() const { return {expiry_ms, tag()}; }
  };
  // Nodes are about three quarters full.
  static size_t bytes_of(size_t items) { return items * sizeof(Item) * 4 / 3; }
  static Item item_of(const Entry& entry, ExpiryMs expiry_ms) {
    return {expiry_ms, Partition::make_slot(hash_key(entry.key(), 0) % Partition::kTags, &entry)};
  }
  struct Sooner {
    using is_transparent = void;
    bool operator()(const Item& a, ExpiryPlace b) const { return a.place() < b; }
    bool operator()(ExpiryPlace a, const Item& b) const { return a < b.place(); }
    bool operator()(const Item& a, const Item& b) const {
      if (a.expiry_ms != b.expiry_ms) return a.expiry_ms < b.expiry_ms;
      if (a.tag() != b.tag()) return a.tag() < b.tag();
      return a.slot != b.slot && a.entry()->key() < b.entry()->key();
    }
  };

  absl::btree_set<Item, Sooner> entries_;
  absl::int128 sum_ms_ = 0;
};

}  // namespace kvorum::storage
