// The keys of one database: 4096 partitions chosen by the first bits of a key's hash, the expiry
// indexes, and sums that are kept exactly through every change. Whole tables change places when
// databases are swapped or flushed, so a table does not know its database's number.
// Belongs to the node's loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "storage/keyspace/entry.h"
#include "storage/keyspace/expiry_index.h"
#include "storage/keyspace/hash_slot.h"
#include "storage/keyspace/partition.h"
#include "storage/keyspace/size_histogram.h"
#include "storage/values/placement.h"

namespace kvorum::storage {

class KeysToIndex;

class Table {
 public:
  explicit Table(uint64_t hash_seed) : hash_seed_(hash_seed) {}
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  [[nodiscard]] Entry* find(HashPrefix prefix, std::string_view key) const {
    return partitions_ == nullptr ? nullptr : partition(prefix).find(tag_of(prefix), key);
  }
  // The three steps of a lookup, in their order: each needs what the one before has loaded.
  void prefetch_partition(HashPrefix prefix) const {
    if (partitions_ != nullptr) base::prefetch(&partition(prefix));
  }
  void prefetch_slot(HashPrefix prefix) const {
    if (partitions_ != nullptr) partition(prefix).prefetch_slot(tag_of(prefix));
  }
  void prefetch_entry(HashPrefix prefix) const {
    if (partitions_ != nullptr) partition(prefix).prefetch_entry(tag_of(prefix));
  }
  // Puts `entry` in the place of the one with the same key, which is returned, or null if it is
  // new.
  EntryPtr exchange(HashPrefix prefix, EntryPtr entry);
  // False, and nothing changed, if the key is present.
  [[nodiscard]] bool insert(HashPrefix prefix, EntryPtr entry);
  // Takes the entry out, or returns null.
  EntryPtr remove(HashPrefix prefix, std::string_view key);
  // Call them before and after changing a present entry in place; its key and expiry stay.
  void begin_change(HashPrefix prefix, const Entry& entry);
  void end_change(HashPrefix prefix, const Entry& entry);
  // Like exchange(), for an exact copy of a present entry: nothing has to be counted again.
  EntryPtr exchange_for_copy(HashPrefix prefix, EntryPtr copy);
  // Makes room for about `size` entries in all.
  void reserve(size_t size);
  // Changed entries are noted there from now on.
  void set_backlog(std::shared_ptr<KeysToIndex> backlog) { backlog_ = std::move(backlog); }
  [[nodiscard]] const KeysToIndex* backlog() const { return backlog_.get(); }

  [[nodiscard]] size_t size() const { return size_; }
  [[nodiscard]] size_t memory_bytes() const {
    if (partitions_ == nullptr) return sizeof(Table);
    return sizeof(Table) + sizeof(Partitions) + slot_memory_bytes_ + entry_memory_bytes_ +
           expiries_.memory_bytes() + field_expiries_.memory_bytes();
  }
  // By how much streams are longer in a snapshot than in memory, which has their field names once.
  [[nodiscard]] size_t unpacked_bytes() const { return unpacked_bytes_; }
  // Sum of the hashes of all entries, or of one partition's.
  [[nodiscard]] uint64_t digest() const { return digest_; }
  [[nodiscard]] uint64_t partition_digest(size_t partition) const;
  [[nodiscard]] const ExpiryIndex& expiries() const { return expiries_; }
  // The hashes with fields that expire, by the first of them.
  [[nodiscard]] const ExpiryIndex& field_expiries() const { return field_expiries_; }
  // REQUIRES: size() > 0.
  [[nodiscard]] const SizeHistogram& value_sizes() const { return partitions_->value_sizes; }

  // --- Keys by hash slot. Counting begins with the first call of either, so a table that nobody
  // asks pays nothing. The counts are a cache of this node, and not a part of memory_bytes().
  using KeysBySlot = std::array<uint32_t, kHashSlots>;
  // Counts about so many of the entries that were there before.
  void count_by_slot(size_t entries) const;
  // Finishes the counting first.
  [[nodiscard]] const KeysBySlot& keys_by_slot() const;

