#include "storage/keyspace/table.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/keys_to_index.h"

namespace kvorum::storage {

namespace {

[[gnu::noinline]] size_t unpacked_bytes_of(const Entry& entry) {
  const size_t bytes = entry.value_bytes();
  return bytes - std::min(bytes, entry.memory_bytes());
}

}  // namespace

void Table::add_expiries(const Entry& entry) {
  if (entry.expiry_ms() != 0) expiries_.add(entry, entry.expiry_ms());
  if (entry.fields_expire()) field_expiries_.add(entry, entry.first_field_expiry_ms());
}

void Table::remove_expiries(const Entry& entry) {
  if (entry.expiry_ms() != 0) expiries_.remove(entry, entry.expiry_ms());
  if (entry.fields_expire()) field_expiries_.remove(entry, entry.first_field_expiry_ms());
}

inline Table::Counted& Table::counted(const Entry& entry) {
  const uint64_t mixed = mix_hashes(reinterpret_cast<uintptr_t>(&entry), 0);
  return partitions_->counted[mixed % partitions_->counted.size()];
}

// Flattened, as every SET passes through both: the calls cost as much as hashing a short value.
[[gnu::flatten]] uint64_t Table::count_in(const Entry& entry) {
  const auto [hash, size] = EntryAccess::measure(entry, hash_seed_);
  partitions_->value_sizes.add(entry.type(), size);
  if (!is_built_in(entry.type())) unpacked_bytes_ += unpacked_bytes_of(entry);
  if (entry.type() != ValueType::kString) counted(entry) = {&entry, hash, size};
  return hash;
}

[[gnu::flatten]] uint64_t Table::count_out(const Entry& entry) {
  // A freed entry's address may be reused, but count_in() has then overwritten its note.
  const Counted* known = entry.type() == ValueType::kString ? nullptr : &counted(entry);
  const auto [hash, size] = known != nullptr && known->entry == &entry
                                ? EntryAccess::Measures{known->hash, known->size}
                                : EntryAccess::measure(entry, hash_seed_);
  partitions_->value_sizes.remove(entry.type(), size);
  if (!is_built_in(entry.type())) unpacked_bytes_ -= unpacked_bytes_of(entry);
  return hash;
}

void Table::begin_change(HashPrefix prefix, const Entry& entry) {
  if (backlog_ != nullptr) backlog_->note_end_of(entry);
  add_to_digest(partition(prefix), -count_out(entry));
  entry_memory_bytes_ -= entry.memory_bytes();
  if (entry.fields_expire()) field_expiries_.remove(entry, entry.first_field_expiry_ms());
}

void Table::end_change(HashPrefix prefix, const Entry& entry) {
  add_to_digest(partition(prefix), count_in(entry));
  entry_memory_bytes_ += entry.memory_bytes();
  if (entry.fields_expire()) field_expiries_.add(entry, entry.first_field_expiry_ms());
}

EntryPtr Table::exchange(HashPrefix prefix, EntryPtr entry) {
  if (partitions_ == nullptr) partitions_ = std::make_unique<Partitions>();
  const Entry& added = *entry;
  Partition& home = partition(prefix);
  const size_t slot_memory_before = home.memory_bytes();
  EntryPtr old(home.exchange(tag_of(prefix), entry.release()));
  uint64_t digest_change = count_in(added);
  if (old == nullptr) {
    entry_memory_bytes_ += added.memory_bytes();
    slot_memory_bytes_ += home.memory_bytes() - slot_memory_before;
    ++size_;
    if (counts_slots_at(prefix)) ++slot_counts_->keys[hash_slot(added.key())];
    ++partitions_->group_sizes[partition_of(prefix) / kPartitionsPerGroup];
  } else {
    digest_change -= count_out(*old);
    if (!EntryAccess::same_memory(*old, added)) {
      entry_memory_bytes_ += added.memory_bytes() - old->memory_bytes();
    }
    if (old->anything_expires()) remove_expiries(*old);
  }
  add_to_digest(home, digest_change);
  if (added.anything_expires()) add_expiries(added);
  if (backlog_ != nullptr) [[unlikely]] {
    backlog_->note(added);
    if (old != nullptr) backlog_->note_end_of(*old);
  }
  return old;
}

EntryPtr Table::exchange_for_copy(HashPrefix prefix, EntryPtr copy) {
  const Entry& added = *copy;
  EntryPtr old(partition(prefix).exchange(tag_of(prefix), copy.release()));
  CHECK(old != nullptr);
  // Forget the cached hash and size of a freed entry that had the copy's address.
  if (counted(added).entry == &added) counted(added) = {};
  remove_expiries(*old);
  add_expiries(added);
  return old;
}

bool Table::insert(HashPrefix prefix, EntryPtr entry) {
  if (find(prefix, entry->key()) != nullptr) return false;
  exchange(prefix, std::move(entry));
  return true;
}

EntryPtr Table::remove(HashPrefix prefix, std::string_view key) {
  if (partitions_ == nullptr) return nullptr;
  Partition& home = partition(prefix);
  const size_t slot_memory_before = home.memory_bytes();
  EntryPtr old(home.remove(tag_of(prefix), key));
  if (old == nullptr) return nullptr;
  if (backlog_ != nullptr) backlog_->note_end_of(*old);
  add_to_digest(home, -count_out(*old));
  entry_memory_bytes_ -= old->memory_bytes();
  if (old->anything_expires()) remove_expiries(*old);
  slot_memory_bytes_ -= slot_memory_before - home.memory_bytes();
  --size_;
  if (counts_slots_at(prefix)) --slot_counts_->keys[hash_slot(old->key())];
  --partitions_->group_sizes[partition_of(prefix) / kPartitionsPerGroup];
  return old;
}

void Table::reserve(size_t size) {
  const size_t partition_size = size / kPartitionCount;
  if (partition_size == 0) return;
  if (partitions_ == nullptr) partitions_ = std::make_unique<Partitions>();
  for (Partition& partition : partitions_->at) {
    const size_t slot_memory_before = partition.memory_bytes();
    partition.reserve(partition_size);
    slot_memory_bytes_ += partition.memory_bytes() - slot_memory_before;
  }
}

void Table::count_by_slot(size_t entries) const {
  if (slot_counts_ == nullptr) slot_counts_ = std::make_unique<SlotCounts>();
  size_t& next = slot_counts_->partitions;
  if (size_ == 0) next = kPartitionCount;
  base::LongLoop loop;
  for (size_t done = 0; done < entries && next < kPartitionCount; ++next) {
    partitions_->at[next].visit_from(0, [&](uint32_t, const Entry& entry) {
      ++slot_counts_->keys[hash_slot(entry.key())];
      loop.step_over(entry.key().size());
      return true;
    });
    done += partitions_->at[next].size();
  }
}

const Table::KeysBySlot& Table::keys_by_slot() const {
  count_by_slot(SIZE_MAX);
  return slot_counts_->keys;
}

uint64_t Table::partition_digest(size_t partition) const {
  CHECK(partition < kPartitionCount);
  return partitions_ == nullptr ? 0 : partitions_->at[partition].digest;
}

const Entry& Table::at_rank(size_t rank) const {
  CHECK(rank < size_);
  size_t group = 0;
  while (rank >= partitions_->group_sizes[group]) rank -= partitions_->group_sizes[group++];
  size_t i = group * kPartitionsPerGroup;
  while (rank >= partitions_->at[i].size()) rank -= partitions_->at[i++].size();
  return partitions_->at[i].at_rank(rank);
}

size_t Table::release(size_t max) {
  size_t released = 0;
  while (size_ > 0 && released < max) {
    Partition& partition = partitions_->at[release_partition_];
    const size_t slot_memory_before = partition.memory_bytes();
    const size_t taken = partition.take_last(max - released, [&](EntryPtr entry) {
      entry_memory_bytes_ -= entry->memory_bytes();
      if (expiries_.size() > 0) expiries_.drop_one();
      if (field_expiries_.size() > 0) field_expiries_.drop_one();
    });
    slot_memory_bytes_ -= slot_memory_before - partition.memory_bytes();
    size_ -= taken;
    released += taken;
    if (partition.size() == 0) ++release_partition_;
  }
  return released;
}

}  // namespace kvorum::storage
