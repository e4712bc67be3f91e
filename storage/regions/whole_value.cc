#include "storage/regions/whole_value.h"

#include "base/long_work.h"
#include "storage/keyspace/entry_access.h"

namespace kvorum::storage {

CollectionEvent event_of_adding(ValueType type) {
  switch (type) {
    case ValueType::kString:
      return CollectionEvent::kStringSet;
    case ValueType::kHash:
      return CollectionEvent::kHashSet;
    case ValueType::kSet:
      return CollectionEvent::kSetAdd;
    case ValueType::kList:
      return CollectionEvent::kListPushRight;
    case ValueType::kSortedSet:
      return CollectionEvent::kSortedSetAdd;
    case ValueType::kStream:
      return CollectionEvent::kStreamAdd;
  }
  return CollectionEvent::kNone;
}

Effect set_of_whole_value(const Entry& entry, EffectTarget target, std::string& rows) {
  Effect effect{.kind = EffectKind::kSet,
                .database = target.database,
                .type = entry.type(),
                .raw = entry.raw(),
                .event = event_of_adding(entry.type()),
                .key = target.key,
                .expiry_ms = entry.expiry_ms()};
  if (entry.type() == ValueType::kString) {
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
