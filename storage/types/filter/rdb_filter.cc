#include "storage/types/filter/rdb_filter.h"

#include "storage/rdb/rdb_module.h"
#include "storage/rdb/rdb_skip.h"
#include "storage/rdb/rdb_value.h"
#include "storage/types/filter/filter_rows.h"
#include "storage/values/row_ranges.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kFilterModuleId = rdb_module::id_of("MBbloom--", 4);

bool skip_filter(RdbInput& input, std::string_view what, RdbValue& value) {
  value.bytes.clear();
  value.unsupported = what;
  return skip_module_parts(input);
}

}  // namespace

bool is_rdb_filter(RdbTag tag) { return tag.module_id == kFilterModuleId; }

bool take_rdb_filter(RdbInput& input, RdbTag /*tag*/, uint64_t max_bytes, RdbValue& value) {
  constexpr std::string_view kOld = "a Bloom filter with the options of an old RedisBloom";
  constexpr std::string_view kLarge = "a Bloom filter of more than 3 GiB or 1024 layers";
  constexpr std::string_view kDamaged = "a Bloom filter whose sizes do not agree";
  const auto take = [&input](auto&... parts) { return (rdb_module::take(input, parts) && ...); };
  FilterHeader header;
  uint64_t items = 0, layers = 0;
  if (!take(items, layers, header.options, header.expansion)) return false;
  if (!header.scales() && header.options != kNonScalingFilter)
    return skip_filter(input, kOld, value);
  if (layers > kMaxFilterLayers) return skip_filter(input, kLarge, value);
  // The header is complete only after the last bitmap, so one of its size keeps its place.
  append_header_row({.layers = std::vector<FilterLayer>(layers)}, value.bytes);
  while (header.layers.size() < layers) {
    FilterLayer layer;
    uint64_t bits = 0, power_of_two = 0;
    if (!take(layer.capacity, layer.error, layer.hashes, layer.bits_per_item, bits, power_of_two))
      return false;
    if (power_of_two != 0 || bits % 64 != 0) return skip_filter(input, kOld, value);
    layer.bytes = bits / 8;
    if (!header.has_room_for(layer)) return skip_filter(input, kLarge, value);
    FilterBlock block{header.total(&FilterLayer::bytes)};
    header.layers.push_back(layer);
    if (filter_rows_bytes(header) > max_bytes) return input.refuse(kRdbValueTooLarge);
    if (!take(block.bytes)) return false;
    if (block.bytes.size() != layer.bytes) return input.refuse(kDamaged);
    append_block_rows(block, value.bytes);
    if (!take(header.layers.back().items)) return false;
  }
  if (!header.is_valid() || items != header.total(&FilterLayer::items))
    return input.refuse(kDamaged);
  std::string first_row;
  append_header_row(header, first_row);
  value.bytes.replace(0, first_row.size(), first_row);
  return rdb_module::expect(input, rdb_module::kEnd);
}

// A snapshot has all blocks, in order.
base::Steps write_rdb_filter(ByteRange rows, RdbTarget /*target*/, std::string& out) {
  using rdb_module::append_double, rdb_module::append_unsigned;
  RowRanges row;
  std::optional<FilterHeader> header;
  if (take_row(rows, RowTail::kValue, row))
    header = decode_filter_header(row.tail.view(kFilterBlockBytes));
  if (!header.has_value()) {
    rows.malformed();
    co_return;
  }
  append_rdb_length(kFilterModuleId, out);
  append_unsigned(header->total(&FilterLayer::items), out);
  append_unsigned(header->layers.size(), out);
  append_unsigned(header->options, out);
  append_unsigned(header->expansion, out);
  for (const FilterLayer& layer : header->layers) {
    append_unsigned(layer.capacity, out);
    append_double(layer.error, out);
    append_unsigned(layer.hashes, out);
    append_double(layer.bits_per_item, out);
    append_unsigned(8 * layer.bytes, out);
    append_unsigned(0, out);
    append_rdb_length(rdb_module::kString, out);
    append_rdb_length(layer.bytes, out);
    for (uint64_t left = layer.bytes; left > 0; left -= row.tail.size()) {
      if (!take_row(rows, RowTail::kValue, row) || row.tail.size() > left) {
        rows.malformed();
        co_return;
      }
      co_await write_rdb_bytes(row.tail, out);
    }
    append_unsigned(layer.items, out);
  }
  append_rdb_length(rdb_module::kEnd, out);
}

}  // namespace kvorum::storage
