// Finds the parts of a row (row.h) without reading them: each may have hundreds of megabytes.
// Thread: as ByteRange.
#pragma once

#include "storage/disk/byte_range.h"
#include "storage/values/row.h"

namespace kvorum::storage {

struct RowRanges {
  ByteRange name;
  ByteRange tail;  // the value, the bytes of the score, or nothing
  ExpiryMs expiry_ms = 0;
};

// False at the end of `rows`, or if their source has failed. A malformed row makes it fail.
[[nodiscard]] inline bool take_row(ByteRange& rows, RowTail tail, RowRanges& row) {
  const std::string_view head = rows.view(row_format::kMaxHeadBytes);
  if (head.empty()) return false;
  std::string_view rest = head.substr(1);
  const auto first = static_cast<uint8_t>(head.front());
  uint64_t size = first;
  row.expiry_ms = 0;
  if (first >= row_format::kLong) {
    const bool expires = first == (row_format::kLong | row_format::kExpiryFlag);
    const bool taken = take_varint(rest, size) && (expires ? take_little_endian(rest, row.expiry_ms)
                                                           : first == row_format::kLong);
    if (!taken) return rows.malformed();
  }
  rows.take(head.size() - rest.size());
  if (!rows.take_exactly(size, row.name)) return false;
  if (tail == RowTail::kValue) return rows.take_sized(row.tail);
  return rows.take_exactly(tail == RowTail::kScore ? sizeof(double) : 0, row.tail);
}

}  // namespace kvorum::storage
