#include "storage/values/row.h"

#include <cmath>

#include "base/long_work.h"
#include "storage/disk/sized_bytes.h"

namespace kvorum::storage {

using row_format::kExpiryFlag;
using row_format::kLong;

namespace {

bool take_long_head(std::string_view& bytes, uint8_t flags, uint64_t& size, ExpiryMs& expiry_ms) {
  if ((flags & ~(kLong | kExpiryFlag)) != 0 || !take_varint(bytes, size)) return false;
  if ((flags & kExpiryFlag) == 0) return size >= kLong;
  return take_little_endian(bytes, expiry_ms) && expiry_ms != 0;
}

bool take_tail(std::string_view& bytes, RowTail tail, Row& row) {
  switch (tail) {
    case RowTail::kNothing:
      return true;
    case RowTail::kValue:
      return take_sized(bytes, row.value);
    case RowTail::kScore:
      if (bytes.size() < sizeof(row.score)) return false;
      std::memcpy(&row.score, bytes.data(), sizeof(row.score));
      bytes.remove_prefix(sizeof(row.score));
      return !std::isnan(row.score);
  }
  return false;
}

}  // namespace

bool take_row(std::string_view& bytes, RowTail tail, Row& row) {
  if (bytes.empty()) return false;
  std::string_view rest = bytes.substr(1);
  uint64_t size = static_cast<uint8_t>(bytes.front());
  row = Row();
  if (size >= kLong && !take_long_head(rest, static_cast<uint8_t>(size), size, row.expiry_ms)) {
    return false;
  }
  if (!take_bytes(rest, size, row.name) || !take_tail(rest, tail, row)) return false;
  bytes = rest;
  return true;
}

size_t row_bytes(const Row& row, RowTail tail) {
  size_t bytes = row_format::head_bytes(row) + row.name.size();
  if (tail == RowTail::kValue) bytes += varint_size(row.value.size()) + row.value.size();
  if (tail == RowTail::kScore) bytes += sizeof(row.score);
  return bytes;
}

void append_row(const Row& row, RowTail tail, std::string& out) {
  // A short row is appended at once: `out` is often new, and would grow for each piece.
  constexpr size_t kShortBytes = 256;
  char bytes[row_format::kMaxHeadBytes + kShortBytes + kMaxVarintBytes];
  const bool is_short = row.name.size() + row.value.size() <= kShortBytes;
  char* end = row_format::store_head(bytes, row);
  const auto add = [&](std::string_view text) {
    if (is_short) {
      end += text.copy(end, text.size());
      return;
    }
    out.append(bytes, static_cast<size_t>(end - bytes));
    base::append_long(out, text);
    end = bytes;
  };
  add(row.name);
  if (tail == RowTail::kValue) {
    end = store_varint(end, row.value.size());
    add(row.value);
  } else if (tail == RowTail::kScore) {
    std::memcpy(end, &row.score, sizeof(row.score));
    end += sizeof(row.score);
  }
  base::append_long(out, {bytes, end});
}

void clear_signs_of_zeros(std::string& rows, size_t first) {
  base::LongLoop loop;
  for (size_t at = first; at < rows.size(); loop.step()) {
    Row row;
    at = static_cast<size_t>(load_row(&rows[at], RowTail::kScore, row) - rows.data());
    if (row.score == 0) std::memset(&rows[at - sizeof(row.score)], 0, sizeof(row.score));
  }
}

}  // namespace kvorum::storage
