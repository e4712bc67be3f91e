// Fields of a hash that expire: the two changes that are about them (docs/internals/wal-format.md,
// "Collections"), and how the fields that are due are found. Nothing here knows what time it is.
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/values/row.h"

namespace kvorum::storage {

class Tree;

// The latest that Redis takes.
inline constexpr ExpiryMs kLatestFieldExpiryMs = (int64_t{1} << 46) - 1;

// The fields that expire at `until_ms` or before. If there are more than `most`: the first ones by
// expiry, then name.
struct DueFields {
  ExpiryMs until_ms = 0;
  uint64_t most = UINT64_MAX;

  [[nodiscard]] bool covers(ExpiryMs expiry_ms) const {
    return expiry_ms != 0 && expiry_ms <= until_ms;
  }
};

// Begins a CollectionChange::kExpire; names are appended behind it. 0 removes their expiry.
void begin_expire(ExpiryMs expiry_ms, std::string& change);
// A whole CollectionChange::kTakeDue.
[[nodiscard]] std::string encode_due_fields(const DueFields& due);
// Since version 12 one of these may follow it, for readers of the log that do not have the hash.
inline constexpr char kAllFieldsAreDue = 0;
inline constexpr char kNamesOfDueFields = 1;  // and then the names
// These read what the two functions write behind the kind. False if it is not there.
[[nodiscard]] bool take_field_expiry(std::string_view& change, ExpiryMs& expiry_ms);
[[nodiscard]] bool parse_due_fields(std::string_view& change, DueFields& due);

// `row`: its bytes.
[[nodiscard]] inline bool row_expires(std::string_view row) {
  return static_cast<uint8_t>(row.front()) == (row_format::kLong | row_format::kExpiryFlag);
}

// The field that expires first, of rows in one run. Its expiry is 0 if none does.
[[nodiscard]] Row first_to_expire(std::string_view rows);
[[nodiscard]] uint64_t count_due(std::string_view rows, const DueFields& due);

// A large hash has a second tree for the same questions, with the names of the fields that expire.
namespace expiry_tree {

[[nodiscard]] Tree make();
// `row`: the bytes of a field. REQUIRES: row_expires().
void add(Tree& tree, std::string_view row);
void remove(Tree& tree, std::string_view row);
// Without its value.
[[nodiscard]] Row first_to_expire(const Tree& tree);
[[nodiscard]] uint64_t count_due(const Tree& tree, const DueFields& due);
// In the order in which they expire.
[[nodiscard]] std::vector<std::string_view> due_names(const Tree& tree, const DueFields& due);

}  // namespace expiry_tree

}  // namespace kvorum::storage
