#include "storage/snapshot/snapshot_entry.h"

#include "base/check.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"
#include "storage/values/row_runs.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

namespace {

constexpr size_t kHeaderBytes = kMinEncodedEntryBytes;
constexpr uint8_t kTypeMask = 0x0f;
constexpr uint8_t kRaw = 0x10;
constexpr uint8_t kHasExpiry = 0x20;
constexpr uint8_t kLongKey = 0xff;
constexpr size_t kMaxHeadBytes = kHeaderBytes + sizeof(ExpiryMs) + sizeof(uint32_t);

// Takes what stands before the key.
bool take_entry_head(std::string_view& bytes, EntryAccess::Fields& fields, uint32_t& key_bytes,
                     uint32_t& value_bytes) {
  if (bytes.size() < kHeaderBytes) return false;
  const char* head = bytes.data();
  bytes.remove_prefix(kHeaderBytes);
  const auto flags = static_cast<uint8_t>(head[10]);
  if ((flags & ~(kTypeMask | kRaw | kHasExpiry)) != 0) return false;
  key_bytes = static_cast<uint8_t>(head[11]);
  value_bytes = load_little_endian<uint32_t>(head + 12);
  fields.stamp = {Hlc{load_little_endian<uint64_t>(head)},
                  NodeId{load_little_endian<uint16_t>(head + 8)}};
  fields.type = static_cast<ValueType>(flags & kTypeMask);
  fields.raw = (flags & kRaw) != 0;
  fields.expiry_ms = 0;
  if ((flags & kHasExpiry) != 0) {
    if (!take_little_endian(bytes, fields.expiry_ms) || fields.expiry_ms == 0) return false;
  }
  return key_bytes != kLongKey || (take_little_endian(bytes, key_bytes) && key_bytes >= kLongKey);
}

RowsHash hash_some_rows(ValueType type, uint64_t seed, std::string_view rows) {
  return is_built_in(type) ? hash_rows(type, seed, rows)
                           : methods_of(type).compound->hash_rows(seed, rows);
}

// Like hash_chunks() of the whole value.
uint64_t hash_in_file(ByteRange value) {
  uint64_t sum = 0;
  for (uint64_t number = 1; !value.empty(); ++number)
    sum += hash_long(value.take(kValueChunkBytes).view(), number);
  return sum;
}

}  // namespace

LargeValue::Reference encode_entry(const Entry& entry, size_t reference_from, std::string& out) {
  const std::string_view key = entry.key();
  const uint64_t value_bytes = entry.value_bytes();
  const ExpiryMs expiry_ms = entry.expiry_ms();
  const Stamp stamp = entry.stamp();
  const bool long_key = key.size() >= kLongKey;
  CHECK(value_bytes <= UINT32_MAX);

  char head[kMaxHeadBytes];
  store_little_endian(head, stamp.hlc.value());
  store_little_endian(head + 8, stamp.origin.value());
  head[10] = static_cast<char>(static_cast<uint8_t>(entry.type()) | (entry.raw() ? kRaw : 0) |
                               (expiry_ms != 0 ? kHasExpiry : 0));
  head[11] = static_cast<char>(long_key ? kLongKey : key.size());
  store_little_endian(head + 12, static_cast<uint32_t>(value_bytes));
  char* end = head + kHeaderBytes;
  if (expiry_ms != 0) {
    store_little_endian(end, expiry_ms);
    end += sizeof(expiry_ms);
  }
  if (long_key) {
    store_little_endian(end, static_cast<uint32_t>(key.size()));
    end += sizeof(uint32_t);
  }
  out.append(head, static_cast<size_t>(end - head));
  if (!EntryAccess::is_large(entry)) {
    out.append(key.data(), key.size() + value_bytes);  // they lie next to each other
    return nullptr;
  }
  out += key;
  LargeValue& value = *EntryAccess::large(entry);
  if (value_bytes >= reference_from) return value.share();
  value.visit_encoded([&out](std::string_view piece) { out += piece; });
  return nullptr;
}

