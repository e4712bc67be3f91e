// Many lists of words in one sorted set of the system database. A member is a list's name and then
// a word, and all scores are 0, so a list is a range. Nothing is derived from it: commands read it
// as it is. A view, valid until that key changes. One thread.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace kvorum::storage {
class Elements;
class Entry;
class Keyspace;
}  // namespace kvorum::storage

namespace kvorum::search {

// The parts as rows. So the first parts alone name all lists that begin with them.
[[nodiscard]] std::string list_name(std::initializer_list<std::string_view> parts);

struct RowRange {
  uint64_t rank = 0, count = 0;
};
// Of the rows whose names begin so. REQUIRES: they are sorted by name.
[[nodiscard]] RowRange range_with_prefix(const storage::Elements& rows, std::string_view prefix);

class WordLists {
 public:
  WordLists() = default;
  // `set`: null if there are no lists.
  WordLists(const storage::Entry* set, uint64_t hash_seed) : set_(set), hash_seed_(hash_seed) {}
  WordLists(const storage::Keyspace& keyspace, std::string_view key);

  [[nodiscard]] const storage::Entry* set() const { return set_; }
  [[nodiscard]] bool has(std::string_view list, std::string_view word) const;
  // Visits the list's words in their order, from `first` on, until it gets false.
  void visit(std::string_view list, std::string_view first,
             absl::FunctionRef<bool(std::string_view word)> each) const;
  // Of the list's members in the set. The empty name gives all.
  [[nodiscard]] RowRange range_of(std::string_view list) const;

 private:
  const storage::Entry* set_ = nullptr;
  uint64_t hash_seed_ = 0;
};

}  // namespace kvorum::search
