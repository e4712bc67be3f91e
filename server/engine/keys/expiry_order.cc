#include "server/engine/keys/expiry_order.h"

#include <utility>

#include "storage/keyspace/expiry_index.h"

namespace kvorum::server {

const storage::Entry* ExpiryOrder::next(int database, const storage::ExpiryIndex& index,
                                        storage::ExpiryMs due_ms) {
  constexpr int kPassedAtOnce = 4096;
  if (shards_.visible == nullptr || database != 0) return index.first();
  const bool clock_went_back = due_ms < hidden_until_.expiry_ms;
  if (std::exchange(changes_, shards_.changes) != shards_.changes || clock_went_back)
    hidden_until_ = {};
  const storage::Entry* found = nullptr;
  int passed = 0;
  index.visit_from(hidden_until_, [&](storage::ExpiryPlace place, const storage::Entry& entry) {
    if (place.expiry_ms > due_ms) return false;
    if (!shards_.hides(database, entry.key())) found = &entry;
    const bool is_further = std::exchange(hidden_until_, place) != place;
    return found == nullptr && (++passed < kPassedAtOnce || !is_further);
  });
  return found;
}

}  // namespace kvorum::server
