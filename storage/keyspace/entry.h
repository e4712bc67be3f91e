// One key with its value: what the keyspace's tables point to. A small entry (key, stamp, expiry,
// value up to kMaxInlineValueBytes) is one allocation with a 16-byte header; a larger value has
// its own. Read-only here: only Keyspace makes and changes entries. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/keyspace/effect.h"
#include "storage/values/allocation_size.h"
#include "storage/values/elements.h"
#include "storage/values/elements_by_name.h"
#include "storage/values/field_expiry.h"
#include "storage/values/large_string.h"

namespace kvorum::storage {

inline constexpr size_t kMaxInlineValueBytes = 4095;
inline constexpr uint32_t kIdleClockPeriodSeconds = uint32_t{1} << 20;

class Entry;
struct EntryDeleter {
  void operator()(Entry* entry) const;
};
using EntryPtr = std::unique_ptr<Entry, EntryDeleter>;

class Entry {
 public:
  Entry(const Entry&) = delete;
  Entry& operator=(const Entry&) = delete;

  [[gnu::always_inline]] std::string_view key() const {
    return {bytes() + key_offset(), key_size()};
  }
  ValueType type() const { return static_cast<ValueType>(flags_ & kTypeMask); }
  // The whole string, contiguous. REQUIRES: !has_rows(type()). Valid until the entry
  // changes.
  std::string_view string() const {
    if (is_large()) return static_cast<const LargeString*>(large())->view();
    return inline_value_and_hash();
  }
  // Keeps string() valid and unchanged, whatever happens to the entry. REQUIRES: it is longer than
  // kMaxInlineValueBytes.
  LargeValue::Reference share_string() const { return large()->share(); }
  // The elements of a collection. REQUIRES: type() is one. Valid until the entry changes.
  // `hash_seed`: the keyspace's.
  Elements elements(uint64_t hash_seed) const;
  // REQUIRES: `Value` is the CompoundValue of type(), or a LargeString. Valid until the entry
  // changes.
  template <class Value>
  const Value& as() const {
    return *static_cast<const Value*>(large());
  }
  // Of the value, as snapshots have it.
  uint64_t value_bytes() const {
    return is_large() ? large()->encoded_bytes() : inline_value().size();
  }
  // As elements(), to look names up.
  ElementsByName elements_by_name(uint64_t hash_seed) const;
  // Of a string: built by APPEND or SETRANGE, OBJECT ENCODING answers "raw" whatever the length. Of
  // a collection: it has once been larger than Redis's encoding for small ones takes.
  bool raw() const { return (flags_ & kRaw) != 0; }
  ExpiryMs expiry_ms() const {  // 0: none
    if (!has_expiry()) return 0;
    ExpiryMs expiry_ms;
    std::memcpy(&expiry_ms, bytes() + kHeaderBytes, sizeof(expiry_ms));
    return expiry_ms;
  }
  bool expires_by(ExpiryMs time_ms) const { return expiry_ms() != 0 && expiry_ms() <= time_ms; }
  // The key expires, or some of its fields do. One test for both, as most entries have neither.
  bool anything_expires() const { return (flags_ & (kHasExpiry | kFieldsExpire)) != 0; }
  // It is a hash, and at least one field has an expiry.
  bool fields_expire() const { return (flags_ & kFieldsExpire) != 0; }
  bool has_due_fields(ExpiryMs until_ms) const {
    return fields_expire() && first_field_expiry_ms() <= until_ms;
  }
  // REQUIRES: fields_expire(), as for the next two.
  ExpiryMs first_field_expiry_ms() const;
  uint64_t count_due_fields(const DueFields& due) const;
  bool all_fields_due(const DueFields& due) const;
  Stamp stamp() const { return {Hlc{hlc_}, NodeId{origin_}}; }  // of its last change
  // Allocations owned by this entry, the table's slot not included. A value shared by several
  // entries counts in each.
  size_t memory_bytes() const {
    const size_t own = allocation_bytes(allocated_bytes());
    const LargeValue* value = is_large() ? large() : nullptr;
    return value != nullptr ? own + value->memory_bytes() : own;
  }

  // --- Not part of the value: neither logged, nor in the digest, nor in snapshots.

