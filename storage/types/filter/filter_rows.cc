#include "storage/types/filter/filter_rows.h"

#include "storage/disk/sized_bytes.h"
#include "storage/values/row.h"

namespace kvorum::storage {

uint64_t FilterBlock::hash() const {
  uint64_t sum = 0;
  for (size_t at = 0; at < bytes.size(); at += 8)
    sum += hash_filter_word(offset + at, load_little_endian<uint64_t>(bytes.data() + at));
  return sum;
}

void append_header_row(const FilterHeader& header, std::string& rows) {
  append_row({.name = kBloomFilterRow, .value = encode_filter_header(header)}, RowTail::kValue,
             rows);
}

void append_block_rows(FilterBlock block, std::string& rows) {
  base::LongLoop loop;
  for (size_t at = 0; at < block.bytes.size(); at += kFilterBlockBytes) {
    std::string name;
    append_little_endian(static_cast<uint32_t>(block.offset + at), name);
    append_row({.name = name, .value = block.bytes.substr(at, kFilterBlockBytes)}, RowTail::kValue,
               rows);
    loop.step_over(kFilterBlockBytes);
  }
}

uint64_t filter_rows_bytes(const FilterHeader& header) {
  const auto row = [](uint64_t name, uint64_t value) {
    return 1 + name + varint_size(value) + value;
  };
  uint64_t bytes = row(kBloomFilterRow.size(), header.encoded_bytes());
  for (const FilterLayer& layer : header.layers) {
    bytes += layer.bytes / kFilterBlockBytes * row(sizeof(uint32_t), kFilterBlockBytes);
    if (const uint64_t rest = layer.bytes % kFilterBlockBytes) bytes += row(sizeof(uint32_t), rest);
  }
  return bytes;
}

std::optional<FilterHeader> take_header_row(std::string_view& rows) {
  std::string_view rest = rows;
  Row row;
  if (!take_row(rest, RowTail::kValue, row) || row.name != kBloomFilterRow) return std::nullopt;
  rows = rest;
  return decode_filter_header(row.value);
}

bool take_block_row(std::string_view& rows, FilterBlock& block) {
  std::string_view rest = rows;
  Row row;
  if (!take_row(rest, RowTail::kValue, row) || row.name.size() != sizeof(uint32_t) ||
      row.value.empty() || row.value.size() > kFilterBlockBytes) {
    return false;
  }
  block = {load_little_endian<uint32_t>(row.name.data()), row.value};
  rows = rest;
  return true;
}

bool is_filter(std::string_view rows) {
  return take_header_row(rows).has_value() && are_later_filter_rows(rows);
}

bool are_later_filter_rows(std::string_view rows) {
  for (FilterBlock block; take_block_row(rows, block);) {
    if (block.offset % 8 != 0 || block.bytes.size() % 8 != 0) return false;
  }
  return rows.empty();
}

bool is_filter_change(std::string_view change) {
  if (change.size() < 2) return false;
  const auto kind = static_cast<FilterChange>(change.front());
  change.remove_prefix(1);
  if (kind == FilterChange::kAddLayer) {
    FilterLayer layer;
    return take_filter_layer(change, layer) && change.empty();
  }
  std::string_view item;
  FilterBlock block;
  while (!change.empty()) {
    const bool taken = kind == FilterChange::kAddItems
                           ? take_sized(change, item)
                           : kind == FilterChange::kPutBlocks && take_block_row(change, block);
    if (!taken) return false;
  }
  return true;
}

RowsHash hash_filter_rows(uint64_t /*seed*/, std::string_view rows) {
  RowsHash result;
  if (const auto header = take_header_row(rows))
    result = {header->hash(), header->total(&FilterLayer::items)};
  for (FilterBlock block; take_block_row(rows, block);) result.hash += block.hash();
  return result;
}

}  // namespace kvorum::storage
