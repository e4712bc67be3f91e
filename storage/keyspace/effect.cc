#include "storage/keyspace/effect.h"

#include <cstring>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/collection.h"

namespace kvorum::storage {
namespace {

// docs/internals/wal-format.md, "Effect". A set's flags:
constexpr uint8_t kRawFlag = 1;
constexpr uint8_t kExpiryFlag = 2;
constexpr int kEventShift = 2;  // the event is above

constexpr uint8_t kEvictionKind = 13;  // a delete with Effect::evicted
constexpr uint8_t kSpliceWithEventKind = 14;
constexpr uint8_t kExpiryKind = 16;  // a delete with Effect::expired
constexpr uint8_t kTypedCopyKind = 17;

constexpr size_t kHlcBytes = 8;
constexpr size_t kOriginBytes = 2;

size_t string_size(std::string_view text) { return varint_size(text.size()) + text.size(); }

char* store_string(char* to, std::string_view text) {
  to = store_varint(to, text.size());
  if (!text.empty()) std::memcpy(to, text.data(), text.size());
  return to + text.size();
}

// A long value is appended after all else is written: resize() would first fill its memory with
// zeros.
bool is_appended(std::string_view value) { return value.size() >= size_t{16} << 10; }

char* store_value(char* to, std::string_view value) {
  return is_appended(value) ? store_varint(to, value.size()) : store_string(to, value);
}

char* store_byte(char* to, uint8_t byte) {
  *to = static_cast<char>(byte);
  return to + 1;
}

uint8_t flags_of(const Effect& effect) {
  return static_cast<uint8_t>((effect.raw ? kRawFlag : 0) |
                              (effect.expiry_ms != 0 ? kExpiryFlag : 0) |
                              static_cast<int>(effect.event) << kEventShift);
}

char* store_expiry(char* to, ExpiryMs expiry_ms) {
  store_little_endian(to, expiry_ms);
  return to + sizeof(expiry_ms);
}

// Without the kind and the database.
size_t body_size(const Effect& effect) {
  switch (effect.kind) {
    case EffectKind::kSet:
      return 2 + string_size(effect.key) + (effect.expiry_ms != 0 ? sizeof(effect.expiry_ms) : 0) +
             string_size(effect.value);
    case EffectKind::kChange:
      return 2 + string_size(effect.key) + string_size(effect.value);
    case EffectKind::kSplice:
      return (effect.event != CollectionEvent::kNone ? 1 : 0) + string_size(effect.key) +
             varint_size(effect.offset) + varint_size(effect.length) + string_size(effect.value);
    case EffectKind::kSetExpiry:
      return string_size(effect.key) + sizeof(effect.expiry_ms);
    case EffectKind::kDelete:
      return string_size(effect.key);
    case EffectKind::kRename:
      return string_size(effect.key) + string_size(effect.other_key);
    case EffectKind::kMove:
      return stored_table_bytes(effect.other_database) + string_size(effect.key);
    case EffectKind::kCopy:
      return (effect.type != ValueType::kString ? 1 : 0) +
             stored_table_bytes(effect.other_database) + string_size(effect.key) +
             string_size(effect.other_key);
    case EffectKind::kSwapDatabases:
      return stored_table_bytes(effect.other_database);
    case EffectKind::kFlush:
      return 0;
    case EffectKind::kMerge:
      return kHlcBytes + kOriginBytes;
    case EffectKind::kForgetTombstones:
      return kHlcBytes;
    case EffectKind::kRegionNote:
      return string_size(effect.value);
  }
  CHECK(false) << "unknown effect kind " << static_cast<int>(effect.kind);
  return 0;
}

char* store_body(char* kind, char* to, const Effect& effect) {
  switch (effect.kind) {
    case EffectKind::kSet: {
      const bool expires = effect.expiry_ms != 0;
      to = store_byte(to, static_cast<uint8_t>(effect.type));
      to = store_byte(to, flags_of(effect));
      to = store_string(to, effect.key);
      if (expires) to = store_expiry(to, effect.expiry_ms);
      return store_value(to, effect.value);
    }
    case EffectKind::kChange:
      to = store_byte(to, static_cast<uint8_t>(effect.type));
      to = store_byte(to, flags_of(effect));
      return store_value(store_string(to, effect.key), effect.value);
    case EffectKind::kSplice:
      // The kind is corrected here, so that no other effect pays for the test.
      if (effect.event != CollectionEvent::kNone) {
        store_byte(kind, kSpliceWithEventKind);
        to = store_byte(to, static_cast<uint8_t>(effect.event));
      }
      to = store_string(to, effect.key);
      to = store_varint(to, effect.offset);
      to = store_varint(to, effect.length);
      return store_value(to, effect.value);
    case EffectKind::kSetExpiry:
      return store_expiry(store_string(to, effect.key), effect.expiry_ms);
    case EffectKind::kDelete:
      if (effect.expired) store_byte(kind, kExpiryKind);
      return store_string(to, effect.key);
    case EffectKind::kRename:
      return store_string(store_string(to, effect.key), effect.other_key);
    case EffectKind::kMove:
      return store_string(store_table(to, effect.other_database), effect.key);
    case EffectKind::kCopy:
      if (effect.type != ValueType::kString) {
        store_byte(kind, kTypedCopyKind);
        to = store_byte(to, static_cast<uint8_t>(effect.type));
      }
      to = store_string(store_table(to, effect.other_database), effect.key);
      return store_string(to, effect.other_key);
    case EffectKind::kSwapDatabases:
      return store_table(to, effect.other_database);
    case EffectKind::kFlush:
      break;
    case EffectKind::kMerge:
      store_little_endian(to, effect.stamp.hlc.value());
      store_little_endian(to + kHlcBytes, effect.stamp.origin.value());
      return to + kHlcBytes + kOriginBytes;
    case EffectKind::kForgetTombstones:
      store_little_endian(to, effect.stamp.hlc.value());
      return to + kHlcBytes;
    case EffectKind::kRegionNote:
      return store_value(to, effect.value);
  }
  return to;
}

bool take_byte(std::string_view& bytes, uint8_t& byte) {
  if (bytes.empty()) return false;
  byte = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return true;
}

bool may_name_database(EffectKind kind, int database) {
  if (is_of_clients(database)) return true;
  if (is_base_table(database)) {
    return (kind >= EffectKind::kSet && kind <= EffectKind::kDelete) || kind == EffectKind::kCopy ||
           kind == EffectKind::kFlush || kind == EffectKind::kChange ||
           kind == EffectKind{kSpliceWithEventKind};
  }
  if (kind == EffectKind::kFlush) return database == kAllDatabases;
  return database == kSystemDatabase &&
         (kind == EffectKind::kSet || kind == EffectKind::kDelete || kind == EffectKind::kChange);
}

bool take_database(std::string_view& bytes, int& database) {
  return take_table(bytes, database) && is_of_clients(database);
}

bool take_hlc(std::string_view& bytes, Effect& effect) {
  if (bytes.size() < kHlcBytes) return false;
  effect.stamp.hlc = Hlc{load_little_endian<uint64_t>(bytes.data())};
  bytes.remove_prefix(kHlcBytes);
  return true;
}

bool take_origin(std::string_view& bytes, Effect& effect) {
  if (bytes.size() < kOriginBytes) return false;
  effect.stamp.origin = NodeId{load_little_endian<uint16_t>(bytes.data())};
  bytes.remove_prefix(kOriginBytes);
  return true;
}

bool take_type_and_flags(std::string_view& bytes, Effect& effect, uint8_t& flags) {
  uint8_t type = 0;
  if (!take_byte(bytes, type) || !take_byte(bytes, flags)) return false;
  effect.type = static_cast<ValueType>(type);
  effect.raw = (flags & kRawFlag) != 0;
  effect.event = static_cast<CollectionEvent>(flags >> kEventShift);
  return effect.type != ValueType::kString || effect.event == CollectionEvent::kNone ||
         is_string_event(effect.event);
}

bool take_set(std::string_view& bytes, Effect& effect) {
  uint8_t flags = 0;
  if (!take_type_and_flags(bytes, effect, flags)) return false;
  if (!take_sized(bytes, effect.key)) return false;
  if ((flags & kExpiryFlag) != 0 &&
      (!take_little_endian(bytes, effect.expiry_ms) || effect.expiry_ms == 0)) {
    return false;
  }
  if (!take_sized(bytes, effect.value)) return false;
  return effect.type == ValueType::kString || is_value(effect.type, effect.value);
}

bool take_change(std::string_view& bytes, Effect& effect) {
  uint8_t flags = 0;
  return take_type_and_flags(bytes, effect, flags) && (flags & kExpiryFlag) == 0 &&
         take_sized(bytes, effect.key) && take_sized(bytes, effect.value) &&
         is_change(effect.type, effect.value);
}

bool take_splice(std::string_view& bytes, Effect& effect) {
  return take_sized(bytes, effect.key) && take_varint(bytes, effect.offset) &&
         take_varint(bytes, effect.length) && take_sized(bytes, effect.value) &&
         effect.offset <= effect.length && effect.value.size() <= effect.length - effect.offset;
}

// For the kinds on disk that are a variant of an EffectKind.
bool take_variant(std::string_view& bytes, uint8_t kind, Effect& effect) {
  if (kind == kEvictionKind || kind == kExpiryKind) {
    effect.kind = EffectKind::kDelete;
    (kind == kEvictionKind ? effect.evicted : effect.expired) = true;
    return true;
  }
  if (uint8_t type = 0; kind == kTypedCopyKind) {
    if (!take_byte(bytes, type)) return false;
    effect.kind = EffectKind::kCopy;
    effect.type = static_cast<ValueType>(type);
    return effect.type != ValueType::kString && is_known(effect.type);
  }
  if (kind != kSpliceWithEventKind) return true;
  uint8_t event = 0;
  if (!take_byte(bytes, event)) return false;
  effect.kind = EffectKind::kSplice;
  effect.event = static_cast<CollectionEvent>(event);
  return is_string_event(effect.event);
}

bool take_body(std::string_view& bytes, Effect& effect) {
  switch (effect.kind) {
    case EffectKind::kSet:
      return take_set(bytes, effect);
    case EffectKind::kChange:
      return take_change(bytes, effect);
    case EffectKind::kSplice:
      return take_splice(bytes, effect);
    case EffectKind::kSetExpiry:
      return take_sized(bytes, effect.key) && take_little_endian(bytes, effect.expiry_ms);
    case EffectKind::kDelete:
      return take_sized(bytes, effect.key);
    case EffectKind::kRename:
      return take_sized(bytes, effect.key) && take_sized(bytes, effect.other_key);
    case EffectKind::kMove:
      return take_database(bytes, effect.other_database) && take_sized(bytes, effect.key);
    case EffectKind::kCopy:
      return take_table(bytes, effect.other_database) && effect.other_database < kEndOfTables &&
             effect.other_database != kSystemDatabase && take_sized(bytes, effect.key) &&
             take_sized(bytes, effect.other_key);
    case EffectKind::kSwapDatabases:
      return take_database(bytes, effect.other_database);
    case EffectKind::kFlush:
      return true;
    case EffectKind::kMerge:
      return take_hlc(bytes, effect) && take_origin(bytes, effect);
    case EffectKind::kForgetTombstones:
      return take_hlc(bytes, effect);
    case EffectKind::kRegionNote:
      return take_sized(bytes, effect.value) && !effect.value.empty();
  }
  return false;  // a kind this version does not know
}

}  // namespace

void encode_effect(const Effect& effect, std::string& out) {
  const size_t start = out.size();
  const std::string_view appended = is_appended(effect.value) ? effect.value : std::string_view();
  out.resize(start + 1 + stored_table_bytes(effect.database) + body_size(effect) - appended.size());
  char* const kind = out.data() + start;
  store_byte(kind, effect.evicted ? kEvictionKind : static_cast<uint8_t>(effect.kind));
  const char* const to = store_body(kind, store_table(kind + 1, effect.database), effect);
  CHECK(to == out.data() + out.size());
  if (!appended.empty()) base::append_long(out, appended);
}

bool decode_effect(std::string_view& payload, Effect& effect) {
  std::string_view rest = payload;
  Effect result;
  uint8_t kind = 0;
  if (!take_byte(rest, kind) || !take_table(rest, result.database)) return false;
  result.kind = static_cast<EffectKind>(kind);
  if (!may_name_database(result.kind, result.database)) return false;
  if (kind >= kEvictionKind && !take_variant(rest, kind, result)) return false;
  if (!take_body(rest, result)) return false;
  effect = result;
  payload = rest;
  return true;
}

}  // namespace kvorum::storage
