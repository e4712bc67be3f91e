#include "storage/keyspace/witness_keys.h"

#include <vector>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/keyspace/system_string.h"

namespace kvorum::storage {

WitnessList stored_witnesses(const Keyspace& keyspace) {
  WitnessList list;
  const std::vector<std::string_view> words =
      base::split(system_string(keyspace, kWitnessesKey), " :");
  for (size_t i = 0; i + 1 < words.size(); i += 2) {
    if (const auto id = base::parse_integer<uint16_t>(words[i]))
      list[NodeId{*id}] = base::parse_integer<uint64_t>(words[i + 1]).value_or(0);
  }
  return list;
}

std::string encode(const WitnessList& list) {
  std::string text;
  for (const auto& [id, bytes] : list)
    text += base::concat(text.empty() ? "" : " ", id.value(), ":", bytes);
  return text;
}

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