bool take_entry(std::string_view& bytes, EncodedEntry& entry) {
  std::string_view rest = bytes;
  uint32_t key_bytes = 0, value_bytes = 0;
  if (!take_entry_head(rest, entry.fields, key_bytes, value_bytes) ||
      !take_bytes(rest, uint64_t{key_bytes} + value_bytes, entry.key_value)) {
    return false;
  }
  entry.fields.key = entry.key_value.substr(0, key_bytes);
  entry.value = entry.key_value.substr(key_bytes);
  if (!is_value(entry.fields.type, entry.value)) return false;
  bytes = rest;
  return true;
}

bool take_entry(ByteRange& bytes, EntryRanges& entry) {
  const std::string_view head = bytes.view(kMaxHeadBytes);
  std::string_view rest = head;
  EntryAccess::Fields fields;
  uint32_t key_bytes = 0, value_bytes = 0;
  if (!take_entry_head(rest, fields, key_bytes, value_bytes) || !is_known(fields.type)) {
    return bytes.malformed();
  }
  bytes.take(head.size() - rest.size());
  entry.type = fields.type;
  entry.expiry_ms = fields.expiry_ms;
  return bytes.take_exactly(key_bytes, entry.key) && bytes.take_exactly(value_bytes, entry.value);
}

bool take_entry(ByteRange& bytes, EncodedEntry& entry, std::string& buffer, uint64_t most_bytes) {
  std::string_view head = bytes.view(kMaxHeadBytes);
  uint32_t key_bytes = 0, value_bytes = 0;
  EntryRanges ranges;
  if (!take_entry_head(head, entry.fields, key_bytes, value_bytes) || !take_entry(bytes, ranges)) {
    return bytes.malformed();
  }
  entry.more_rows = ranges.value;
  const bool is_left = !has_rows(ranges.type) && value_bytes > most_bytes;
  const ByteRange value = !has_rows(ranges.type) ? entry.more_rows.take(is_left ? 0 : value_bytes)
                                                 : take_some_rows(entry.more_rows, ranges.type);
  buffer.clear();
  append_range(ranges.key, buffer);
  append_range(value, buffer);
  if (buffer.size() != key_bytes + value.size()) return bytes.malformed();
  entry.key_value = buffer;
  entry.fields.key = entry.key_value.substr(0, key_bytes);
  entry.value = entry.key_value.substr(key_bytes);
  return is_left || is_value(ranges.type, entry.value) || bytes.malformed();
}

void EncodedEntry::visit_more_rows(absl::FunctionRef<void(std::string_view)> visit) const {
  RowRuns runs(fields.type, more_rows, /*are_later=*/true);
  for (std::string_view rows; !(rows = runs.next()).empty();) visit(rows);
}

uint64_t EncodedEntry::hash(uint64_t hash_seed) const {
  const EntryTraits traits{fields.stamp, fields.expiry_ms, fields.type, fields.raw,
                           fields.key.size()};
  if (has_rows(fields.type)) {
    RowsHash rows = hash_some_rows(fields.type, hash_seed, value);
    visit_more_rows([&](std::string_view more) {
      rows = joined(fields.type, rows, hash_some_rows(fields.type, hash_seed, more));
    });
    return hash_large_entry(traits, fields.key, rows.hash, rows.rows, hash_seed);
  }
  if (!more_rows.empty())
    return hash_large_entry(traits, fields.key, hash_in_file(more_rows), more_rows.size(),
                            hash_seed);
  if (value.size() <= kMaxInlineValueBytes) return hash_small_entry(traits, key_value, hash_seed);
  return hash_large_entry(traits, fields.key, hash_chunks(value, 0, value.size()), value.size(),
                          hash_seed);
}

}  // namespace kvorum::storage
