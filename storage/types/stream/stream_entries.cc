#include "storage/types/stream/stream_entries.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "absl/container/fixed_array.h"
#include "base/buffers.h"
#include "base/long_work.h"
#include "storage/disk/byte_order.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {

namespace {

// A number whose bytes sort as numbers do: as many one bits as further bytes follow, a zero bit
// unless they are eight, and the number, the highest bits first. Today's time takes six bytes.
char* store_sortable(char* to, uint64_t number) {
  const size_t further = std::min(varint_size(number) - 1, sizeof(number));
  const uint64_t highest = further == sizeof(number) ? 0 : number >> (8 * further);
  *to++ = static_cast<char>(0xff00u >> further | highest);
  for (size_t left = further; left > 0; --left) *to++ = static_cast<char>(number >> (8 * left - 8));
  return to;
}

inline const char* load_sortable(const char* from, uint64_t& number) {
  const auto first = static_cast<uint8_t>(*from++);
  int further = std::countl_one(first);
  uint64_t result = first & (0x7fu >> further);
  if (further >= 4) {
    result = result << 32 | std::byteswap(load_little_endian<uint32_t>(from));
    from += 4;
    further -= 4;
  }
  for (; further > 0; --further) result = result << 8 | static_cast<uint8_t>(*from++);
  number = result;
  return from;
}

// No such ID is the beginning of another, so rows that begin with them are in the order of IDs.
class SortableId {
 public:
  explicit SortableId(StreamId id)
      : size_(static_cast<size_t>(store_sortable(store_sortable(bytes_, id.ms), id.sequence) -
                                  bytes_)) {}
  [[nodiscard]] std::string_view view() const { return {bytes_, size_}; }

 private:
  char bytes_[2 * (1 + sizeof(uint64_t))];
  size_t size_;
};

// Returns where the number of the layout is.
const char* load_sortable_id(const Row& row, StreamId& id) {
  return load_sortable(load_sortable(row.name.data(), id.ms), id.sequence);
}

// The word at `at` with its length. Moves `at` behind it.
std::string_view next_sized_word(const char*& at) {
  const char* const begin = at;
  uint64_t size = 0;
  at = row_format::load_varint(at, size);
  at += size;
  return {begin, at};
}

char* copy_word(char* to, std::string_view word) {
  base::copy_long(to, word);
  return to + word.size();
}

// The values of an entry that has a layout.
char* store_entry_values(char* to, const StreamEntry& entry) {
  const char* at = entry.packed.data();
  base::LongLoop loop;
  for (uint64_t left = entry.words; left > 2; left -= 2) {
    next_sized_word(at);
    const std::string_view value = next_sized_word(at);
    to = copy_word(to, value);
    loop.step_over(value.size());
  }
  next_sized_word(at);
  uint64_t size = 0;
  at = row_format::load_varint(at, size);
  return copy_word(to, {at, size});
}

}  // namespace

// --- Reading.

StreamEntry StreamEntries::entry_in(const Row& row) const {
  StreamEntry entry;
  const char* at = load_sortable_id(row, entry.id);
  if (const auto number = static_cast<uint8_t>(*at++); number != 0) {
    entry.words = layouts_[number - 1].words;
    entry.fields = layouts_[number - 1].fields;
  } else {
    at = row_format::load_varint(at, entry.words);
  }
  entry.packed = {at, row.name.data() + row.name.size()};
  return entry;
}

Elements::Place StreamEntries::lower_bound(StreamId id) const {
  return rows_.lower_bound(SortableId(id).view());
}

std::optional<StreamEntry> StreamEntries::find(StreamId id) const {
  if (id > highest_) return std::nullopt;
  const Elements::Place place = lower_bound(id);
  if (place.at_end()) return std::nullopt;
  const StreamEntry entry = entry_in(place.row());
  return entry.id == id ? std::optional(entry) : std::nullopt;
}

uint64_t StreamEntries::count_up_to(StreamId id) const {
  if (id >= highest_) return rows_.size();
  return count_below({id.sequence == UINT64_MAX ? id.ms + 1 : id.ms, id.sequence + 1});
}

