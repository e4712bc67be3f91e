#include "storage/json/index_parts.h"

#include <algorithm>
#include <iterator>

#include "storage/json/limits.h"
#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

// Skipping a part takes about as long as scanning so many bytes.
constexpr size_t kSkipCost = 32;

}  // namespace

size_t Part::own_memory_bytes() const {
  const size_t bytes = blocks.capacity() * sizeof(Block) + parts.capacity() * sizeof(Part);
  if (names == nullptr) return bytes;
  return bytes + names->table.memory_bytes() + names->places.capacity() * sizeof(uint32_t);
}

size_t Part::memory_bytes() const {
  size_t bytes = own_memory_bytes();
  for (const Part& inner : parts) bytes += inner.memory_bytes();
  return bytes;
}

PartScanner::Passed PartScanner::pass_value(size_t begin, size_t depth) {
  if (!has_met_all_known() && known_[next_known_].begin == begin)
    return {found_.emplace_back(std::move(known_[next_known_++])).end(), kSkipCost};

  const bool is_container = opens(byte_at(text_, begin)) && depth < kMaxDepth;
  const auto first_inner = std::ssize(found_);
  std::vector<Block> blocks;
  Passed passed;
  if (is_container) {
    passed = pass_children(begin, {1, 0}, SIZE_MAX, depth, blocks);
    passed.end = std::min(passed.end + 1, text_.size());
    ++passed.cost;
  } else {
    passed.end = value_end(text_, begin);
    passed.cost = passed.end - std::min(begin, passed.end);
  }
  if (passed.cost < sizes_.part_bytes && depth > 0) return passed;

  if (is_container) blocks.insert(blocks.begin(), {1, 0});
  blocks.shrink_to_fit();
  Part part = {static_cast<uint32_t>(begin), static_cast<uint32_t>(passed.end - begin),
               std::move(blocks)};
  part.parts.assign(std::make_move_iterator(found_.begin() + first_inner),
                    std::make_move_iterator(found_.end()));
  for (Part& inner : part.parts) inner.begin -= part.begin;
  new_memory_bytes_ += part.own_memory_bytes();
  found_.erase(found_.begin() + first_inner, found_.end());
  found_.push_back(std::move(part));
  return {passed.end, kSkipCost};
}

PartScanner::Passed PartScanner::pass_children(size_t container, const Block& from, size_t stop,
                                               size_t depth, std::vector<Block>& cuts) {
  const bool is_object = byte_at(text_, container) == '{';
  size_t at = container + from.offset, number = from.number, cost = 0, cost_at_cut = 0;
  while (at < std::min(stop, text_.size()) && !closes(text_[at])) {
    // Without the second rule, each insertion would push one child into a block of its own.
    if (cost - cost_at_cut >= sizes_.block_bytes && stop - at >= sizes_.block_bytes / 2) {
      cuts.push_back({static_cast<uint32_t>(at - container), static_cast<uint32_t>(number)});
      cost_at_cut = cost;
    }
    const size_t value = is_object ? string_end(text_, at) + 1 : at;
    const Passed child = pass_value(value, depth + 1);
    loop_.step_over(child.cost);
    cost += value - at + child.cost + 1;
    ++number;
    at = child.end;
    if (byte_at(text_, at) != ',') break;
    ++at;
  }
  return {at, cost, number};
}

}  // namespace kvorum::json
