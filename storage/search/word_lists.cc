#include "storage/search/word_lists.h"

#include "base/text.h"
#include "storage/keyspace/keyspace.h"
#include "storage/values/name_prefix.h"

namespace kvorum::search {

std::string list_name(std::initializer_list<std::string_view> parts) {
  std::string name;
  for (const std::string_view part : parts)
    storage::append_row({.name = part}, storage::RowTail::kNothing, name);
  return name;
}

RowRange range_with_prefix(const storage::Elements& rows, std::string_view prefix) {
  const auto rank_of = [&](const storage::Elements::Place& place) {
    return place.at_end() ? rows.size() : rows.rank_of(place);
  };
  const uint64_t rank = rank_of(rows.lower_bound(prefix));
  return {rank, rank_of(place_after_prefix(rows, prefix)) - rank};
}

WordLists::WordLists(const storage::Keyspace& keyspace, std::string_view key)
    : set_(keyspace.find(storage::kSystemDatabase, key)), hash_seed_(keyspace.hash_seed()) {
  if (set_ != nullptr && set_->type() != storage::ValueType::kSortedSet) set_ = nullptr;
}

bool WordLists::has(std::string_view list, std::string_view word) const {
  bool found = false;
  visit(list, word, [&](std::string_view next) {
    found = next == word;
    return false;
  });
  return found;
}

void WordLists::visit(std::string_view list, std::string_view first,
                      absl::FunctionRef<bool(std::string_view)> each) const {
  if (set_ == nullptr) return;
  const storage::Elements members = set_->elements(hash_seed_);
  for (auto place = members.lower_bound(base::concat(list, first)); !place.at_end(); place.next()) {
    const std::string_view member = place.row().name;
    if (!member.starts_with(list) || !each(member.substr(list.size()))) return;
  }
}

RowRange WordLists::range_of(std::string_view list) const {
  if (set_ == nullptr) return {};
  const storage::Elements members = set_->elements(hash_seed_);
  return list.empty() ? RowRange{0, members.size()} : range_with_prefix(members, list);
}

}  // namespace kvorum::search
