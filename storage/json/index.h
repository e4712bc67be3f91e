// Finds places in a long document without scanning it. It knows where the long values, its *parts*,
// begin and end, and where every few hundred bytes a child of theirs begins. A long object gets a
// table of its names when one is first looked for. Use it through Document and Children
// (scanner.h). Every `text` is the one that the index describes. One thread, but any may destroy
// it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/json/index_parts.h"
#include "storage/json/scanner.h"

namespace kvorum::json {

// Shared by several indexes.
struct IndexMemory {
  std::atomic<size_t> used_bytes = 0;
  size_t limit_bytes = SIZE_MAX;  // an index that would pass it alone gets no further name table
};

class Index {
 public:
  struct Change {
    size_t offset, removed;  // in the old text
    size_t added;
  };

  Index(std::string_view text, std::shared_ptr<IndexMemory> memory, IndexSizes sizes = {});
  ~Index() { count_memory(bytes_, 0); }
  Index(const Index&) = delete;
  Index& operator=(const Index&) = delete;

  size_t memory_bytes() const { return bytes_; }

  size_t value_end(std::string_view text, size_t begin) const;
  // A child of the container that is not after the wanted one, and near it if that is a part.
  ChildPlace place_by_number(size_t container, size_t number) const;
  ChildPlace place_by_offset(size_t container, size_t offset) const;

  // True if the object has a table now.
  bool make_name_table(std::string_view text, size_t object);
  // Calls `look` with each block that may have the name, until that returns true. `stop` is where
  // the block ends. REQUIRES: make_name_table().
  bool search_name(size_t object, std::string_view name,
                   absl::FunctionRef<bool(ChildPlace first, size_t stop)> look) const;

  // Follows the changes of an Editor, or their undo, in ascending order; `text` is the result. That
  // takes time for the blocks that they touch, and for those behind a change of length. False:
  // the index is of no further use.
  [[nodiscard]] bool follow(std::string_view text, std::span<const Change> changes);

 private:
  struct Placed {
    const Part* part = nullptr;
    size_t begin = SIZE_MAX;  // in the text
  };

  // The first part that begins at `from` or later, within the innermost one around that offset.
  Placed next_part(size_t from) const;
  // Null unless an array or object that is a part begins there.
  const Part* container_at(size_t begin) const;
  void move_offsets(const Change& change);
  bool scan_again(std::string_view text, size_t offset, size_t added);
  bool scan_block(std::string_view text, Part& part, size_t begin, size_t place, size_t depth);
  // Of the blocks from `first` to before `last`. Drops the table if it is full.
  void add_names(std::string_view text, Part& object, size_t begin, size_t first, size_t last);
  void count_memory(size_t before, size_t after);

  const std::shared_ptr<IndexMemory> memory_;
  const IndexSizes sizes_;
  Part root_;
  size_t bytes_ = 0;
};

}  // namespace kvorum::json
