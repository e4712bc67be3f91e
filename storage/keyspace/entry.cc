#include "storage/keyspace/entry.h"

#include <cstring>
#include <new>
#include <utility>

#include "base/check.h"
#include "storage/keyspace/entry_access.h"
#include "storage/values/inline_rows.h"
#include "storage/values/relocation.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

void EntryDeleter::operator()(Entry* entry) const {
  const size_t size = entry->allocated_bytes();
  if (entry->is_large()) EntryAccess::drop_large(*entry);
  ::operator delete(entry, EntryPool::block_bytes(size));
}

ElementsByName Entry::elements_by_name(uint64_t hash_seed) const {
  if (is_large()) return static_cast<const Collection*>(large())->by_name();
  return inline_elements(type(), hash_seed, inline_value());
}

Elements Entry::elements(uint64_t hash_seed) const {
  if (is_large()) return static_cast<const Collection*>(large())->elements();
  return inline_elements(type(), hash_seed, inline_value(), has_kept_hash() ? kept_hash().rows : 0);
}

ExpiryMs Entry::first_field_expiry_ms() const {
  if (!is_large()) return first_to_expire(inline_value()).expiry_ms;
  const Tree& expiring = static_cast<const Collection*>(large())->expiring_fields();
  return expiry_tree::first_to_expire(expiring).expiry_ms;
}

uint64_t Entry::count_due_fields(const DueFields& due) const {
  if (!is_large()) return count_due(inline_value(), due);
  return expiry_tree::count_due(static_cast<const Collection*>(large())->expiring_fields(), due);
}

bool Entry::all_fields_due(const DueFields& due) const {
  const uint64_t count = count_due_fields(due);
  return count != 0 && count == elements(/*hash_seed=*/0).size();
}

EntryPtr EntryAccess::allocate(const Fields& fields, bool large, size_t inline_bytes) {
  const size_t key_size = fields.key.size();
  const bool long_key = key_size >= Entry::kLongKey;
  CHECK(key_size <= UINT32_MAX);
  const size_t size = Entry::kHeaderBytes + (fields.expiry_ms != 0 ? sizeof(ExpiryMs) : 0) +
                      (large ? Entry::kPointerBytes : 0) + (long_key ? sizeof(uint32_t) : 0) +
                      key_size + inline_bytes;
  void* block = fields.pool != nullptr ? fields.pool->allocate(size)
                                       : ::operator new(EntryPool::block_bytes(size));
  EntryPtr entry(new (block) Entry);
  entry->hlc_ = fields.stamp.hlc.value();
  entry->origin_ = fields.stamp.origin.value();
  entry->flags_ = static_cast<uint8_t>(fields.type) | (fields.raw ? Entry::kRaw : 0) |
                  (fields.expiry_ms != 0 ? Entry::kHasExpiry : 0) | (large ? Entry::kLarge : 0);
  entry->key_length_ = (long_key ? Entry::kLongKey : key_size) & Entry::kLongKey;
  entry->length_and_access_ = static_cast<uint32_t>(inline_bytes);

  char* to = entry->bytes() + Entry::kHeaderBytes;
  if (fields.expiry_ms != 0) {
    std::memcpy(to, &fields.expiry_ms, sizeof(fields.expiry_ms));
    to += sizeof(fields.expiry_ms);
  }
  if (large) to += Entry::kPointerBytes;
  if (long_key) {
    const auto length = static_cast<uint32_t>(key_size);
    std::memcpy(to, &length, sizeof(length));
    to += sizeof(length);
  }
  if (key_size != 0) std::memcpy(to, fields.key.data(), key_size);
  return entry;
}

void EntryAccess::set_large(Entry& entry, LargeValue* value) {
  std::memcpy(entry.bytes() + entry.large_offset(), &value, Entry::kPointerBytes);
}

[[gnu::flatten]] EntryPtr EntryAccess::make(const Fields& fields, std::string_view value) {
  if (value.size() > kMaxInlineValueBytes) return make_large(fields, LargeString::create(value));
  EntryPtr entry = allocate(fields, false, value.size());
  if (!value.empty()) std::memcpy(value_bytes(*entry), value.data(), value.size());
  return entry;
}

EntryPtr EntryAccess::make_of_type(const Fields& fields, std::string_view encoded,
                                   uint64_t hash_seed, Collection::Dropped dropped) {
  if (!has_rows(fields.type)) return make(fields, encoded);
  if (!is_built_in(fields.type)) {
    auto value = methods_of(fields.type).compound->create(hash_seed, encoded, dropped);
    return value == nullptr ? nullptr : make_large(fields, std::move(value));
  }
  return make_collection(fields, Collection::create_checked(fields.type, hash_seed, encoded,
                                                            std::move(dropped), fields.raw));
}

EntryPtr EntryAccess::make_collection(const Fields& fields, Collection::Reference collection) {
  const std::string_view run = collection->only_run();
  const bool fields_expire = collection->fields_expire();
  const bool large = run.empty() || run.size() > kMaxInlineRows;
  EntryPtr entry =
      large ? make_large(fields, std::move(collection)) : make_inline_rows(fields, run, [&] {
        return RowsHash{collection->hash(), collection->size()};
      });
  set_fields_expire(*entry, fields_expire);
  return entry;
}

