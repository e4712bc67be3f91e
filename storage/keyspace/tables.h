// The tables of a keyspace, by their numbers. A high database has a table only while it is in use,
// so it costs nothing until then. Belongs to the node's loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/keyspace/databases.h"

namespace kvorum::storage {

class Table;

class Tables {
 public:
  using Shared = std::shared_ptr<Table>;
  // Tables that nobody holds any more, waiting to be freed in slices.
  using Graveyard = std::vector<std::unique_ptr<Table>>;

  explicit Tables(uint64_t hash_seed);

  // A high database that is not in use has an empty table.
  [[gnu::always_inline]] const Shared& at(int table) const {
    return static_cast<unsigned>(table) < kLowDatabases ? low_[static_cast<unsigned>(table)]
                                                        : other(table);
  }
  // The result is valid until the next call for another high database, or drop_empty(). Both free
  // its table if that is empty.
  [[gnu::always_inline]] Shared& writable(int table) {
    return static_cast<unsigned>(table) < kLowDatabases ? low_[static_cast<unsigned>(table)]
                                                        : writable_other(table);
  }
  Shared make_table() const;
  void swap(int one, int other);

  // The low databases, and the high ones in use; ascending.
  const std::vector<int>& databases() const { return databases_; }
  // The memory of their tables, in constant time.
  size_t databases_bytes() const;
  // Frees the tables of high databases without keys.
  void drop_empty();

  Graveyard& graveyard() const { return *graveyard_; }

 private:
  const Shared& other(int table) const;
  Shared& writable_other(int table);
  void set_last_written(int database);

  const uint64_t hash_seed_;
  const std::shared_ptr<Graveyard> graveyard_;
  std::array<Shared, kLowDatabases> low_;
  std::array<Shared, kInternalTables> internal_;
  absl::flat_hash_map<int, Shared> high_;
  const Shared empty_;
  std::vector<int> databases_;
  int last_written_ = 0;         // of high_; 0: none
  size_t other_high_bytes_ = 0;  // of the rest of high_
};

}  // namespace kvorum::storage
