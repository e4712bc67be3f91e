#include "storage/json/index.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kvorum::json {
namespace {

// With more, a new index is made about as quickly.
constexpr size_t kMostFollowedChanges = 256;
// A shorter object is scanned.
constexpr size_t kLeastBlocksForNames = 4;

// The first part inside that ends after the offset.
auto part_from(auto& parts, size_t offset) {
  return std::ranges::partition_point(parts,
                                      [&](const Part& each) { return each.end() <= offset; });
}

bool encloses(const Part& part, size_t offset, size_t size) {
  return part.begin < offset && offset + size < part.end();
}

// How many blocks begin at the offset or before it.
size_t blocks_up_to(const Part& part, size_t offset) {
  const auto after = std::ranges::upper_bound(part.blocks, offset, {}, &Block::offset);
  return static_cast<size_t>(after - part.blocks.begin());
}

ChildPlace first_child(const Part& part, size_t begin, size_t place) {
  return {begin + part.blocks[place].offset, part.blocks[place].number};
}

// Where the next one begins, or the closing bracket is.
size_t block_end(const Part& part, size_t place) {
  return place + 1 < part.blocks.size() ? part.blocks[place + 1].offset : part.size - 1;
}

void note_places_from(Part& part, size_t place) {
  for (; part.names != nullptr && place < part.blocks.size(); ++place)
    part.names->places[part.blocks[place].id] = static_cast<uint32_t>(place);
}

}  // namespace

Index::Index(std::string_view text, std::shared_ptr<IndexMemory> memory, IndexSizes sizes)
    : memory_(std::move(memory)), sizes_(sizes) {
  PartScanner scanner(text, sizes_);
  scanner.pass_value(0, 0);
  root_ = std::move(scanner.found().front());
  count_memory(0, sizeof(*this) + scanner.new_memory_bytes());
}

void Index::count_memory(size_t before, size_t after) {
  if (after == before) return;
  bytes_ += after - before;
  memory_->used_bytes.fetch_add(after - before, std::memory_order_relaxed);
}

// --- Finding.

Index::Placed Index::next_part(size_t from) const {
  Placed placed = {&root_, 0};
  while (placed.begin < from) {
    const auto inner = part_from(placed.part->parts, from - placed.begin);
    if (inner == placed.part->parts.end()) return {};
    placed = {&*inner, placed.begin + inner->begin};
  }
  return placed;
}

const Part* Index::container_at(size_t begin) const {
  const Placed next = next_part(begin);
  return next.begin == begin && !next.part->blocks.empty() ? next.part : nullptr;
}

size_t Index::value_end(std::string_view text, size_t begin) const {
  const char first = byte_at(text, begin);
  if (first != '"' && !opens(first)) return json::value_end(text, begin);
  Placed next = next_part(begin);
  if (next.begin == begin) return begin + next.part->size;
  if (first == '"') return string_end(text, begin);
  for (size_t at = begin + 1, open = 1;; next = next_part(at)) {
    at = close_brackets(text.substr(0, next.begin), at, open);
    if (open == 0 || next.part == nullptr) return at;
    at = next.begin + next.part->size;
  }
}

ChildPlace Index::place_by_number(size_t container, size_t number) const {
  const Part* const part = container_at(container);
  if (part == nullptr) return {container + 1, 0};
  const auto after = std::ranges::upper_bound(part->blocks, number, {}, &Block::number);
  return first_child(*part, container, static_cast<size_t>(after - part->blocks.begin()) - 1);
}

ChildPlace Index::place_by_offset(size_t container, size_t offset) const {
  const Part* const part = container_at(container);
  if (part == nullptr || offset <= container) return {container + 1, 0};
  return first_child(*part, container, blocks_up_to(*part, offset - container) - 1);
}

// --- Names.

bool Index::make_name_table(std::string_view text, size_t object) {
  auto* const part = const_cast<Part*>(container_at(object));
  if (part == nullptr || part->blocks.size() < kLeastBlocksForNames) return false;
  if (part->names != nullptr) return true;
  const size_t names = count_children({text, this}, object), blocks = part->blocks.size();
  if (bytes_ + NameTable::bytes_for(names) > memory_->limit_bytes) return false;
  const size_t before = part->own_memory_bytes();
  part->names =
      std::make_unique<Part::Names>(Part::Names{NameTable(names), std::vector<uint32_t>(blocks)});
  for (uint32_t id = 0; id < blocks; ++id) part->blocks[id].id = id;
  note_places_from(*part, 0);
  add_names(text, *part, object, 0, blocks);
  count_memory(before, part->own_memory_bytes());
  return part->names != nullptr;
}

void Index::add_names(std::string_view text, Part& object, size_t begin, size_t first,
                      size_t last) {
  Children member({text, this}, begin);
  member.go_before(first_child(object, begin, first));
  for (size_t place = first; member.next();) {
    if (member.name_begin() >= begin + block_end(object, place) && ++place == last) return;
    if (!object.names->table.add(member.name(), object.blocks[place].id))
      return object.names.reset();
  }
}

