#include "storage/search/synonyms.h"

#include <algorithm>
#include <set>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/errors.h"
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/unicode.h"

namespace kvorum::search {
namespace {

constexpr std::string_view kWordsOfGroup = "g", kGroupsOfWord = "w", kGroupsOfFolded = "f";

absl::Status past_synonym_limit(std::string_view start, size_t limit, std::string_view unit) {
  return absl::OutOfRangeError(base::concat("ERR ", start, " ", limit, " ", unit));
}

}  // namespace

Synonyms::Synonyms(const storage::Keyspace& keyspace, std::string_view index)
    : lists_(keyspace, storage::kSynonymsKey), index_(index) {}

std::vector<std::string> Synonyms::of_word(std::string_view word, Cutting cutting) const {
  std::vector<std::string> words;
  if (lists_.set() == nullptr || std::max(index_.size(), word.size()) > kMaxListedWordBytes)
    return words;
  const auto add_word = [&](std::string_view each) {
    words.emplace_back(each);
    return true;
  };
  const auto add_group = [&](std::string_view group) {
    lists_.visit(list_name({index_, kWordsOfGroup, group}), {}, add_word);
    return true;
  };
  lists_.visit(list_name({index_, kGroupsOfWord, word}), {}, add_group);
  if (cutting == Cutting::kFolded)
    lists_.visit(list_name({index_, kGroupsOfFolded, word}), {}, add_group);
  std::erase(words, "");
  std::ranges::sort(words);
  words.erase(std::ranges::unique(words).begin(), words.end());
  return words;
}

void Synonyms::visit(absl::FunctionRef<void(std::string_view, std::string_view)> each) const {
  base::LongLoop loop;
  lists_.visit(list_name({index_, kGroupsOfWord}), {}, [&](std::string_view rest) {
    loop.step();
    storage::Row word;
    if (take_row(rest, storage::RowTail::kNothing, word)) each(word.name, rest);
    return true;
  });
}

absl::StatusOr<std::vector<std::string>> Synonyms::members_to_add(
    std::string_view group, std::span<const std::string_view> words) const {
  const auto is_too_long = [](std::string_view text) { return text.size() > kMaxListedWordBytes; };
  if (is_too_long(index_) || is_too_long(group) || std::ranges::any_of(words, is_too_long))
    return past_synonym_limit("synonyms, group names and index names are limited to",
                              kMaxListedWordBytes, "bytes");
  const std::string of_group = list_name({index_, kWordsOfGroup, group});
  const uint64_t in_group = lists_.range_of(of_group).count;
  std::set<std::string> added;
  base::LongLoop loop;
  for (const std::string_view word : words) {
    loop.step(16);
    if (std::string lower = to_lower(word); in_group == 0 || !lists_.has(of_group, lower))
      added.insert(std::move(lower));
    if (in_group + added.size() > kMaxSynonymsInGroup)
      return past_synonym_limit("a group of synonyms is limited to", kMaxSynonymsInGroup, "words");
  }
  const auto would_exceed = [&](std::string_view list) {
    return lists_.range_of(list).count + added.size() > kMaxSynonyms;
  };
  // The size of the whole set is quicker to find.
  if (would_exceed({}) && would_exceed(list_name({index_, kWordsOfGroup})))
    return past_synonym_limit("an index is limited to", kMaxSynonyms, "synonyms");
  std::set<std::string> members;
  for (const std::string& word : added) {
    members.insert(of_group + word);
    std::vector<std::string> of_word = {list_name({index_, kGroupsOfWord, word})};
    if (const std::string folded = fold_words(word); folded != word && !folded.empty())
      of_word.push_back(list_name({index_, kGroupsOfFolded, folded}));
    for (const std::string& list : of_word) {
      size_t others = 0;
      bool is_there = false;
      lists_.visit(list, {}, [&](std::string_view each) {
        is_there = each == group;
        return !is_there && ++others <= kMaxGroupsOfWord;
      });
      if (is_there) continue;
      if (others >= kMaxGroupsOfWord)
        return past_synonym_limit(base::concat("the word `", excerpt(word), "` can be in at most"),
                                  kMaxGroupsOfWord, "groups");
      members.insert(base::concat(list, group));
    }
  }
  return std::vector<std::string>(members.begin(), members.end());
}

}  // namespace kvorum::search