// How many entries have a name in the log that is below this one, or equal if `including`.
uint64_t StreamEntries::count_names(std::string_view name, bool including) const {
  if (StreamId id; parse_entry_name(name, id)) return including ? count_up_to(id) : count_below(id);
  uint64_t first = 0;
  for (uint64_t end = rows_.size(); first < end;) {
    const uint64_t middle = first + (end - first) / 2;
    if (stream_name::entry(entry_in(rows_.at_rank(middle).row()).id) < name) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return first;
}

void StreamEntries::visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const {
  constexpr size_t kPieceBytes = size_t{16} << 10;
  std::string piece;
  for (Elements::Place place = rows_.begin(); !place.at_end(); place.next()) {
    append_stream_row(entry_in(place.row()), piece);
    if (piece.size() < kPieceBytes) continue;
    visit(piece);
    piece.clear();
  }
  if (!piece.empty()) visit(piece);
}

// --- Changing.

void StreamEntries::insert(const StreamEntry& entry) {
  constexpr size_t kUsualBytes = 512;
  const SortableId id(entry.id);
  const uint8_t layout = acquire_layout(entry);
  absl::FixedArray<char, kUsualBytes> room(row_format::kMaxHeadBytes + id.view().size() + 1 +
                                           kMaxVarintBytes + entry.packed.size());
  char* const name = room.data() + row_format::kMaxHeadBytes;
  char* end = copy_word(name, id.view());
  *end++ = static_cast<char>(layout);
  end = layout != 0 ? store_entry_values(end, entry)
                    : copy_word(store_varint(end, entry.words), entry.packed);
  const Row row{.name = {name, end}};
  char* const begin = name - row_format::head_bytes(row);
  row_format::store_head(begin, row);

  if (entry.id <= highest_) return rows_.insert({begin, end});
  highest_ = entry.id;
  rows_.insert(rows_.end(), {begin, end});
}

uint64_t StreamEntries::count_between(std::string_view first, std::string_view last) const {
  const uint64_t begin = count_names(first, false);
  return std::max(begin, count_names(last, true)) - begin;
}

void StreamEntries::erase(std::string_view first, std::string_view last,
                          absl::FunctionRef<void(const StreamEntry&)> visit) {
  const uint64_t begin = count_names(first, false);
  const uint64_t end = count_names(last, true);
  if (end <= begin) return;
  base::LongLoop loop;
  rows_.erase(begin, end - begin, [&](std::string_view run) {
    Row row;
    for (const char* at = run.data(); at < run.data() + run.size();) {
      at = load_row(at, RowTail::kNothing, row);
      const StreamEntry entry = entry_in(row);
      visit(entry);
      loop.step_over(entry.fields.size() + entry.packed.size());
      StreamId id;
      release_layout(static_cast<uint8_t>(*load_sortable_id(row, id)));
    }
  });
}

// --- Layouts.

uint8_t StreamEntries::acquire_layout(const StreamEntry& entry) {
  if (entry.words == 0 || entry.words % 2 != 0) return 0;
  char bytes[kMaxLayoutBytes];
  size_t size = 0;
  const char* at = entry.packed.data();
  for (uint64_t left = entry.words; left > 0; left -= 2) {
    const std::string_view field = next_sized_word(at);
    if (field.size() > kMaxLayoutBytes - size) return 0;
    size += field.copy(bytes + size, field.size());
    next_sized_word(at);
  }
  const std::string_view fields(bytes, size);
  const auto number_of = [this](std::string_view wanted) {
    size_t i = 0;
    while (i < layouts_.size() && layouts_[i].fields != wanted) ++i;
    return i + 1;
  };
  size_t number = number_of(fields);
  if (number > layouts_.size()) {
    number = number_of({});
    if (number > kMaxLayouts) return 0;
    if (number > layouts_.size()) layouts_.emplace_back();
    layouts_[number - 1] = {std::string(fields), entry.words};
    count_layout_bytes();
  }
  ++layouts_[number - 1].entries;
  return static_cast<uint8_t>(number);
}

void StreamEntries::release_layout(uint8_t number) {
  if (number == 0 || --layouts_[number - 1].entries != 0) return;
  base::clear_and_free(layouts_[number - 1].fields);
  while (!layouts_.empty() && layouts_.back().entries == 0) layouts_.pop_back();
  if (layouts_.empty()) layouts_.shrink_to_fit();
  count_layout_bytes();
}

bool StreamEntries::wants_new_layouts(Relocation& relocation) const {
  return std::ranges::any_of(layouts_, [&](const Layout& layout) {
    return relocation.wants(&layout, sizeof(layout)) ||
           relocation.wants(layout.fields.data(), layout.fields.size());
  });
}

// By sizes, not capacities: a copy has to count as much as the original.
void StreamEntries::count_layout_bytes() {
  layout_bytes_ = layouts_.size() * sizeof(Layout);
  for (const Layout& each : layouts_) layout_bytes_ += each.fields.size();
}

}  // namespace kvorum::storage
