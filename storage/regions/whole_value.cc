#include "storage/regions/whole_value.h"

#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"

namespace kvorum::storage {

Effect set_of_whole_value(const Entry& entry, EffectTarget target, std::string& rows) {
  Effect effect{.kind = EffectKind::kSet,
                .database = target.database,
                .type = entry.type(),
                .raw = entry.raw(),
                .event = type_row(entry.type()).event_of_adding,
                .key = target.key,
                .expiry_ms = entry.expiry_ms()};
  if (!has_rows(entry.type())) {
    effect.value = entry.string();
  } else if (!EntryAccess::is_large(entry)) {
    effect.value = EntryAccess::inline_value(entry);
  } else {
    base::reserve_long(rows, entry.value_bytes());
    EntryAccess::large(entry)->visit_encoded(
        [&rows](std::string_view run) { base::append_long(rows, run); });
    effect.value = rows;
  }
  return effect;
}

}  // namespace kvorum::storage
