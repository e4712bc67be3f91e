// Finds the key that active expiry takes next. It passes over keys that a shard hides, and
// remembers how far, as millions of them may be due while a move is stuck. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/interfaces/shard_status.h"
#include "storage/keyspace/expiry_place.h"

namespace kvorum::storage {
class Entry;
class ExpiryIndex;
}  // namespace kvorum::storage

namespace kvorum::server {

class ExpiryOrder {
 public:
  explicit ExpiryOrder(const ShardStatus& shards) : shards_(shards) {}

  // The result need not be due. Null: there is none to take now.
  const storage::Entry* next(int database, const storage::ExpiryIndex& index,
                             storage::ExpiryMs due_ms);

  // They may have brought keys back.
  void records_undone() { hidden_until_ = {}; }

 private:
  const ShardStatus& shards_;
  storage::ExpiryPlace hidden_until_;  // in database 0; never after the present time
  uint64_t changes_ = 0;               // ShardStatus::changes, for which that holds
};

}  // namespace kvorum::server
