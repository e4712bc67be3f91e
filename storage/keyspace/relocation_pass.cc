#include "storage/keyspace/relocation_pass.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/keyspace/entry_access.h"
#include "storage/keyspace/table.h"

namespace kvorum::storage {
namespace {

int next_table(const Keyspace& keyspace, int table) {
  const auto next = std::ranges::upper_bound(keyspace.databases(), table);
  return next != keyspace.databases().end() ? *next : std::max(table + 1, kSystemDatabase);
}

}  // namespace

bool RelocationPass::step(Keyspace& keyspace, Hlc committed, Relocation& relocation) {
  for (; table_ < kEndOfTables; table_ = next_table(keyspace, table_), stage_ = Stage::kEntries) {
    Table& table = keyspace.writable_table(table_);
    if (stage_ == Stage::kEntries) {
      if (step_entries(keyspace, committed, relocation)) return true;
      stage_ = Stage::kExpiries;
    }
    if (stage_ == Stage::kExpiries) {
      if (step_index(table.expiries_, relocation)) return true;
      stage_ = Stage::kFieldExpiries;
    }
    if (step_index(table.field_expiries_, relocation)) return true;
  }
  return false;
}

bool RelocationPass::step_entries(Keyspace& keyspace, Hlc committed, Relocation& relocation) {
  constexpr uint64_t kKeysPerStep = 32, kBytesPerStep = 32 << 10;
  Table& table = keyspace.writable_table(table_);
  const uint64_t enough_bytes = relocation.seen_bytes + kBytesPerStep;
  const size_t first_partition = Table::partition_of(cursor_.prefix);
  size_t keys = 0, skipped = cursor_.finished;
  bool stopped = false;
  table.visit_from(cursor_.prefix, [&](HashPrefix prefix, const Entry& entry) {
    if (prefix != cursor_.prefix) {
      cursor_ = {prefix};
      skipped = 0;
    } else if (skipped > 0) {
      --skipped;
      return true;
    }
    const uint64_t moved_before = relocation.moved_blocks;
    cursor_.part = EntryAccess::relocate_value(const_cast<Entry&>(entry), cursor_.part, relocation);
    const bool may_move = cursor_.part == 0 && entry.stamp().hlc <= committed;
    if (EntryPtr copy = may_move ? EntryAccess::copy_to_relocate(entry, relocation) : nullptr) {
      if (keyspace.observer_ != nullptr) keyspace.observer_->entry_moves(entry, *copy);
      table.exchange_for_copy(prefix, std::move(copy));
    }
    cursor_.moved |= relocation.moved_blocks != moved_before;
    if (cursor_.part == 0) {
      ++cursor_.finished;
      ++(std::exchange(cursor_.moved, false) ? relocation.moved_keys : relocation.kept_keys);
    }
    stopped = cursor_.part != 0 || ++keys == kKeysPerStep || relocation.seen_bytes >= enough_bytes;
    return !stopped;
  });
  // Not during the visit, which walks these slots.
  const size_t end = stopped ? Table::partition_of(cursor_.prefix) : kPartitionCount;
  for (size_t i = first_partition; table.size() != 0 && i < end; ++i) {
    table.partitions_->at[i].relocate_slots(relocation);
  }
  if (!stopped) cursor_ = {};
  return stopped;
}

bool RelocationPass::step_index(ExpiryIndex& index, Relocation& relocation) {
  const std::optional<ExpiryPlace> next = index.relocate(place_, relocation);
  place_ = next.value_or(ExpiryPlace());
  return next.has_value();
}

}  // namespace kvorum::storage
