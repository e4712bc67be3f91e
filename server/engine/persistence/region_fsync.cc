#include "server/engine/persistence/region_fsync.h"

#include <string_view>

#include "storage/regions/region_state.h"

namespace kvorum::server {

bool holds_region(const storage::Keyspace& keyspace) {
  return keyspace.find(storage::kSystemDatabase, storage::kRegionTableKey) != nullptr;
}

bool ended_as_region(const storage::Keyspace& keyspace, const RecentRecords& unapplied) {
  if (!holds_region(keyspace)) return false;
  if (unapplied.last().lsn == unapplied.base().lsn) return true;
  bool left = false;
  const auto look = [&left](const storage::RecordView& record) {
    if (record.header.kind != storage::RecordKind::kEffects) return true;
    storage::Effect effect;
    for (std::string_view rest = record.payload; storage::decode_effect(rest, effect);) {
      left |= effect.kind == storage::EffectKind::kDelete &&
              effect.database == storage::kSystemDatabase && effect.key == storage::kRegionTableKey;
    }
    return !left;
  };
  unapplied.for_each(unapplied.base().lsn, unapplied.last().lsn, look);
  return !left;
}

}  // namespace kvorum::server
