#include "server/archive/idle_record.h"

#include <string_view>

#include "base/text.h"
#include "storage/keyspace/effect.h"
#include "storage/keyspace/source_key.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {
namespace {

// `state`: the key `source` (docs/internals/wal-format.md). At the end of a copy the two offsets
// are equal. That record matters, as only it says that the copy is whole.
bool is_source_past_last_write(std::string_view state) {
  constexpr size_t kOffset = 3, kLastWriteOffset = 6;
  const auto words = base::split(state, " ");
  return words.size() > kLastWriteOffset && words[0] == "following" &&
         words[kOffset] != words[kLastWriteOffset];
}

bool is_idle_effect(const storage::Effect& effect) {
  using storage::EffectKind;
  if (effect.kind == EffectKind::kRegionNote || effect.kind == EffectKind::kForgetTombstones) {
    return true;
  }
  if (storage::is_base_table(effect.database)) {
    return effect.kind != EffectKind::kCopy;  // which may go to a client's key
  }
  if (effect.kind != EffectKind::kSet || effect.database != storage::kSystemDatabase) return false;
  if (effect.key == storage::kSourceKey) return is_source_past_last_write(effect.value);
  return effect.key == storage::kRegionProgressKey || effect.key == storage::kRegionTimeKey ||
         effect.key == storage::kRegionMarkKey;
}

}  // namespace

bool is_idle_record(const storage::RecordView& record) {
  if (record.header.kind == storage::RecordKind::kMembership) return false;  // it has options
  if (record.header.kind != storage::RecordKind::kEffects) return true;
  storage::Effect effect;
  for (std::string_view rest = record.payload; !rest.empty();) {
    if (!storage::decode_effect(rest, effect) || !is_idle_effect(effect)) return false;
  }
  return true;
}

}  // namespace kvorum::server
