// The entries of a stream, in a shorter form than the rows of the log and of snapshots. The entries
// of a stream mostly have the same field names, so each list of names is kept once, as a *layout*.
//
// An entry is one row of a Tree. All its data is in the row's name, which is the sort key: the two
// numbers of the ID, the layout number, and the values, each but the last prefixed by its length.
// With layout 0, the word count and all fields and values follow instead, as in the log.
//
// A copy shares the tree. Thread: as Tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/types/stream/stream_rows.h"
#include "storage/values/tree.h"

namespace kvorum::storage {

class StreamEntries {
 public:
  // What these return is valid until the entries change.
  [[nodiscard]] const Elements& rows() const { return rows_; }
  // REQUIRES: `row` is one of rows().
  [[nodiscard]] StreamEntry entry_in(const Row& row) const;
  // The first entry whose ID is not below this one.
  [[nodiscard]] Elements::Place lower_bound(StreamId id) const;
  [[nodiscard]] std::optional<StreamEntry> find(StreamId id) const;
  // The number of entries with an ID below `id`; count_up_to() includes an equal ID.
  [[nodiscard]] uint64_t count_below(StreamId id) const { return rows_.rank_of(lower_bound(id)); }
  [[nodiscard]] uint64_t count_up_to(StreamId id) const;

  [[nodiscard]] size_t memory_bytes() const { return rows_.memory_bytes() + layout_bytes_; }
  // Encodes all entries in the log's format, and passes them to `visit` in chunks of whole rows.
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const;

  // REQUIRES: the entry is read from a well-formed row of the log; there is none with its ID.
  void insert(const StreamEntry& entry);
  // Removes the entries whose row names in the log's format are in [`first`, `last`]. The bounds
  // need not name entries. Calls `visit` with each entry before removing it.
  void erase(std::string_view first, std::string_view last,
             absl::FunctionRef<void(const StreamEntry&)> visit);
  // How many erase() would remove.
  [[nodiscard]] uint64_t count_between(std::string_view first, std::string_view last) const;
  // To relocate or to drop it. Its rows must not change.
  [[nodiscard]] Tree& tree() { return rows_; }
  // Whether the layouts should move, which they do with a copy.
  [[nodiscard]] bool wants_new_layouts(Relocation& relocation) const;

 private:
  struct Layout {
    std::string fields;  // each prefixed by its length; empty: the slot is unused
    uint64_t words = 0;
    uint64_t entries = 0;  // that use it
  };
  // An entry whose layout would exceed these limits stores its own field names.
  static constexpr size_t kMaxLayouts = 32;
  static constexpr size_t kMaxLayoutBytes = 4096;

  // Counts the entry as a user of its layout, and returns the layout's number.
  uint8_t acquire_layout(const StreamEntry& entry);
  void release_layout(uint8_t number);
  void count_layout_bytes();
  [[nodiscard]] uint64_t count_names(std::string_view name, bool including) const;

  Tree rows_{Elements::Order::kName, RowTail::kNothing, 0};
  std::vector<Layout> layouts_;  // from number 1 on
  size_t layout_bytes_ = 0;
  StreamId highest_;  // no entry's ID is higher: a new one is appended without a search
};

}  // namespace kvorum::storage
