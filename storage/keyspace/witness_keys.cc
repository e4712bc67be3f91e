#include "storage/keyspace/witness_keys.h"

#include "base/check.h"
#include "base/long_work.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

bool witness_keeps(int table, std::string_view key) {
  return table == kSystemDatabase && !key.starts_with(kRequestOfDefaultUser) &&
         !key.starts_with(kRequestOfNamedUser);
}

// No effect moves anything between the system database and another one.
void apply_at_witness(Keyspace& keyspace, std::string_view payload, Stamp stamp) {
  Effect effect;
  for (base::LongLoop loop; !payload.empty(); loop.step()) {
    CHECK(decode_effect(payload, effect)) << "a record that does not decode reached the keyspace";
    if (!witness_keeps(effect.database, effect.key)) continue;
    Inverse inverse;
    keyspace.apply(effect, stamp, inverse);
    keyspace.commit(inverse);
  }
}

}  // namespace kvorum::storage
