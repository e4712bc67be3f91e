#include "storage/types/filter/filter_header.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numbers>

#include "storage/disk/byte_order.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

std::optional<FilterLayer> FilterLayer::plan(uint64_t capacity, double error) {
  constexpr double kLn2Squared = 0.480453013918201;  // with as many digits as Redis uses
  FilterLayer layer{
      .capacity = capacity, .error = error, .bits_per_item = -std::log(error) / kLn2Squared};
  const double bits = static_cast<double>(capacity) * layer.bits_per_item;
  if (!(bits >= 0 && bits <= 8.0 * kMaxFilterBytes)) return std::nullopt;
  layer.bytes = (std::max<uint64_t>(static_cast<uint64_t>(bits), 1) + 63) / 64 * 8;
  layer.hashes = static_cast<uint64_t>(std::ceil(layer.bits_per_item * std::numbers::ln2));
  return layer.is_valid() ? std::optional(layer) : std::nullopt;
}

bool FilterLayer::is_valid() const {
  constexpr uint64_t kMostItems = uint64_t{1} << 40;  // so that no sum or product overflows
  constexpr uint64_t kMostHashes = 1100;              // for the smallest double as the error rate
  return bytes > 0 && bytes % 8 == 0 && bytes <= kMaxFilterBytes && capacity > 0 &&
         capacity <= kMostItems && items <= kMostItems && error > 0 && error < 1 &&
         std::isfinite(bits_per_item) && hashes > 0 && hashes <= kMostHashes;
}

uint64_t FilterHeader::total(uint64_t FilterLayer::*field) const {
  uint64_t sum = 0;
  for (const FilterLayer& layer : layers) sum += layer.*field;
  return sum;
}

bool FilterHeader::has_room_for(const FilterLayer& layer) const {
  return layers.size() < kMaxFilterLayers &&
         total(&FilterLayer::bytes) + layer.bytes <= kMaxFilterBytes;
}

bool FilterHeader::is_valid() const {
  return (scales() ? expansion > 0 : options == kNonScalingFilter) &&
         expansion <= kMaxFilterExpansion && !layers.empty() && layers.size() <= kMaxFilterLayers &&
         std::ranges::all_of(layers, &FilterLayer::is_valid) &&
         total(&FilterLayer::bytes) <= kMaxFilterBytes;
}

uint64_t FilterHeader::hash() const {
  uint64_t hash = mix_hashes(options, expansion);
  for (const FilterLayer& layer : layers) {
    for (const uint64_t field :
         {layer.bytes, layer.items, layer.capacity, std::bit_cast<uint64_t>(layer.error),
          std::bit_cast<uint64_t>(layer.bits_per_item), layer.hashes})
      hash = mix_hashes(hash, field);
  }
  return hash;
}

size_t FilterHeader::encoded_bytes() const {
  constexpr size_t kFixedBytes = 20, kLayerBytes = 53;
  return kFixedBytes + kLayerBytes * layers.size();
}

void append_filter_layer(const FilterLayer& layer, std::string& out) {
  for (const uint64_t field :
       {layer.bytes, 8 * layer.bytes, layer.items, std::bit_cast<uint64_t>(layer.error),
        std::bit_cast<uint64_t>(layer.bits_per_item)})
    append_little_endian(field, out);
  append_little_endian(static_cast<uint32_t>(layer.hashes), out);
  append_little_endian(layer.capacity, out);
  out += '\0';  // the size is no power of two
}

bool take_filter_layer(std::string_view& bytes, FilterLayer& layer) {
  uint64_t bits = 0, error = 0, bits_per_item = 0;
  for (uint64_t* field : {&layer.bytes, &bits, &layer.items, &error, &bits_per_item}) {
    if (!take_little_endian(bytes, *field)) return false;
  }
  uint32_t hashes = 0;
  uint8_t power_of_two = 0;
  if (!take_little_endian(bytes, hashes) || !take_little_endian(bytes, layer.capacity) ||
      !take_little_endian(bytes, power_of_two)) {
    return false;
  }
  layer.error = std::bit_cast<double>(error);
  layer.bits_per_item = std::bit_cast<double>(bits_per_item);
  layer.hashes = hashes;
  return layer.is_valid() && bits == 8 * layer.bytes && power_of_two == 0;
}

std::string encode_filter_header(const FilterHeader& header) {
  std::string out;
  append_little_endian(header.total(&FilterLayer::items), out);
  for (const uint64_t field : {uint64_t{header.layers.size()}, header.options, header.expansion})
    append_little_endian(static_cast<uint32_t>(field), out);
  for (const FilterLayer& layer : header.layers) append_filter_layer(layer, out);
  return out;
}

std::optional<FilterHeader> decode_filter_header(std::string_view bytes) {
  uint64_t items = 0;
  uint32_t layers = 0, options = 0, expansion = 0;
  if (!take_little_endian(bytes, items) || !take_little_endian(bytes, layers) ||
      !take_little_endian(bytes, options) || !take_little_endian(bytes, expansion) ||
      layers > kMaxFilterLayers) {
    return std::nullopt;
  }
  FilterHeader header{options, expansion, std::vector<FilterLayer>(layers)};
  for (FilterLayer& layer : header.layers) {
    if (!take_filter_layer(bytes, layer)) return std::nullopt;
  }
  if (!bytes.empty() || !header.is_valid() || items != header.total(&FilterLayer::items))
    return std::nullopt;
  return header;
}

}  // namespace kvorum::storage
