// The synonyms of one index. Queries are expanded with them, so a change builds nothing again. They
// are these lists (word_lists.h) in storage::kSynonymsKey:
//
// | list | has |
// |---|---|
// | index, "g", group | the group's words, in lower case |
// | index, "w", word | the word's groups |
// | index, "f", folded word | the groups of the words that FOLD turns into it |
//
// A view, valid until that key changes. One thread.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "storage/search/word_lists.h"
#include "storage/search/words.h"

namespace kvorum::search {

class Synonyms {
 public:
  Synonyms() = default;
  // The index's own name, not an alias, outlives it.
  Synonyms(const storage::Keyspace& keyspace, std::string_view index);

  // The words of all groups that have this word, sorted; none if it is in no group. With kFolded,
  // `word` is as fold_words() gives it, but the result is not.
  [[nodiscard]] std::vector<std::string> of_word(std::string_view word, Cutting cutting) const;
  // Visits each pair. Those of one word come together.
  void visit(absl::FunctionRef<void(std::string_view word, std::string_view group)> each) const;

  // The members that the set needs for these words to be in the group. An error names a limit.
  [[nodiscard]] absl::StatusOr<std::vector<std::string>> members_to_add(
      std::string_view group, std::span<const std::string_view> words) const;
  // Of all members of this index.
  [[nodiscard]] RowRange range() const { return lists_.range_of(list_name({index_})); }

 private:
  WordLists lists_;
  std::string_view index_;
};

}  // namespace kvorum::search
