// Which of the leader's uncommitted records have removed which keys. A reply that tells of a key's
// absence waits for these only. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/ring.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class RecentRemovals {
 public:
  // Forgets all before, and lets every key depend on this record: a flush, for example.
  void add_all_keys(storage::Lsn record);
  void add(int database, std::string_view key, storage::Lsn record);
  void forget_until(storage::Lsn committed);

  // Not before the newest uncommitted record that has removed the key. That may be the open
  // record.
  [[nodiscard]] storage::Lsn newest_of(int database, std::string_view key) {
    return removals_.empty() ? of_all_keys_ : search(database, key);
  }

 private:
  struct Removal {
    uint64_t hash = 0;
    storage::Lsn record{0};
  };

  storage::Lsn search(int database, std::string_view key);

  storage::Lsn of_all_keys_{0};
  base::Ring<Removal> removals_;  // oldest first
  // Has the first `indexed_` removals. It is filled by searches, so a load without misses does not
  // pay for it.
  absl::flat_hash_map<uint64_t, storage::Lsn> index_;
  size_t indexed_ = 0;
};

}  // namespace kvorum::server
