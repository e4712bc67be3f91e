// Encodings of the values in shared changes (keyspace/shared_change.h), and the size limits that
// all regions apply. Pure, any thread.
#pragma once

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/values/collection.h"
#include "storage/values/sketch.h"

namespace kvorum::storage {

inline constexpr uint64_t kMaxSharedStringBytes = uint64_t{512} << 20;
inline constexpr uint64_t kMaxSharedCollectionBytes = uint64_t{3} << 30;

// --- ChangeKind::kAdd.

// Parses an integer as INCR does: no plus sign, spaces or leading zeros, and not "-0".
[[nodiscard]] inline std::optional<int64_t> parse_counter(std::string_view text) {
  if (text.starts_with("-0") || (text.starts_with('0') && text.size() > 1)) return std::nullopt;
  return base::parse_integer<int64_t>(text);
}

class CounterText {
 public:
  explicit CounterText(int64_t number) {
    char* const begin = digits_.data();
    size_ = static_cast<size_t>(std::to_chars(begin, begin + digits_.size(), number).ptr - begin);
  }
  [[nodiscard]] std::string_view view() const { return {digits_.data(), size_}; }

 private:
  std::array<char, 20> digits_;  // enough for -2^63, sign included
  size_t size_;
};

// --- ChangeKind::kRaise. Lists HyperLogLog registers once each, by ascending index.

inline constexpr size_t kRaisedRegisterBytes = 3;

inline void append_raised_register(sketch::Mark mark, std::string& out) {
  std::array<char, kRaisedRegisterBytes> bytes;
  store_little_endian(bytes.data(), static_cast<uint16_t>(mark.index));
  bytes.back() = static_cast<char>(mark.value);
  out.append(bytes.data(), bytes.size());
}

// REQUIRES: bytes.size() >= kRaisedRegisterBytes.
[[nodiscard]] inline sketch::Mark take_raised_register(std::string_view& bytes) {
  const sketch::Mark mark{.index = load_little_endian<uint16_t>(bytes.data()),
                          .value = static_cast<uint8_t>(bytes[2])};
  bytes.remove_prefix(kRaisedRegisterBytes);
  return mark;
}

// --- Changes of collections. REQUIRES: is_change().

// The prefix of a shared list change: a CollectionChange::kExchange at rank 0 that removes nothing.
inline constexpr std::string_view kListChangeHead{"\3\0\0", 3};

[[nodiscard]] inline CollectionChange kind_of_change(std::string_view change) {
  return static_cast<CollectionChange>(change.front());
}

// Calls visit(row, encoded row) until it returns false. Returns true if all calls returned true.
template <class Visit>
bool all_rows(std::string_view rows, RowTail tail, const Visit& visit) {
  base::LongLoop loop;
  for (Row row; !rows.empty();) {
    const auto size = static_cast<size_t>(load_row(rows.data(), tail, row) - rows.data());
    if (!visit(static_cast<const Row&>(row), rows.substr(0, size))) return false;
    rows.remove_prefix(size);
    loop.step_over(size);
  }
  return true;
}

[[nodiscard]] inline bool any_row_expires(std::string_view rows, RowTail tail) {
  return !all_rows(rows, tail, [](const Row& row, std::string_view) { return row.expiry_ms == 0; });
}

}  // namespace kvorum::storage
