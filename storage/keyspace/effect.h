// Effects: what a record does to the keyspace, as results and never as commands, so that replay
// needs no clock, no randomness and no command code. docs/internals/wal-format.md has the bytes.
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/keyspace/databases.h"
#include "storage/values/collection_event.h"
#include "storage/values/type_table.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

enum class EffectKind : uint8_t {
  kSet = 1,        // database, key, type, value, expiry, raw, event
  kSplice = 2,     // database, key, offset, value (the bytes), length (new length of the value),
                   // event; marks the value raw
  kSetExpiry = 3,  // database, key, expiry (0 persists)
  kDelete = 4,     // database, key, evicted or expired
  kRename = 5,     // database, key → other_key, replacing it
  kMove = 6,       // database, key → other_database
  kCopy = 7,       // database, key → other_database, other_key, replacing it
  kSwapDatabases = 8,  // database, other_database
  kFlush = 9,          // database, or kAllDatabases
  // In clusters that merge (docs/internals/replication.md, Merging). Neither changes a key.
  kMerge = 10,             // stamp: of the dropped record that this one merges back in
  kForgetTombstones = 11,  // stamp.hlc: every voter has the records up to there
  // Since version 4. What becomes of a collection, in the words of its type (collection.h).
  kChange = 12,  // database, key, type, value (the change), raw, event
  // 13 and 14 are taken: they encode a delete that is an eviction, and a splice with an event.
  // Since version 11. Changes no key: what travels between regions (regions/region_record.h).
  kRegionNote = 15,  // value, which is not empty
  // 16 is taken: it encodes a delete that is an expiry.
};

// The first byte of the note of a record that this region has made.
inline constexpr char kOwnNote = 1;

// One effect, as a view: the strings point into the caller's or the record's bytes.
struct Effect {
  EffectKind kind = EffectKind::kSet;
  int database = 0;
  int other_database = 0;
  ValueType type = ValueType::kString;
  bool raw = false;                                // see Entry::raw()
  CollectionEvent event = CollectionEvent::kNone;  // of strings only since version 8
  bool evicted = false;                            // only of a delete, since version 6
  bool expired = false;                            // the same, since version 12
  std::string_view key = {};
  std::string_view other_key = {};
  std::string_view value = {};
  uint64_t offset = 0;
  uint64_t length = 0;
  ExpiryMs expiry_ms = 0;
  Stamp stamp = {};
};

[[nodiscard]] inline std::string_view event_name(const Effect& effect) {
  return event_name(effect.type, effect.event);
}

// Appends the encoding of `effect` to `out`.
void encode_effect(const Effect& effect, std::string& out);

// Takes one effect from the front of `payload`. False if the bytes are not one: truncated, unknown
// kind, database out of range, or a splice outside its new length.
[[nodiscard]] bool decode_effect(std::string_view& payload, Effect& effect);

}  // namespace kvorum::storage
