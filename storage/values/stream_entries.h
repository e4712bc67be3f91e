// The entries of a stream, in a shorter form than the rows of the log and of snapshots. The entries
// of a stream mostly have the same field names, so each list of names is kept once, as a *layout*.
//
// An entry is one row without a tail, ordered by its name, which has: the two numbers of the ID,
// the number of the layout, and the values, each but the last behind its length. With layout 0, the
// number of words and all words follow instead, as in the log.
//
// A copy shares the tree. Thread: as Tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/values/stream_rows.h"
#include "storage/values/tree.h"

namespace kvorum::storage {

class StreamEntries {
 public:
  // What these return is valid until the entries change.
  [[nodiscard]] const Elements& rows() const { return rows_; }
  // REQUIRES: it is one of rows().
  [[nodiscard]] StreamEntry entry_in(const Row& row) const;
  // The first entry whose ID is not below this one.
  [[nodiscard]] Elements::Place lower_bound(StreamId id) const;
  [[nodiscard]] std::optional<StreamEntry> find(StreamId id) const;
  // How many entries have an ID below this one; the second counts an equal ID too.
  [[nodiscard]] uint64_t count_below(StreamId id) const { return rows_.rank_of(lower_bound(id)); }
  [[nodiscard]] uint64_t count_up_to(StreamId id) const;

  [[nodiscard]] size_t memory_bytes() const { return rows_.memory_bytes() + layout_bytes_; }
  // All entries as rows of the log, some whole rows at a time.
  void visit_encoded(absl::FunctionRef<void(std::string_view)> visit) const;

  // REQUIRES: the entry is read from a well-formed row of the log; there is none with its ID.
  void insert(const StreamEntry& entry);
  // Removes the entries whose rows in the log have names from `first` to `last`. These need not be
  // names of entries. `visit` sees each entry before it goes.
  void erase(std::string_view first, std::string_view last,
             absl::FunctionRef<void(const StreamEntry&)> visit);
  // For DroppedTrees. Nothing else may be done afterwards.
  [[nodiscard]] Tree release_tree() { return std::move(rows_); }

 private:
  struct Layout {
    std::string fields;  // each behind its length; empty: the layout is free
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
