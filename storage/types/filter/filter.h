// A Bloom filter in memory. An item sets the same bits as in Redis, so filters can move between
// the two. Thread: as LargeValue.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/types/filter/filter_rows.h"
#include "storage/types/filter/paged_bitmap.h"
#include "storage/values/compound_value.h"

namespace kvorum::storage {

// The bits that stand for an item.
class FilterItem {
 public:
  explicit FilterItem(std::string_view item);
  // REQUIRES: index < layer.hashes.
  [[nodiscard]] uint64_t bit(const FilterLayer& layer, uint64_t index) const {
    return (first_ + index * stride_) % (8 * layer.bytes);
  }

 private:
  uint64_t first_, stride_;
};

class Filter final : public CompoundValue {
 public:
  // REQUIRES: is_filter(rows).
  static Reference create(std::string_view rows);

  [[nodiscard]] const FilterHeader& header() const { return header_; }
  [[nodiscard]] bool has_bit(size_t layer, uint64_t bit) const {
    return (bitmaps_[layer].word(bit / 64 * 8) >> bit % 64 & 1) != 0;
  }
  [[nodiscard]] bool contains(const FilterItem& item) const;
  // Where an offset that counts through all layers lies.
  struct Place {
    size_t layer = 0;
    uint64_t within = 0;
    uint64_t bytes_left = 0;  // of that layer; 0: it is behind the last one
  };
  [[nodiscard]] Place place_of(uint64_t offset) const;
  // From `offset` to the end of its layer, at most `most_bytes`. Its bytes are put into `buffer`.
  [[nodiscard]] FilterBlock block_at(uint64_t offset, size_t most_bytes, std::string& buffer) const;

  [[nodiscard]] Reference clone() const override;
  [[nodiscard]] uint64_t hash() const override { return header_.hash() + bitmaps_hash_; }
  [[nodiscard]] uint64_t size() const override { return header_.total(&FilterLayer::items); }
  [[nodiscard]] size_t memory_bytes() const override;
  [[nodiscard]] uint64_t encoded_bytes() const override { return filter_rows_bytes(header_); }
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const override;
  [[nodiscard]] Reference relocate(Relocation& relocation) override;
  uint64_t relocate_parts(uint64_t cursor, Relocation& relocation) override;

  void change(std::string_view change, std::string* undo) override;
  [[nodiscard]] uint64_t count_trimmed(std::string_view /*change*/) const override { return 0; }
  void add_rows(std::string_view rows) override { put_blocks(rows, nullptr); }

 private:
  Filter() = default;
  ~Filter() override = default;

  void add_layer(const FilterLayer& layer);
  void take_layer();
  void add_items(std::string_view items, std::string* undo);
  void take_items(std::string_view step);
  void put_blocks(std::string_view rows, std::string* undo);
  // `begin`: the offset of the bitmap among all.
  void set_word(PagedBitmap& bitmap, uint64_t begin, uint64_t within, uint64_t word);
  // In the last layer.
  void flip_bit(uint64_t bit);

  FilterHeader header_;
  std::vector<PagedBitmap> bitmaps_;  // one for each layer
  uint64_t bitmap_bytes_ = 0;         // of all of them
  uint64_t bitmaps_hash_ = 0;         // the sum of hash_filter_word()
};

}  // namespace kvorum::storage