  // Calls visit(prefix, const Entry&) in hash order from the first entry whose prefix is at least
  // `prefix`, until it returns false.
  template <typename Visit>
  void visit_from(HashPrefix prefix, Visit visit) const;
  // Calls visit(const Entry&) for the entries with just this prefix: rarely more than one.
  template <typename Visit>
  void visit_at(HashPrefix prefix, Visit visit) const {
    if (size_ == 0) return;
    partition(prefix).visit_from(tag_of(prefix), [&](uint32_t tag, const Entry& entry) {
      if (tag == tag_of(prefix)) visit(entry);
      return tag == tag_of(prefix);
    });
  }

  // The entry with `rank` smaller ones before it in hash order. REQUIRES: rank < size().
  [[nodiscard]] const Entry& at_rank(size_t rank) const;

  // Frees up to `max` entries; returns how many. The table is good for nothing else afterwards.
  size_t release(size_t max);

 private:
  friend class RelocationPass;

  static constexpr size_t kGroupCount = 64;  // groups of partitions, to find an entry by rank
  static constexpr size_t kPartitionsPerGroup = kPartitionCount / kGroupCount;
  // What count_in() found for a collection or a stream. One that changes often is counted out soon
  // afterwards, and its rows need not be hashed again for that.
  struct Counted {
    const Entry* entry = nullptr;
    uint64_t hash = 0;
    uint64_t size = 0;
  };
  struct Partitions {
    std::array<Partition, kPartitionCount> at;
    std::array<size_t, kGroupCount> group_sizes{};
    SizeHistogram value_sizes;
    std::array<Counted, 256> counted;  // by the entry's address; the last one wins
  };

  struct SlotCounts {
    size_t partitions = 0;  // `keys` is exact for the partitions below this
    KeysBySlot keys{};
  };

  static size_t partition_of(HashPrefix prefix) { return prefix >> Partition::kTagBits; }
  static uint32_t tag_of(HashPrefix prefix) { return prefix & (Partition::kTags - 1); }
  Partition& partition(HashPrefix prefix) const { return partitions_->at[partition_of(prefix)]; }
  bool counts_slots_at(HashPrefix prefix) const {
    return slot_counts_ != nullptr && partition_of(prefix) < slot_counts_->partitions;
  }
  void add_expiries(const Entry& entry);
  void remove_expiries(const Entry& entry);
  // Count the entry in the histogram, or no longer. They return its hash.
  uint64_t count_in(const Entry& entry);
  uint64_t count_out(const Entry& entry);
  Counted& counted(const Entry& entry);
  // Sums wrap around: taking out is adding the negative.
  void add_to_digest(Partition& partition, uint64_t hash) {
    partition.digest += hash;
    digest_ += hash;
  }

  const uint64_t hash_seed_;
  std::unique_ptr<Partitions> partitions_;  // made with the first entry
  mutable std::unique_ptr<SlotCounts> slot_counts_;
  std::shared_ptr<KeysToIndex> backlog_;
  ExpiryIndex expiries_;
  ExpiryIndex field_expiries_;
  size_t size_ = 0;
  size_t entry_memory_bytes_ = 0;
  size_t slot_memory_bytes_ = 0;
  size_t unpacked_bytes_ = 0;
  uint64_t digest_ = 0;
  size_t release_partition_ = 0;  // the first that may hold entries, once releasing
};

template <typename Visit>
void Table::visit_from(HashPrefix prefix, Visit visit) const {
  if (size_ == 0) return;
  uint32_t tag = tag_of(prefix);
  bool more = true;
  for (size_t i = partition_of(prefix); i < kPartitionCount && more; ++i, tag = 0) {
    const auto first = static_cast<HashPrefix>(i << Partition::kTagBits);
    partitions_->at[i].visit_from(tag, [&](uint32_t found, const Entry& entry) {
      return more = visit(first | found, entry);
    });
  }
}

}  // namespace kvorum::storage
