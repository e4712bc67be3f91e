#include "storage/types/filter/filter.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/allocation_size.h"
#include "storage/values/murmur_hash.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kFilterSeed = 0xc6a4a7935bd1e995;

}  // namespace

FilterItem::FilterItem(std::string_view item)
    : first_(murmur_hash(item, kFilterSeed)), stride_(murmur_hash(item, first_)) {}

LargeValue::Reference Filter::create(std::string_view rows) {
  const std::optional<FilterHeader> header = take_header_row(rows);
  CHECK(header.has_value());
  auto* filter = new Filter;
  filter->header_ = {header->options, header->expansion};
  for (const FilterLayer& layer : header->layers) filter->add_layer(layer);
  filter->add_rows(rows);
  return Reference(filter);
}

bool Filter::contains(const FilterItem& item) const {
  // The last layer has the most items.
  for (size_t number = bitmaps_.size(); number-- > 0;) {
    const FilterLayer& layer = header_.layers[number];
    uint64_t found = 0;
    while (found < layer.hashes && has_bit(number, item.bit(layer, found))) ++found;
    if (found == layer.hashes) return true;
  }
  return false;
}

Filter::Place Filter::place_of(uint64_t offset) const {
  for (size_t layer = 0; layer < bitmaps_.size(); ++layer) {
    const uint64_t bytes = header_.layers[layer].bytes;
    if (offset < bytes) return {layer, offset, bytes - offset};
    offset -= bytes;
  }
  return {};
}

FilterBlock Filter::block_at(uint64_t offset, size_t most_bytes, std::string& buffer) const {
  const Place place = place_of(offset);
  buffer.clear();
  bitmaps_[place.layer].append_to(place.within, std::min(most_bytes, place.bytes_left), buffer);
  return {offset, buffer};
}

LargeValue::Reference Filter::clone() const {
  auto* copy = new Filter;
  copy->header_ = header_;
  copy->bitmaps_ = std::vector(bitmaps_);
  copy->bitmap_bytes_ = bitmap_bytes_;
  copy->bitmaps_hash_ = bitmaps_hash_;
  return Reference(copy);
}

size_t Filter::memory_bytes() const {
  size_t bytes = allocation_bytes(sizeof(Filter)) +
                 allocation_bytes(bitmaps_.size() * sizeof(FilterLayer)) +
                 allocation_bytes(bitmaps_.size() * sizeof(PagedBitmap));
  for (const PagedBitmap& bitmap : bitmaps_) bytes += bitmap.memory_bytes();
  return bytes;
}

void Filter::visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const {
  std::string row, buffer;
  append_header_row(header_, row);
  visit(row);
  for (uint64_t offset = 0; offset < bitmap_bytes_;) {
    const FilterBlock block = block_at(offset, kFilterBlockBytes, buffer);
    row.clear();
    append_block_rows(block, row);
    visit(row);
    offset += block.bytes.size();
  }
}

LargeValue::Reference Filter::relocate(Relocation& relocation) {
  return relocation.wants(this, sizeof(*this)) ? clone() : nullptr;
}

// The cursor counts the pages of all layers.
uint64_t Filter::relocate_parts(uint64_t cursor, Relocation& relocation) {
  uint64_t page = cursor;
  for (PagedBitmap& bitmap : bitmaps_) {
    if (page < bitmap.pages()) {
      bitmap.relocate(page, relocation);
      return cursor + 1;
    }
    page -= bitmap.pages();
  }
  return 0;
}

void Filter::change(std::string_view change, std::string* undo) {
  CHECK(!shared());
  const auto kind = static_cast<FilterChange>(change.front());
  change.remove_prefix(1);
  switch (kind) {
    case FilterChange::kAddItems:
      return add_items(change, undo);
    case FilterChange::kAddLayer: {
      FilterLayer layer;
      CHECK(take_filter_layer(change, layer));
      if (!header_.has_room_for(layer)) return;
      if (undo != nullptr) add_step(FilterChange::kTakeLayer, {}, *undo);
      return add_layer(layer);
    }
    case FilterChange::kPutBlocks:
      return put_blocks(change, undo);
    case FilterChange::kTakeItems:
      return take_items(change);
    case FilterChange::kTakeLayer:
      return take_layer();
  }
}

void Filter::add_layer(const FilterLayer& layer) {
  header_.layers.push_back(layer);
  bitmaps_.emplace_back(layer.bytes);
  bitmap_bytes_ += layer.bytes;
}

// Its bits have been undone already, so the hash stays.
void Filter::take_layer() {
  CHECK(bitmaps_.size() > 1);
  bitmap_bytes_ -= header_.layers.back().bytes;
  bitmaps_.pop_back();
  header_.layers.pop_back();
}

void Filter::set_word(PagedBitmap& bitmap, uint64_t begin, uint64_t within, uint64_t word) {
  bitmaps_hash_ += hash_filter_word(begin + within, word) -
                   hash_filter_word(begin + within, bitmap.word(within));
  bitmap.set_word(within, word);
}

void Filter::flip_bit(uint64_t bit) {
  const uint64_t within = bit / 64 * 8;
  PagedBitmap& bitmap = bitmaps_.back();
  set_word(bitmap, bitmap_bytes_ - header_.layers.back().bytes, within,
           bitmap.word(within) ^ uint64_t{1} << bit % 64);
}

void Filter::add_items(std::string_view items, std::string* undo) {
  FilterLayer& layer = header_.layers.back();
  const size_t begin = undo == nullptr ? 0 : undo->size();
  if (undo != nullptr) {
    undo->reserve(begin + 1 + (layer.hashes + 2) * sizeof(uint64_t));
    *undo += static_cast<char>(FilterChange::kTakeItems);
  }
  uint64_t count = 0;
  base::LongLoop loop;
  for (std::string_view text; take_sized(items, text); ++count, loop.step(layer.hashes)) {
    const FilterItem item(text);
    for (uint64_t index = 0; index < layer.hashes; ++index) {
      const uint64_t bit = item.bit(layer, index);
      if (has_bit(bitmaps_.size() - 1, bit)) continue;
      flip_bit(bit);
      if (undo != nullptr) append_little_endian(bit, *undo);
    }
  }
  layer.items += count;
  if (undo == nullptr) return;
  append_little_endian(count, *undo);
  end_step(begin, *undo);
}

void Filter::take_items(std::string_view step) {
  uint64_t number = 0;
  for (base::LongLoop loop; take_little_endian(step, number) && !step.empty(); loop.step())
    flip_bit(number);
  header_.layers.back().items -= number;
}

// What lies outside the bitmaps, or behind the end of its layer, is left out.
void Filter::put_blocks(std::string_view rows, std::string* undo) {
  base::LongLoop loop;
  std::string words;
  for (FilterBlock block; take_block_row(rows, block); loop.step(block.bytes.size() / 256)) {
    const uint64_t before = block.offset % 8, first = block.offset - before;
    const FilterBlock old = block_at(first, (before + block.bytes.size() + 7) / 8 * 8, words);
    if (words.empty()) continue;
    if (undo != nullptr) {
      std::string old_rows;
      append_block_rows(old, old_rows);
      add_step(FilterChange::kPutBlocks, old_rows, *undo);
    }
    block.bytes.copy(&words[before], words.size() - before);
    const Place place = place_of(first);
    for (size_t at = 0; at < words.size(); at += 8) {
      set_word(bitmaps_[place.layer], first - place.within, place.within + at,
               load_little_endian<uint64_t>(&words[at]));
    }
  }
}

}  // namespace kvorum::storage
