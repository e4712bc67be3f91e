// An element of a collection as bytes: the same in the log, in snapshots and in memory. A row is a
// name, and behind it what the type adds: a hash the field's value, a sorted set the score, a set
// and a list nothing. docs/internals/wal-format.md, "Rows", has the bytes. Pure functions, any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

#include "storage/disk/byte_order.h"
#include "storage/values/value_type.h"

namespace kvorum::storage {

// What is behind the names of a collection's rows.
enum class RowTail : uint8_t { kNothing, kValue, kScore };

struct Row {
  std::string_view name = {};
  std::string_view value = {};  // RowTail::kValue
  double score = 0;             // RowTail::kScore
  ExpiryMs expiry_ms = 0;       // of this element alone; 0: none
};

namespace row_format {

// The first byte is the length of a short name, or kLong and flags: then the length follows.
inline constexpr uint8_t kLong = 0xf0;
inline constexpr uint8_t kExpiryFlag = 0x01;
// Kept free for a stamp of each element, which regions that all take writes will need: 0x02.

// As take_varint, of bytes that are known to be right.
inline const char* load_varint(const char* from, uint64_t& value) {
  value = static_cast<uint8_t>(*from);
  if (value < 0x80) return from + 1;
  value &= 0x7f;
  for (int shift = 7;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*++from);
    value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return from + 1;
  }
}

// The head of a row is what stands before its name.
inline constexpr size_t kMaxHeadBytes = 1 + kMaxVarintBytes + sizeof(ExpiryMs);

[[nodiscard]] inline bool is_long(const Row& row) {
  return row.name.size() >= kLong || row.expiry_ms != 0;
}

[[nodiscard]] inline size_t head_bytes(const Row& row) {
  if (!is_long(row)) return 1;
  return 1 + varint_size(row.name.size()) + (row.expiry_ms != 0 ? sizeof(row.expiry_ms) : 0);
}

// Returns the byte behind it.
inline char* store_head(char* to, const Row& row) {
  if (!is_long(row)) {
    *to = static_cast<char>(row.name.size());
    return to + 1;
  }
  *to = static_cast<char>(kLong | (row.expiry_ms != 0 ? kExpiryFlag : 0));
  to = store_varint(to + 1, row.name.size());
  if (row.expiry_ms == 0) return to;
  store_little_endian(to, row.expiry_ms);
  return to + sizeof(row.expiry_ms);
}

}  // namespace row_format

// Reads the row at `from`, which is known to be one. Returns the byte behind it.
[[gnu::always_inline]] inline const char* load_row(const char* from, RowTail tail, Row& row) {
  uint64_t size = static_cast<uint8_t>(*from++);
  row.expiry_ms = 0;
  if (size >= row_format::kLong) [[unlikely]] {
    const auto flags = static_cast<uint8_t>(size);
    from = row_format::load_varint(from, size);
    if ((flags & row_format::kExpiryFlag) != 0) {
      row.expiry_ms = load_little_endian<ExpiryMs>(from);
      from += sizeof(ExpiryMs);
    }
  }
  row.name = {from, size};
  from += size;
  switch (tail) {
    case RowTail::kNothing:
      return from;
    case RowTail::kValue:
      from = row_format::load_varint(from, size);
      row.value = {from, size};
      return from + size;
    case RowTail::kScore:
      std::memcpy(&row.score, from, sizeof(row.score));
      return from + sizeof(row.score);
  }
  return from;
}

// Takes a row from the front of `bytes`. False if they are none: cut short, lengths written in more
// bytes than they need, unknown flags, an expiry of 0, or a score that is no number.
[[nodiscard]] bool take_row(std::string_view& bytes, RowTail tail, Row& row);

[[nodiscard]] size_t row_bytes(const Row& row, RowTail tail);
void append_row(const Row& row, RowTail tail, std::string& out);
// Makes 0 of each score -0, in the rows of a sorted set that begin at the byte `first`.
void clear_signs_of_zeros(std::string& rows, size_t first);

}  // namespace kvorum::storage
