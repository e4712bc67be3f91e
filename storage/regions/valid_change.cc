// is_valid() of resolve.h.
#include <string_view>

#include "absl/container/flat_hash_set.h"
#include "storage/regions/change_values.h"
#include "storage/regions/resolve.h"

namespace kvorum::storage {

namespace {

bool sets_shared_string(const Effect& effect) {
  return effect.kind == EffectKind::kSet && effect.type == ValueType::kString &&
         effect.value.size() <= kMaxSharedStringBytes;
}

bool sets_shared_collection(const Effect& effect) {
  if (effect.kind != EffectKind::kSet || !is_collection(effect.type)) return false;
  if (effect.value.size() > kMaxSharedCollectionBytes) return false;
  absl::flat_hash_set<std::string_view> names;
  return all_rows(effect.value, row_tail(effect.type), [&](const Row& row, std::string_view) {
    return row.expiry_ms == 0 && (effect.type == ValueType::kList || names.insert(row.name).second);
  });
}

bool puts_or_takes_elements(const Effect& effect) {
  if (effect.kind != EffectKind::kChange || !is_collection(effect.type)) return false;
  const CollectionChange kind = kind_of_change(effect.value);
  if (kind != CollectionChange::kPut && kind != CollectionChange::kTake) return false;
  const RowTail tail = kind == CollectionChange::kPut ? row_tail(effect.type) : RowTail::kNothing;
  return effect.value.size() > 1 && !any_row_expires(effect.value.substr(1), tail);
}

bool names_amount(const Effect& effect) {
  if (sets_shared_string(effect)) return parse_counter(effect.value).has_value();
  if (!puts_or_takes_elements(effect) || effect.type == ValueType::kSet) return false;
  if (kind_of_change(effect.value) != CollectionChange::kPut) return false;
  std::string_view rows = effect.value.substr(1);
  Row row;
  return take_row(rows, row_tail(effect.type), row) && rows.empty() &&
         (effect.type == ValueType::kSortedSet || parse_counter(row.value).has_value());
}

bool names_list_values(const Effect& effect) {
  return effect.kind == EffectKind::kChange && effect.type == ValueType::kList &&
         effect.value.starts_with(kListChangeHead) && effect.value != kListChangeHead &&
         !any_row_expires(effect.value.substr(kListChangeHead.size()), RowTail::kNothing);
}

bool names_bit(std::string_view bytes) {
  uint64_t number = 0;
  return take_varint(bytes, number) && bytes.empty();
}

bool names_registers(std::string_view bytes) {
  constexpr uint8_t kHighestValue = 63;
  if (bytes.size() % kRaisedRegisterBytes != 0) return false;
  for (size_t least = 0; !bytes.empty();) {
    const sketch::Mark mark = take_raised_register(bytes);
    if (mark.index < least || mark.index >= sketch::kRegisters) return false;
    if (mark.value == 0 || mark.value > kHighestValue) return false;
    least = mark.index + 1;
  }
  return true;
}

}  // namespace

bool is_valid(const SharedChange& change) {
  const Effect& effect = change.effect;
  if (effect.database >= kLowDatabases || effect.expiry_ms < 0 || change.seen_expiry_ms < 0) {
    return false;
  }
  switch (change.kind) {
    case ChangeKind::kOverwrite:
      return effect.kind == EffectKind::kDelete || sets_shared_string(effect) ||
             sets_shared_collection(effect);
    case ChangeKind::kKeepExpiry:
    case ChangeKind::kAppend:
      return sets_shared_string(effect);
    case ChangeKind::kExpiry:
      return effect.kind == EffectKind::kSetExpiry;
    case ChangeKind::kDeleteIfDue:
    case ChangeKind::kEvictIfDue:
    case ChangeKind::kFirstExpiry:
      return effect.kind == EffectKind::kSetExpiry && effect.expiry_ms != 0;
    case ChangeKind::kEvictIfSame:
      return sets_shared_string(effect) && effect.value.size() == kFingerprintBytes;
    case ChangeKind::kElements:
      return puts_or_takes_elements(effect);
    case ChangeKind::kAdd:
      return names_amount(effect);
    case ChangeKind::kPushLeft:
    case ChangeKind::kPushRight:
    case ChangeKind::kRemoveLeft:
    case ChangeKind::kRemoveRight:
      return names_list_values(effect);
    case ChangeKind::kBit:
      return sets_shared_string(effect) && names_bit(effect.value);
    case ChangeKind::kRaise:
      return sets_shared_string(effect) && names_registers(effect.value);
  }
  return false;  // a kind that this version does not know
}

}  // namespace kvorum::storage