EntryPtr EntryAccess::make_changed(const Fields& fields, const Entry* old, std::string_view change,
                                   uint64_t hash_seed, const Collection::Dropped& dropped) {
  const std::string_view rows = old == nullptr ? std::string_view() : old->inline_value();
  InlineRows few(fields.type, hash_seed, rows);
  if (old != nullptr && old->has_kept_hash()) few.keep_hash(hash_inline_rows(*old, hash_seed));
  if (few.change(change)) {
    if (few.rows().empty()) return nullptr;
    EntryPtr entry = make_inline_rows(fields, few.rows(), [&] { return few.hash(); });
    const bool may_expire = few.wrote_expiry() || (old != nullptr && old->fields_expire());
    if (may_expire && fields.type == ValueType::kHash) {
      set_fields_expire(*entry, first_to_expire(few.rows()).expiry_ms != 0);
    }
    return entry;
  }
  auto collection = Collection::create(fields.type, hash_seed, rows, dropped, fields.raw);
  collection->change(change, nullptr);
  return collection->size() == 0 ? nullptr : make_collection(fields, std::move(collection));
}

EntryPtr EntryAccess::make_inline_rows(const Fields& fields, std::string_view rows,
                                       absl::FunctionRef<RowsHash()> hash_of_rows) {
  static_assert(kMaxInlineRows <= UINT16_MAX);
  if (rows.size() <= Entry::kMaxRowBytesWithoutHash) return make(fields, rows);
  const RowsHash hash = hash_of_rows();
  const Entry::KeptHash kept{hash.hash, static_cast<uint16_t>(hash.rows)};
  EntryPtr entry = allocate(fields, false, rows.size() + sizeof(kept));
  std::memcpy(value_bytes(*entry), rows.data(), rows.size());
  std::memcpy(value_bytes(*entry) + rows.size(), &kept, sizeof(kept));
  return entry;
}

EntryPtr EntryAccess::make_large(const Fields& fields, LargeValue::Reference value) {
  EntryPtr entry = allocate(fields, true, 0);
  set_large(*entry, value.release());
  return entry;
}

EntryPtr EntryAccess::make_spliced(const Fields& fields, const Splice& splice) {
  if (splice.length > kMaxInlineValueBytes) {
    return make_large(fields, LargeString::create_spliced(splice.old, splice.offset, splice.bytes,
                                                          splice.length));
  }
  const std::string_view old = splice.old.substr(0, splice.length);
  EntryPtr entry = allocate(fields, false, splice.length);
  char* value = value_bytes(*entry);
  if (!old.empty()) std::memcpy(value, old.data(), old.size());
  std::memset(value + old.size(), 0, splice.length - old.size());
  if (!splice.bytes.empty()) {
    std::memcpy(value + splice.offset, splice.bytes.data(), splice.bytes.size());
  }
  return entry;
}

EntryPtr EntryAccess::make_sharing(const Entry& from, std::string_view key, ExpiryMs expiry_ms,
                                   Stamp stamp, EntryPool* pool) {
  const Fields fields{key, from.type(), from.raw(), expiry_ms, stamp, pool};
  EntryPtr entry = from.is_large() ? make_large(fields, from.large()->share())
                                   : make(fields, from.inline_value_and_hash());
  set_fields_expire(*entry, from.fields_expire());
  return entry;
}

void EntryAccess::drop_large(Entry& entry) {
  const LargeValue::Reference released(entry.large());
  set_large(entry, nullptr);
}

void EntryAccess::share_large(Entry& entry, const Entry& from) {
  CHECK(entry.large() == nullptr && from.is_large());
  set_large(entry, from.large()->share().release());
}

LargeValue& EntryAccess::writable_large(Entry& entry) {
  if (entry.large()->shared()) {
    LargeValue::Reference copy = entry.large()->clone();
    drop_large(entry);
    set_large(entry, copy.release());
  }
  return *entry.large();
}

uint64_t EntryAccess::relocate_value(Entry& entry, uint64_t cursor, Relocation& relocation) {
  if (!entry.is_large() || entry.large()->shared()) return 0;
  if (LargeValue::Reference moved = cursor == 0 ? entry.large()->relocate(relocation) : nullptr) {
    drop_large(entry);
    set_large(entry, moved.release());
  }
  return entry.large()->relocate_parts(cursor, relocation);
}

EntryPtr EntryAccess::copy_to_relocate(const Entry& entry, Relocation& relocation) {
  const size_t size = entry.allocated_bytes();
  if (!relocation.wants(&entry, allocation_bytes(size))) return nullptr;
  EntryPtr copy(new (::operator new(EntryPool::block_bytes(size))) Entry);
  std::memcpy(copy->bytes(), entry.bytes(), size);
  if (entry.is_large()) set_large(*copy, entry.large()->share().release());
  return copy;
}

void EntryAccess::restamp(Entry& entry, Stamp stamp, bool raw) {
  entry.hlc_ = stamp.hlc.value();
  entry.origin_ = stamp.origin.value();
  // Clients were told that the old value has expired, not the new one.
  entry.told_expired_ = 0;
  const int kept = entry.flags_ & ~Entry::kRaw;
  entry.flags_ = static_cast<uint8_t>(kept | (raw ? Entry::kRaw : 0));
  if (entry.type() == ValueType::kHash) {
    set_fields_expire(entry, static_cast<const Collection*>(entry.large())->fields_expire());
  }
}

}  // namespace kvorum::storage
