// The keys that one session watches. Transactions keeps them in step with its index of all watches.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/disk/types.h"

namespace kvorum::server {

class Watches {
 public:
  using Key = std::pair<int, std::string>;  // database, key

  const std::vector<Key>& keys() const { return keys_; }
  bool touched() const { return touched_; }  // a watched key has changed: EXEC answers nil

  // See watch_turns.h. The times are monotonic.
  struct Turn {
    storage::Lsn change{0};
    size_t key = 0;                // the index in keys() of the one with that change
    int64_t ends_us = 0;           // 0: it has none
    int64_t awaited_until_us = 0;  // 0: it has not waited, or was let go without a turn
    std::optional<Key> queued_at;  // kept by Transactions
  };
  Turn turn;
  // The indexes in keys() of those that had expired before WATCH, but could not be deleted.
  std::vector<size_t> expired_before;

 private:
  friend class Transactions;

  std::vector<Key> keys_;
  bool touched_ = false;
};

}  // namespace kvorum::server
