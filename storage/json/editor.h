// Collects one command's changes to a document, and makes one edit of them. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/json/matches.h"

namespace kvorum::json {

struct Edit {
  enum class Verb : uint8_t { kSet, kDelete, kAppend };

  // `bytes` replace `removed` bytes from `offset` on.
  size_t offset = 0;
  size_t removed = 0;
  std::string bytes = {};

  // The same edit as JSON.SET, JSON.DEL or JSON.ARRAPPEND at a plain path.
  Verb verb = Verb::kSet;
  std::string path = "$";
  size_t operand_offset = 0;  // the command's values are the rest of `bytes`

  bool replaces_root() const { return offset == 0; }
  void apply_to(std::string& document) const { document.replace(offset, removed, bytes); }
};

// All matches and indexes refer to the original document, and all text is normalised. A change that
// is repeated counts once. A change inside a value that is replaced or removed has no effect.
class Editor {
 public:
  // `document` outlives the editor.
  explicit Editor(std::string_view document, MayAllocate may_allocate = any_memory)
      : document_(document), may_allocate_(std::move(may_allocate)) {}

  std::string_view document() const { return document_; }

  void replace(const Match& match, std::string_view value);
  // REQUIRES: the object has no member of this name, which is given with its quotes.
  void add_member(const Match& object, std::string_view name, std::string_view value);
  void append_to_string(const Match& string, std::string_view quoted);
  // `values` have commas between them.
  void append_to_array(const Match& array, std::string_view values);
  void insert_before(const Match& element, std::string_view values);
  // Removes the array's elements before `first` and after `last`.
  void keep_range(const Match& array, const Match& first, const Match& last);
  // REQUIRES: the matches are as outermost() returns them, and none is the root. Children of the
  // same value are removed in the same call.
  void remove(const Matches& matches);

  // For a caller that is about to make so much new text. False: it must not, and ok() is false.
  bool expect_text(size_t bytes);
  // Makes finish() return this error, unless there was an earlier one.
  void fail(const absl::Status& error) { status_.Update(error); }
  // False after an error, or once a limit is passed. Further changes are ignored.
  bool ok() const { return status_.ok(); }

  // Call it once. Nothing if no change was made.
  absl::StatusOr<std::optional<Edit>> finish();

 private:
  // What a splice does to its subject, if a command can say so without repeating all of it.
  enum class Meaning : uint8_t { kOther, kAddsMember, kAppends, kRemovesChild };
  struct Splice {
    uint32_t subject;     // where the value begins that it changes
    uint32_t begin, end;  // in the document
    Meaning meaning = Meaning::kOther;
    uint32_t child = 0;                       // of kRemovesChild
    uint32_t bytes_begin = 0, bytes_end = 0;  // in new_bytes_
  };

  void add(Splice splice, std::initializer_list<std::string_view> parts = {});
  void check_depth(size_t depth, std::string_view values);
  std::string_view comma_for(const Match& container) const;
  void sort_and_drop_covered();
  std::optional<Edit> short_edit(const Splice& splice) const;
  // Nothing if there is no memory for it.
  std::optional<Edit> edit_of_ancestor(size_t new_document_bytes) const;

  const std::string_view document_;
  const MayAllocate may_allocate_;
  std::vector<Splice> splices_;
  std::string new_bytes_;
  absl::Status status_;
  base::LongLoop loop_;
};

// REQUIRES: the array has an element at this index.
[[nodiscard]] Match element_at(std::string_view document, const Match& array, int64_t index);

}  // namespace kvorum::json
