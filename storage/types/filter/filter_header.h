// The sizes and counts of a Bloom filter, in the bytes that Redis's BF.SCANDUMP gives first. A
// filter grows by layers, each a bitmap of its own. Pure, any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::storage {

// Of all bitmaps together. It is the limit of every value, which one block of a snapshot must hold.
inline constexpr uint64_t kMaxFilterBytes = uint64_t{3} << 30;
// Each layer halves the error rate, so a double allows little more.
inline constexpr size_t kMaxFilterLayers = 1024;
inline constexpr uint32_t kMaxFilterExpansion = 32768;
// Redis's options: sizes are not rounded to a power of two (1), hashes have 64 bits (4), and the
// filter does not grow (8).
inline constexpr uint32_t kScalingFilter = 5, kNonScalingFilter = 13;

struct FilterLayer {
  // With Redis's sizes. Nothing if it would pass a limit.
  [[nodiscard]] static std::optional<FilterLayer> plan(uint64_t capacity, double error);
  [[nodiscard]] bool is_valid() const;

  uint64_t bytes = 0;  // a multiple of 8
  uint64_t items = 0;
  uint64_t capacity = 0;
  double error = 0;
  double bits_per_item = 0;
  uint64_t hashes = 0;
};

struct FilterHeader {
  // Of all layers, such as total(&FilterLayer::items).
  [[nodiscard]] uint64_t total(uint64_t FilterLayer::*field) const;
  [[nodiscard]] bool scales() const { return options == kScalingFilter; }
  [[nodiscard]] bool has_room_for(const FilterLayer& layer) const;
  [[nodiscard]] bool is_valid() const;
  [[nodiscard]] uint64_t hash() const;
  [[nodiscard]] size_t encoded_bytes() const;

  uint64_t options = kScalingFilter;
  uint64_t expansion = 0;  // each layer has this many times the capacity of the one before
  std::vector<FilterLayer> layers = {};
};

void append_filter_layer(const FilterLayer& layer, std::string& out);
// Takes a valid layer from the front, or returns false.
[[nodiscard]] bool take_filter_layer(std::string_view& bytes, FilterLayer& layer);

[[nodiscard]] std::string encode_filter_header(const FilterHeader& header);
// Nothing unless it is valid.
[[nodiscard]] std::optional<FilterHeader> decode_filter_header(std::string_view bytes);

}  // namespace kvorum::storage
