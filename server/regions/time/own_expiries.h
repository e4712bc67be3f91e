// The expiries that this leader has given to keys while its time is unconfirmed. The clock that
// began a lifetime can also end it, even if that clock shows the wrong time of day. A key's stamp
// cannot tell this: INCR gives the key a new stamp, but keeps an expiry from another clock.
// Forgetting an expiry is safe, as it only leaves the key in doubt. Belongs to the loop.
#pragma once

#include <compare>
#include <cstdint>

#include "absl/container/btree_set.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

class OwnExpiries {
 public:
  // Call it before `effect` is applied to `keyspace`.
  void note(const storage::Keyspace& keyspace, const storage::Effect& effect, int64_t now_ms);
  [[nodiscard]] bool contains(const storage::Keyspace& keyspace, const storage::Entry& entry) const;
  void forget_before(int64_t time_ms);
  void clear() { given_.clear(); }

 private:
  struct Given {
    auto operator<=>(const Given&) const = default;

    storage::ExpiryMs expiry_ms = 0;
    uint64_t key_hash = 0;
    int database = 0;
  };

  absl::btree_set<Given> given_;
};

}  // namespace kvorum::server
