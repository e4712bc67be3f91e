// Collects one command's changes to a document, and makes edits of them. One thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/json/matches.h"
#include "storage/json/text_changes.h"

namespace kvorum::json {

// All matches and indexes refer to the original document, and all text is normalised. A change that
// is repeated counts once. A change inside a value that is replaced or removed has no effect.
class Editor {
 public:
  // `document` outlives the editor.
  explicit Editor(const Document& document, MayAllocate may_allocate = any_memory)
      : document_(document), may_allocate_(std::move(may_allocate)) {}

  const Document& document() const { return document_; }
  bool has_changes() const { return !changes_.empty(); }

  void replace(const Match& match, std::string_view value);
  // REQUIRES: the object has no member of this name, which is given with its quotes.
  void add_member(const Match& object, std::string_view name, std::string_view value);
  // The same for so many members with commas between them. An empty list still counts as a change.
  void add_members(const Match& object, std::string_view members, size_t count);
  void append_to_string(const Match& string, std::string_view quoted);
  // `values` have commas between them.
  void append_to_array(const Match& array, std::string_view values);
  void insert_before(const Match& element, std::string_view values);
  // Removes the array's elements before the index `first` and after `last`. It has `size`.
  void keep_range(const Match& array, size_t first, size_t last, size_t size);
  // From the index `first` to before `end`. REQUIRES: there are such elements, at least one.
  void remove_elements(const Match& array, size_t first, size_t end);
  // REQUIRES: the matches are as outermost() returns them, and none is the root. Children of the
  // same value are removed in the same call.
  void remove(const Matches& matches);

  // For a caller that is about to make so much new text. False: it must not, and ok() is false.
  bool expect_text(size_t bytes);
  // Makes finish() return this error, unless there was an earlier one.
  void fail(const absl::Status& error) { status_.Update(error); }
  // False after an error, or once a limit is passed. Further changes are ignored.
  bool ok() const { return status_.ok(); }

  // Call it once. No edit if no change was made.
  absl::StatusOr<Edits> finish(const EditRules& rules = {});

 private:
  void add(TextChange change, std::initializer_list<std::string_view> parts = {});
  // Neighbours, from `first` to the one that ends at `end`.
  void remove_run(const Match& first, size_t end, size_t count);
  void check_depth(size_t depth, std::string_view values);
  std::string_view comma_for(const Match& container) const;
  void sort_and_drop_covered();

  const Document document_;
  const MayAllocate may_allocate_;
  std::vector<TextChange> changes_;
  std::string new_bytes_;
  absl::Status status_;
  base::LongLoop loop_;
};

// REQUIRES: the array has an element at this index.
[[nodiscard]] Match element_at(const Document& document, const Match& array, size_t index);

}  // namespace kvorum::json
