// Making and changing entries: for the keyspace, its tables and its snapshots only.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/entry_pool.h"
#include "storage/values/digest.h"
#include "storage/values/large_string.h"

namespace kvorum::storage {

class Collection;
class DroppedTrees;

class EntryAccess {
 public:
  struct Fields {
    std::string_view key;
    ValueType type = ValueType::kString;
    bool raw = false;
    ExpiryMs expiry_ms = 0;
    Stamp stamp;
    EntryPool* pool = nullptr;  // where the memory comes from; null: the allocator
  };

  // A value without rows is inline or large by its length alone, so equal contents have one
  // representation. For a collection, `value` must be as Entry::inline_value_and_hash().
  static EntryPtr make(const Fields& fields, std::string_view value);
  // `encoded`: as snapshots have it. Null only as for CompoundMethods::create.
  static EntryPtr make_of_type(const Fields& fields, std::string_view encoded, uint64_t hash_seed,
                               std::shared_ptr<DroppedTrees> dropped = nullptr);
  static EntryPtr make_collection(const Fields& fields,
                                  std::unique_ptr<Collection, LargeValue::Release> collection);
  // What a change makes of an inline collection, or of none (`old` is null). Null: no row is left.
  static EntryPtr make_changed(const Fields& fields, const Entry* old, std::string_view change,
                               uint64_t hash_seed, const std::shared_ptr<DroppedTrees>& dropped);

  // `bytes` put into `old` at `offset`, `length` bytes in all, a gap filled with zeros.
  // REQUIRES: offset + bytes.size() <= length.
  struct Splice {
    std::string_view old;
    size_t offset = 0;
    std::string_view bytes;
    size_t length = 0;
  };
  static EntryPtr make_spliced(const Fields& fields, const Splice& splice);

  // The value of `from` (shared, if large) under another key, expiry or stamp.
  static EntryPtr make_sharing(const Entry& from, std::string_view key, ExpiryMs expiry_ms,
                               Stamp stamp, EntryPool* pool = nullptr);

  // True if two entries of one key surely take the same memory; false if not, or if that is slow to
  // find out.
  static bool same_memory(const Entry& a, const Entry& b) {
    constexpr uint8_t kLayout = Entry::kHasExpiry | Entry::kLarge;
    return ((a.length_and_access_ ^ b.length_and_access_) & Entry::kLengthMask) == 0 &&
           ((a.flags_ ^ b.flags_) & kLayout) == 0 && !a.is_large();
  }
  static bool is_large(const Entry& entry) { return entry.is_large(); }
  static LargeValue* large(const Entry& entry) { return entry.large(); }
  // REQUIRES: !is_large().
  static std::string_view inline_value(const Entry& entry) { return entry.inline_value(); }
  // REQUIRES: it is a collection, and !is_large().
  static RowsHash hash_inline_rows(const Entry& entry, uint64_t hash_seed) {
    if (!entry.has_kept_hash()) return hash_rows(entry.type(), hash_seed, entry.inline_value());
    const Entry::KeptHash kept = entry.kept_hash();
    return {kept.hash, kept.rows};
  }
  // Releases the large value. Afterwards the entry may only be destroyed, or get one by
  // share_large().
  static void drop_large(Entry& entry);
  static void share_large(Entry& entry, const Entry& from);
  // The large value, cloned first if anybody else holds it.
  static LargeValue& writable_large(Entry& entry);
  // As LargeValue::relocate_parts(), for the value of any entry.
  static uint64_t relocate_value(Entry& entry, uint64_t cursor, Relocation& relocation);
  // An exact copy if the entry should move, else null.
  static EntryPtr copy_to_relocate(const Entry& entry, Relocation& relocation);
  // Call it when the large value has been changed in place.
  // After a change of the large value: also notes whether fields expire now.
  static void restamp(Entry& entry, Stamp stamp, bool raw);

  static EntryTraits traits(const Entry& entry) {
    return {entry.stamp(), entry.expiry_ms(), entry.type(), entry.raw(), entry.key_size()};
  }
  // What a table adds up.
  struct Measures {
    uint64_t hash = 0;
    uint64_t size = 0;  // bytes of a string, elements of a collection
  };
  static Measures measure(const Entry& entry, uint64_t hash_seed) {
    if (entry.is_large() || has_rows(entry.type())) {
      return measure_rows_or_large(entry, hash_seed);
    }
    const EntryTraits traits = EntryAccess::traits(entry);
    const char* key = entry.bytes() + entry.key_offset();
    const size_t value_bytes = entry.length_and_access_ & Entry::kLengthMask;
    return {hash_small_entry(traits, {key, traits.key_bytes + value_bytes}, hash_seed),
            value_bytes};
  }
  static uint64_t hash(const Entry& entry, uint64_t hash_seed) {
    return measure(entry, hash_seed).hash;
  }

 private:
  // Not inlined, so that measuring a small string stays short enough to be.
  [[gnu::noinline]] static Measures measure_rows_or_large(const Entry& entry, uint64_t hash_seed) {
    const EntryTraits traits = EntryAccess::traits(entry);
    if (entry.is_large()) {
      const LargeValue& value = *entry.large();
      const uint64_t size = value.size();
      return {hash_large_entry(traits, entry.key(), value.hash(), size, hash_seed), size};
    }
    const RowsHash rows = hash_inline_rows(entry, hash_seed);
    return {hash_large_entry(traits, entry.key(), rows.hash, rows.rows, hash_seed), rows.rows};
  }

  static EntryPtr make_inline_rows(const Fields& fields, std::string_view rows,
                                   absl::FunctionRef<RowsHash()> hash_of_rows);
  static EntryPtr make_large(const Fields& fields, LargeValue::Reference value);
  static EntryPtr allocate(const Fields& fields, bool large, size_t inline_bytes);
  static char* value_bytes(Entry& entry) {
    return entry.bytes() + entry.key_offset() + entry.key_size();
  }
  static void set_fields_expire(Entry& entry, bool expire) {
    const int others = entry.flags_ & ~Entry::kFieldsExpire;
    entry.flags_ = static_cast<uint8_t>(others | (expire ? Entry::kFieldsExpire : 0));
  }
  static void set_large(Entry& entry, LargeValue* value);
};

}  // namespace kvorum::storage
