#include "storage/keyspace/tables.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/keyspace/table.h"

namespace kvorum::storage {

Tables::Tables(uint64_t hash_seed)
    : hash_seed_(hash_seed), graveyard_(std::make_shared<Graveyard>()), empty_(make_table()) {
  for (Shared& table : low_) table = make_table();
  for (Shared& table : internal_) table = make_table();
  for (int database = 0; database < kLowDatabases; ++database) databases_.push_back(database);
}

// When the last reference to a table is dropped (commit of a flush, end of a snapshot), the table
// is only put into the graveyard: freeing millions of entries at once would stall the loop.
Tables::Shared Tables::make_table() const {
  return {new Table(hash_seed_), [graveyard = graveyard_](Table* table) {
            std::unique_ptr<Table> owned(table);
            if (owned->size() > 0) graveyard->push_back(std::move(owned));
          }};
}

const Tables::Shared& Tables::other(int table) const {
  CHECK(table >= kLowDatabases && table < kEndOfTables) << "table " << table;
  if (!is_of_clients(table)) return internal_[static_cast<size_t>(table - kSystemDatabase)];
  const auto found = high_.find(table);
  return found == high_.end() ? empty_ : found->second;
}

Tables::Shared& Tables::writable_other(int table) {
  CHECK(table >= kLowDatabases && table < kEndOfTables) << "table " << table;
  if (!is_of_clients(table)) return internal_[static_cast<size_t>(table - kSystemDatabase)];
  Shared& high = high_[table];
  if (high == nullptr) {
    high = make_table();
    other_high_bytes_ += high->memory_bytes();
    databases_.insert(std::ranges::lower_bound(databases_, table), table);
  }
  if (table != last_written_) set_last_written(table);
  return high;
}

void Tables::set_last_written(int database) {
  if (last_written_ != 0) {
    Shared& last = high_.at(last_written_);
    // An emptied table keeps its partitions. Replace it, so that eviction frees that memory.
    if (last->size() == 0) last = make_table();
    other_high_bytes_ += last->memory_bytes();
  }
  if (database != 0) other_high_bytes_ -= other(database)->memory_bytes();
  last_written_ = database;
}

void Tables::swap(int one, int other) {
  Shared first = writable(one);
  Shared second = std::exchange(writable(other), std::move(first));
  writable(one) = std::move(second);
}

size_t Tables::databases_bytes() const {
  size_t bytes = other_high_bytes_;
  for (const Shared& table : low_) bytes += table->memory_bytes();
  return last_written_ == 0 ? bytes : bytes + other(last_written_)->memory_bytes();
}

void Tables::drop_empty() {
  set_last_written(0);
  std::erase_if(databases_, [this](int database) {
    if (!is_high_database(database) || other(database)->size() != 0) return false;
    other_high_bytes_ -= other(database)->memory_bytes();
    high_.erase(database);
    return true;
  });
}

}  // namespace kvorum::storage