  // Seconds since the node last touched it for a client or changed it, for OBJECT IDLETIME, counted
  // modulo kIdleClockPeriodSeconds (12 days). `now_seconds` is of the monotonic clock.
  uint32_t idle_seconds(uint64_t now_seconds) const {
    const auto now = static_cast<uint32_t>(now_seconds);
    return (now - (length_and_access_ >> kLengthBits)) % kIdleClockPeriodSeconds;
  }
  void touch(uint64_t now_seconds) const { set_access_bits(now_seconds); }
  // The 20 bits that hold this time, or a frequency instead (access_clock.h).
  uint32_t access_bits() const { return length_and_access_ >> kLengthBits; }
  void set_access_bits(uint64_t bits) const {
    length_and_access_ =
        (length_and_access_ & kLengthMask) | static_cast<uint32_t>(bits << kLengthBits);
  }
  // A client was told that the key has expired, while the disk was too full for the record that
  // deletes it. It stays expired, even if the clock is set back.
  bool told_expired() const { return told_expired_ != 0; }
  void tell_expired() const { told_expired_ = 1; }

 private:
  friend class EntryAccess;
  friend struct EntryDeleter;
  friend class Inverse;

  // Layout: header, expiry if set, pointer to the LargeValue if large, key length if it does not
  // fit the header, key, value if inline, KeptHash if the value has one.
  static constexpr size_t kHeaderBytes = 16;
  static constexpr size_t kPointerBytes = 8;  // of the LargeValue
  static constexpr uint8_t kTypeMask = 0x0f;
  static constexpr uint8_t kRaw = 0x10;
  static constexpr uint8_t kHasExpiry = 0x20;
  static constexpr uint8_t kLarge = 0x40;
  static constexpr uint8_t kFieldsExpire = 0x80;
  static constexpr uint8_t kLongKey = 0x7f;  // in key_length_
  static constexpr int kLengthBits = 12;
  static constexpr uint32_t kLengthMask = (1u << kLengthBits) - 1;

  // The RowsHash of an inline collection, so that a change hashes only the rows that come and go.
  // Very short collections have none: it would add much to their memory, and save little time.
  struct [[gnu::packed]] KeptHash {
    uint64_t hash;
    uint16_t rows;
  };
  static constexpr size_t kMaxRowBytesWithoutHash = 96;

  Entry() = default;
  ~Entry() = default;

  const char* bytes() const { return reinterpret_cast<const char*>(this); }
  char* bytes() { return reinterpret_cast<char*>(this); }
  bool has_expiry() const { return (flags_ & kHasExpiry) != 0; }
  bool is_large() const { return (flags_ & kLarge) != 0; }
  bool has_long_key() const { return key_length_ == kLongKey; }
  size_t large_offset() const { return kHeaderBytes + (has_expiry() ? sizeof(ExpiryMs) : 0); }
  size_t key_length_offset() const { return large_offset() + (is_large() ? kPointerBytes : 0); }
  size_t key_offset() const {
    return key_length_offset() + (has_long_key() ? sizeof(uint32_t) : 0);
  }
  size_t key_size() const {
    if (!has_long_key()) return key_length_;
    uint32_t length;
    std::memcpy(&length, bytes() + key_length_offset(), sizeof(length));
    return length;
  }
  std::string_view inline_value_and_hash() const {
    return {bytes() + key_offset() + key_size(), length_and_access_ & kLengthMask};
  }
  bool has_kept_hash() const {
    return (length_and_access_ & kLengthMask) > kMaxRowBytesWithoutHash &&
           type() != ValueType::kString && is_built_in(type());
  }
  std::string_view inline_value() const {
    std::string_view value = inline_value_and_hash();
    if (has_kept_hash()) value.remove_suffix(sizeof(KeptHash));
    return value;
  }
  // REQUIRES: has_kept_hash().
  KeptHash kept_hash() const {
    KeptHash kept;
    std::memcpy(&kept, inline_value_and_hash().end() - sizeof(kept), sizeof(kept));
    return kept;
  }
  LargeValue* large() const {
    LargeValue* large;
    std::memcpy(&large, bytes() + large_offset(), kPointerBytes);
    return large;
  }
  size_t allocated_bytes() const {
    return key_offset() + key_size() + (length_and_access_ & kLengthMask);
  }

  uint64_t hlc_ = 0;
  uint16_t origin_ = 0;
  mutable uint8_t flags_ = 0;
  uint8_t key_length_ : 7 = 0;
  mutable uint8_t told_expired_ : 1 = 0;
  // Length of an inline value in the low 12 bits, the access bits in the others.
  mutable uint32_t length_and_access_ = 0;
};
static_assert(sizeof(Entry) == 16);

}  // namespace kvorum::storage
