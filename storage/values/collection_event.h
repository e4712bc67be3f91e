// What clients hear of a change of a collection (keyspace events). The command's node publishes it,
// and so does every other node that applies the change: so its record says which it was.
// From version 8 on, so does a change of a string. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace kvorum::storage {

// The numbers are part of the record format; there is room for 63. A type may give the first 32
// meanings of its own (TypeRow::events).
enum class CollectionEvent : uint8_t {
  kNone = 0,
  kHashSet = 1,
  kHashIncrement = 2,
  kHashIncrementFloat = 3,
  kHashDelete = 4,
  kSetAdd = 5,
  kSetRemove = 6,
  kSetPop = 7,
  kListPushLeft = 8,
  kListPushRight = 9,
  kListPopLeft = 10,
  kListPopRight = 11,
  kListInsert = 12,
  kListSet = 13,
  kListRemove = 14,
  kListTrim = 15,
  kSortedSetAdd = 16,
  kSortedSetIncrement = 17,
  kSortedSetRemove = 18,
  kSortedSetRemoveByScore = 19,
  kSortedSetRemoveByRank = 20,
  kSortedSetRemoveByLex = 21,
  kSortedSetPopMin = 22,
  kSortedSetPopMax = 23,
  kSetUnionStore = 24,
  kSetIntersectionStore = 25,
  kSetDifferenceStore = 26,
  kSortedSetUnionStore = 27,
  kSortedSetIntersectionStore = 28,
  kSortedSetDifferenceStore = 29,
  kSortedSetRangeStore = 30,
  kSortStore = 31,
  kGeoSearchStore = 32,
  kRestore = 33,
  kHashExpire = 34,
  kHashPersist = 35,
  kHashExpired = 36,
  kGeoRadiusStore = 38,
  kStreamAdd = 40,
  kStreamTrim = 41,
  kStreamDelete = 42,
  kStreamSetId = 43,
  kStreamCreateGroup = 44,
  kStreamSetGroupId = 45,
  kStreamDestroyGroup = 46,
  kStreamCreateConsumer = 47,
  kStreamDeleteConsumer = 48,
  // Of strings, and so is kRestore. Without one, the event follows from the effect: `set`, or
  // `append` or `setrange` for a splice.
  kStringSilent = 49,  // subscribers hear nothing but `new`
  kStringSet = 50,
  kStringSetAndExpire = 51,  // `set`, then `expire`
  kStringIncrement = 52,
  kStringIncrementFloat = 53,
  kStringAppend = 54,
  kStringSetRange = 55,
  kStringSetBit = 56,
  kHyperLogLogAdd = 57,
};

[[nodiscard]] constexpr bool is_string_event(CollectionEvent event) {
  return event == CollectionEvent::kRestore ||
         (event >= CollectionEvent::kStringSilent && event <= CollectionEvent::kHyperLogLogAdd);
}

// As subscribers see it; empty for kNone, kStringSilent and numbers that this build does not know.
[[nodiscard]] std::string_view event_name(CollectionEvent event);

}  // namespace kvorum::storage
