// What one session watches. Transactions keeps it in step with its index of all watches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "server/engine/session/watch_set.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Watches {
 public:
  using Key = WatchSet::Key;

  // Null before the first WATCH. An EXEC that may go to another leader keeps the set alive.
  const std::shared_ptr<WatchSet>& set() const { return set_; }
  size_t size() const { return set_ == nullptr ? 0 : set_->size(); }
  size_t name_bytes() const { return set_ == nullptr ? 0 : set_->name_bytes(); }
  bool empty() const { return size() == 0; }
  const Key& key(size_t number) const { return set_->key(number); }
  bool touched() const { return set_ != nullptr && set_->touched(); }  // EXEC answers nil
  // The keys that the newest WATCH has added.
  WatchSpan newest() const { return {set_, newest_begin_, size()}; }

  // See watch_turns.h. The times are monotonic.
  struct Turn {
    storage::Lsn change{0};
    size_t key = 0;                // the number of the key with that change
    int64_t ends_us = 0;           // 0: it has none
    int64_t awaited_until_us = 0;  // 0: it has not waited, or was let go without a turn
    std::optional<Key> queued_at;  // kept by Transactions
  };
  Turn turn;
  bool lost_last = false;  // the last EXEC found a watched key changed
  // The numbers of the keys that had expired before WATCH, but could not be deleted.
  std::vector<size_t> expired_before;

 private:
  friend class Transactions;

  std::shared_ptr<WatchSet> set_;
  size_t newest_begin_ = 0;
};

}  // namespace kvorum::server