bool Index::search_name(size_t object, std::string_view name,
                        absl::FunctionRef<bool(ChildPlace first, size_t stop)> look) const {
  const Part& part = *container_at(object);
  return part.names->table.search(name, [&](uint32_t id) {
    const size_t place = part.names->places[id];
    return place < part.blocks.size() && part.blocks[place].id == id &&
           look(first_child(part, object, place), object + block_end(part, place));
  });
}

// --- Following edits.

// First all offsets are moved, and what the changes touch is forgotten. Only then does the index
// fit the new text well enough to scan the changed blocks again.
bool Index::follow(std::string_view text, std::span<const Change> changes) {
  if (changes.size() > kMostFollowedChanges) return false;
  for (auto change = changes.rbegin(); change != changes.rend(); ++change) {
    if (!encloses(root_, change->offset, change->removed)) return false;
    move_offsets(*change);
  }
  size_t shift = 0;  // wraps around if the text has become shorter
  for (const Change& change : changes) {
    if (!scan_again(text, change.offset + shift, change.added)) return false;
    shift += change.added - change.removed;
  }
  return true;
}

void Index::move_offsets(const Change& change) {
  const auto shift = static_cast<uint32_t>(change.added - change.removed);
  size_t offset = change.offset;
  for (Part* part = &root_; part != nullptr;) {
    const size_t end = offset + change.removed;
    part->size += shift;

    // A block is joined to the one before if the comma between them goes.
    const size_t kept = blocks_up_to(*part, offset), behind = blocks_up_to(*part, end);
    const auto block = [&](size_t place) {
      return part->blocks.begin() + static_cast<ptrdiff_t>(place);
    };
    part->blocks.erase(block(kept), block(behind));
    if (behind != kept) note_places_from(*part, kept);
    for (auto later = block(kept); shift != 0 && later != part->blocks.end(); ++later)
      later->offset += shift;

    auto later = part_from(part->parts, offset);
    Part* const inner = later != part->parts.end() && encloses(*later, offset, change.removed)
                            ? &*later++
                            : nullptr;
    const auto touched = later;
    for (; later != part->parts.end() && later->begin < end; ++later)
      count_memory(later->memory_bytes(), 0);
    for (later = part->parts.erase(touched, later); shift != 0 && later != part->parts.end();
         ++later)
      later->begin += shift;

    if (inner != nullptr) offset -= inner->begin;
    part = inner;
  }
}

bool Index::scan_again(std::string_view text, size_t offset, size_t added) {
  Part* part = &root_;
  size_t begin = 0, depth = 0;
  for (;; ++depth) {
    const auto inner = part_from(part->parts, offset - begin);
    if (inner == part->parts.end() || !encloses(*inner, offset - begin, added)) break;
    begin += inner->begin;
    part = &*inner;
  }
  if (part->blocks.empty()) return true;  // a string
  const size_t before = part->own_memory_bytes();
  const bool fits = scan_block(text, *part, begin, blocks_up_to(*part, offset - begin) - 1, depth);
  count_memory(before, part->own_memory_bytes());
  return fits;
}

bool Index::scan_block(std::string_view text, Part& part, size_t begin, size_t place,
                       size_t depth) {
  const size_t stop = block_end(part, place);
  auto slot = part_from(part.parts, part.blocks[place].offset);
  const auto slots_end = part_from(part.parts, stop);
  std::vector<Part> known(std::make_move_iterator(slot), std::make_move_iterator(slots_end));
  for (Part& inner : known) inner.begin += static_cast<uint32_t>(begin);

  PartScanner scanner(text, sizes_, std::move(known));
  std::vector<Block> cuts;
  const PartScanner::Passed passed =
      scanner.pass_children(begin, part.blocks[place], begin + stop, depth, cuts);
  count_memory(0, scanner.new_memory_bytes());
  if (passed.end != begin + stop || !scanner.has_met_all_known()) return false;

  // The parts behind move only if the number has changed.
  for (Part& inner : scanner.found()) inner.begin -= static_cast<uint32_t>(begin);
  auto found = std::make_move_iterator(scanner.found().begin());
  const auto found_end = std::make_move_iterator(scanner.found().end());
  while (slot != slots_end && found != found_end) *slot++ = *found++;
  part.parts.insert(part.parts.erase(slot, slots_end), found, found_end);

  const auto next = part.blocks.begin() + static_cast<ptrdiff_t>(place) + 1;
  const auto more =
      static_cast<uint32_t>(next == part.blocks.end() ? 0 : passed.number - next->number);
  for (auto later = next; more != 0 && later != part.blocks.end(); ++later) later->number += more;
  for (Block& cut : cuts) {
    if (part.names == nullptr) break;
    cut.id = static_cast<uint32_t>(part.names->places.size());
    part.names->places.push_back(0);
  }
  part.blocks.insert(next, cuts.begin(), cuts.end());
  if (!cuts.empty()) note_places_from(part, place + 1);
  if (part.names != nullptr) add_names(text, part, begin, place, place + 1 + cuts.size());
  return true;
}

}  // namespace kvorum::json
