#include "tests/support/filter_model.h"

#include "base/check.h"
#include "storage/disk/sized_bytes.h"
#include "storage/types/filter/filter.h"

namespace kvorum::storage {
namespace {

void put_model_blocks(std::string_view rows, std::string& bitmap) {
  for (FilterBlock block; take_block_row(rows, block);)
    bitmap.replace(block.offset, block.bytes.size(), block.bytes);
}

void change_model_filter(std::string_view change, FilterHeader& header, std::string& bitmap) {
  const auto kind = static_cast<FilterChange>(change.front());
  change.remove_prefix(1);
  if (kind == FilterChange::kPutBlocks) return put_model_blocks(change, bitmap);
  if (kind == FilterChange::kAddLayer) {
    CHECK(take_filter_layer(change, header.layers.emplace_back()));
    return bitmap.resize(header.total(&FilterLayer::bytes));
  }
  FilterLayer& last = header.layers.back();
  for (std::string_view item; take_sized(change, item); ++last.items) {
    for (uint64_t i = 0; i < last.hashes; ++i) {
      const uint32_t bit = FilterItem(item).bit(last, i);
      char& byte = bitmap[bitmap.size() - last.bytes + bit / 8];
      byte = static_cast<char>(byte | 1 << bit % 8);
    }
  }
}

}  // namespace

std::string model_filter_rows(std::string_view rows, std::string_view change) {
  FilterHeader header = take_header_row(rows).value();
  std::string bitmap(header.total(&FilterLayer::bytes), '\0');
  put_model_blocks(rows, bitmap);
  if (!change.empty()) change_model_filter(change, header, bitmap);
  std::string all;
  append_header_row(header, all);
  uint64_t offset = 0;
  for (const FilterLayer& layer : header.layers) {
    append_block_rows({offset, std::string_view(bitmap).substr(offset, layer.bytes)}, all);
    offset += layer.bytes;
  }
  return all;
}

}  // namespace kvorum::storage
