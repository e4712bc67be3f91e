// Entries as bytes, with everything that belongs to a key. docs/internals/snapshot-format.md has
// them. Pure functions; entries belong to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/disk/byte_range.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/entry_access.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

inline constexpr size_t kMinEncodedEntryBytes = 16;

// Appends `entry`. If its value is large and at least `reference_from` bytes long, only what comes
// before the value's bytes is appended, and the value is returned: its bytes come next.
[[nodiscard]] LargeValue::Reference encode_entry(const Entry& entry, size_t reference_from,
                                                 std::string& out);

// An encoded entry; the strings point into the bytes it was taken from.
struct EncodedEntry {
  EntryAccess::Fields fields;
  std::string_view value;
  std::string_view key_value;  // both, one after the other
  // Of a long value with rows in a file, `value` has only the first rows, and these follow. Of a
  // value without rows that was left in the file, these are all its bytes.
  ByteRange more_rows = {};

  // Reads them in runs of whole rows. If they are malformed, their source fails.
  void visit_more_rows(absl::FunctionRef<void(std::string_view)> visit) const;
  [[nodiscard]] uint64_t hash(uint64_t hash_seed) const;
  // The effect that makes it. REQUIRES: there are no more rows.
  [[nodiscard]] Effect as_set(int database) const {
    return {.database = database,
            .type = fields.type,
            .raw = fields.raw,
            .key = fields.key,
            .value = value,
            .expiry_ms = fields.expiry_ms};
  }
};

// Takes one entry from the front of `bytes`. False if the bytes are not one; trusts no length.
[[nodiscard]] bool take_entry(std::string_view& bytes, EncodedEntry& entry);
// The same from a file. The strings point into `buffer`. After false, the source has failed.
// A value without rows that is longer than `most_bytes` is left in the file, and can only be
// hashed.
[[nodiscard]] bool take_entry(ByteRange& bytes, EncodedEntry& entry, std::string& buffer,
                              uint64_t most_bytes = UINT64_MAX);

// An encoded entry whose key and value have not been read.
struct EntryRanges {
  ValueType type = ValueType::kString;
  ExpiryMs expiry_ms = 0;
  ByteRange key, value;
};
// False, and the source fails, if the bytes are no entry. Does not check the rows of the value.
[[nodiscard]] bool take_entry(ByteRange& bytes, EntryRanges& entry);

}  // namespace kvorum::storage
