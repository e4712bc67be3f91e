// The structures of a column of terms, against plain containers.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "storage/disk/sized_bytes.h"
#include "storage/search/posting_list.h"
#include "storage/search/term_column.h"
#include "storage/search/term_patterns.h"
#include "storage/search/unicode.h"
#include "tests/support/random.h"

namespace kvorum::search {
namespace {

std::map<DocumentNumber, uint8_t> frequencies_from(const PostingList& list, DocumentNumber first) {
  std::map<DocumentNumber, uint8_t> found;
  for (PostingList::Cursor cursor(list, first); !cursor.at_end(); cursor.skip(1))
    found[cursor.document()] = cursor.run().front().frequency;
  return found;
}

TEST(PostingListTest, ItIsASortedMapThroughGrowthAndShrinking) {
  simulation::Random random(1);
  storage::Relocation relocation{.worth_moving = [](const void*) { return true; }};
  PostingList list;
  std::map<DocumentNumber, uint8_t> model;
  size_t bytes = 0;
  for (int step = 0; step < 20'000 || !model.empty(); ++step) {
    const auto document =
        static_cast<DocumentNumber>(random.below(static_cast<uint64_t>(step) / 4 + 2));
    if (step < 20'000 && !random.one_in(4)) {
      model[document] = static_cast<uint8_t>(random.between(1, 255));
      list.put(Posting::of(document, {model[document], 1}), bytes);
    } else if (const auto known = model.lower_bound(document); known != model.end()) {
      list.erase(known->first, bytes);
      model.erase(known);
    }
    ASSERT_EQ(list.size(), model.size());
    if (step % 500 != 0) continue;
    for (size_t i = 0; i < list.block_count(); ++i) list.relocate_block(i, relocation);
    ASSERT_EQ(frequencies_from(list, document), std::map(model.lower_bound(document), model.end()));
    ASSERT_LE(bytes, 16 * model.size());
    PostingList::Cursor cursor(list, 0);
    for (DocumentNumber wanted = 0; !cursor.at_end();
         wanted += static_cast<DocumentNumber>(random.below(700))) {
      cursor.skip_to(wanted);
      const auto next = model.lower_bound(wanted);
      ASSERT_EQ(cursor.at_end(), next == model.end());
      ASSERT_TRUE(cursor.at_end() || cursor.document() == next->first);
    }
  }
  EXPECT_EQ(bytes, 0u);
}

TEST(TermTableTest, EveryTermIsFoundWhileTheTableGrowsAndNumbersAreUsedAgain) {
  simulation::Random random(2);
  TermTable table(7);
  std::map<std::string, TermNumber> model;
  for (int step = 0; step < 30'000; ++step) {
    const uint64_t drawn = random.below(5000);
    const std::string text = std::string(drawn % 13, 'x') + std::to_string(drawn);
    const auto known = model.find(text);
    ASSERT_EQ(table.find(text), known == model.end() ? std::nullopt : std::optional(known->second));
    if (known == model.end()) {
      model[text] = table.add(text);
    } else if (random.one_in(3)) {
      table.remove(known->second);
      model.erase(known);
    }
  }
  EXPECT_LE(table.end(), 5000u);
  for (const auto& [text, number] : model) table.remove(number);
  EXPECT_EQ(table.memory_bytes(), 0u);
}

TEST(TermCellTest, TheQuickSearchForAPairMissesNoneAndRulesOutMost) {
  simulation::Random random(4);
  constexpr TermNumber kTerms[] = {0, 5, 127, 128, 133, 255, 16'383, 16'384, 3'000'005};
  int absent = 0, ruled_out = 0;
  for (int i = 0; i < 3000; ++i) {
    const TermNumber first = random.pick(kTerms), second = random.pick(kTerms);
    std::string bytes;
    bool has_pair = false;
    for (uint32_t previous = kFirstValueMark; !random.one_in(20);) {
      const bool is_mark = bytes.empty() || random.one_in(8);
      const TextFields field = TextFields(1) << static_cast<int>(random.below(3));
      const uint32_t entry =
          is_mark ? value_mark({1 + random.below(9), field}) : random.pick(kTerms);
      storage::append_varint(entry, bytes);
      has_pair |= std::exchange(previous, entry) == first && (is_mark || entry == second);
    }
    const bool may_have = TermCell{bytes}.may_have_pair(first, second);
    ASSERT_TRUE(may_have || !has_pair);
    absent += has_pair ? 0 : 1;
    ruled_out += may_have ? 0 : 1;
  }
  EXPECT_GT(ruled_out, absent / 2);
}

// From `term` to the pattern's word, by the definition.
int edits_between(std::string_view term, std::string_view word, const TermPattern& pattern) {
  if (word.empty() && (term.empty() || pattern.is_prefix)) return 0;
  const auto first = [](std::string_view text) { return text.substr(0, first_letter_bytes(text)); };
  const auto rest = [](std::string_view text) { return text.substr(first_letter_bytes(text)); };
  if (term.empty()) return 1 + edits_between({}, rest(word), pattern);
  if (word.empty()) return 1 + edits_between(rest(term), {}, pattern);
  if (first(term) == first(word)) return edits_between(rest(term), rest(word), pattern);
  int least =
      std::min({edits_between(rest(term), word, pattern), edits_between(term, rest(word), pattern),
                edits_between(rest(term), rest(word), pattern)});
  if (pattern.allows_swaps && !rest(term).empty() && !rest(word).empty() &&
      first(term) == first(rest(word)) && first(word) == first(rest(term))) {
    least = std::min(least, edits_between(rest(rest(term)), rest(rest(word)), pattern));
  }
  return 1 + least;
}

TEST(FuzzyWordTest, SkippingThroughTheDictionaryMissesNoTerm) {
  simulation::Random random(3);
  const auto draw_word = [&] {
    constexpr const char* kLetters[] = {"a", "b", "c", "d", "z", "é", "è", "茶", "\xc3", "\xff"};
    std::string word;
    for (int64_t i = random.between(1, 5); i > 0; --i) word += random.pick(kLetters);
    return word;
  };
  const IndexReader::List readers;
  TermColumn column(7, readers);
  std::map<TermNumber, std::string> words;
  for (int i = 0; i < 4000; ++i) {
    const std::string word = draw_word();
    words[column.find_or_add(word)] = word;
  }
  QueryBudget budget([](size_t) { return absl::OkStatus(); });
  for (int i = 0; i < 30; ++i) {
    const TermPattern pattern{TermPattern::Kind::kFuzzy, draw_word(), 1 + i % 3, i % 2 == 0,
                              i % 5 < 2};
    std::multiset<std::string> found, expected;
    PatternScan scan(pattern);
    const auto add_and_pause = [&](TermNumber term) {
      found.insert(words[term]);
      budget.set_slice_over(true);
    };
    do {
      budget.set_slice_over(false);
    } while (!scan.proceed(column, /*may_pause=*/true, budget, add_and_pause));
    for (const auto& [term, word] : words) {
      if (edits_between(word, pattern.text, pattern) <= pattern.distance) expected.insert(word);
    }
    ASSERT_EQ(found, expected) << pattern.text;
  }
}

}  // namespace
}  // namespace kvorum::search
