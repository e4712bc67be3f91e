// A Bloom filter and its changes as bytes. A value is a row with the header, then rows with blocks
// of the bitmaps; what no block covers is zero. docs/internals/wal-format.md, "Filters", has the
// bytes. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/types/filter/filter_header.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

// The name of the first row says which kind of filter it is, so that others can share the type.
inline constexpr std::string_view kBloomFilterRow = "b";
inline constexpr size_t kFilterBlockBytes = size_t{64} << 10;

// The numbers of both are part of the record format.
enum class FilterEvent : uint8_t { kReserve = 1, kAdd = 2, kLoadChunk = 3 };
enum class FilterChange : uint8_t {
  kAddItems = 1,   // items with their sizes, which enter the last layer
  kAddLayer = 2,   // a layer
  kPutBlocks = 3,  // rows
  // Only to undo, and never in a record.
  kTakeItems = 4,  // the bits of the last layer that were set, then the number of items
  kTakeLayer = 5,
};

// A part of one layer's bitmap. The offset counts through all layers.
struct FilterBlock {
  [[nodiscard]] bool is_zero() const {
    return bytes.find_first_not_of('\0') == std::string_view::npos;
  }
  // For the filter's digest. REQUIRES: offset and size are multiples of 8.
  [[nodiscard]] uint64_t hash() const;
  // As BF.SCANDUMP gives it with these bytes.
  [[nodiscard]] uint64_t cursor() const { return offset + bytes.size() + 1; }

  uint64_t offset = 0;
  std::string_view bytes = {};
};

[[nodiscard]] inline uint64_t hash_filter_word(uint64_t offset, uint64_t word) {
  return word == 0 ? 0 : mix_hashes(word, offset);
}

void append_header_row(const FilterHeader& header, std::string& rows);
// One row for each kFilterBlockBytes.
void append_block_rows(FilterBlock block, std::string& rows);
// What both append for a whole filter.
[[nodiscard]] uint64_t filter_rows_bytes(const FilterHeader& header);

// Each takes a row from the front if it is such a one.
[[nodiscard]] std::optional<FilterHeader> take_header_row(std::string_view& rows);
[[nodiscard]] bool take_block_row(std::string_view& rows, FilterBlock& block);

// As in TypeMethods and CompoundMethods.
[[nodiscard]] bool is_filter(std::string_view rows);
[[nodiscard]] bool are_later_filter_rows(std::string_view rows);
[[nodiscard]] bool is_filter_change(std::string_view change);
[[nodiscard]] RowsHash hash_filter_rows(uint64_t seed, std::string_view rows);

}  // namespace kvorum::storage
