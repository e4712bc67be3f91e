// The short form in which a stream keeps its entries: what comes out is what the log has.
#include "storage/types/stream/stream_entries.h"

#include <gtest/gtest.h>

#include <bit>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

using RowsByName = std::map<std::string, std::string>;

std::string entry_row(StreamId id, const std::vector<std::string>& words) {
  const std::vector<std::string_view> views(words.begin(), words.end());
  std::string row;
  append_stream_row(NewStreamEntry{id, views}, row);
  return row;
}

void insert_entry_row(std::string_view bytes, StreamEntries& entries) {
  Row row;
  StreamEntry entry;
  ASSERT_TRUE(take_row(bytes, RowTail::kValue, row) && bytes.empty() && is_stream_row(row));
  ASSERT_TRUE(parse_stream_row(row, entry));
  entries.insert(entry);
}

void expect_entry_rows(const StreamEntries& entries, const RowsByName& model) {
  std::string expected, encoded;
  for (const auto& [name, row] : model) expected += row;
  entries.visit_encoded([&](std::string_view piece) { encoded += piece; });
  EXPECT_TRUE(encoded == expected);
}

// On both sides of each power of two, where the length of a number's bytes may change.
uint64_t number_near_a_limit(simulation::Random& random) {
  return std::rotl(uint64_t{1}, static_cast<int>(random.below(64))) * random.below(3) -
         random.below(2);
}

// Of `kinds` lists of fields, of which some are too long for a layout.
std::vector<std::string> random_entry_words(simulation::Random& random, uint64_t kinds) {
  const uint64_t kind = random.below(kinds);
  std::vector<std::string> words;
  for (uint64_t i = 0; i <= kind % 3; ++i) {
    words.emplace_back(kind % 17 == 16 ? 2100 + kind : kind / 3, 'f');
    words.emplace_back(random.below(random.below(30) == 0 ? 1500 : 9), static_cast<char>(~i));
  }
  return words;
}

class StreamEntriesTest : public testing::TestWithParam<uint64_t> {};

TEST_P(StreamEntriesTest, HoldWhatAMapOfRowsHolds) {
  simulation::Random random(GetParam());
  StreamEntries entries;
  RowsByName model;
  std::vector<std::pair<StreamEntries, RowsByName>> held;
  for (int i = 0; i < 1500; ++i) {
    const StreamId id{number_near_a_limit(random), number_near_a_limit(random)};
    std::string name = stream_name::entry(id);
    auto first = model.lower_bound(name);
    const bool there = model.contains(name);
    const auto below = static_cast<uint64_t>(std::distance(model.begin(), first));
    ASSERT_EQ(entries.count_below(id), below);
    ASSERT_EQ(entries.count_up_to(id), below + (there ? 1 : 0));
    ASSERT_EQ(entries.find(id).has_value(), there);
    if (!there && random.below(12) != 0) {
      insert_entry_row(model[name] = entry_row(id, random_entry_words(random, GetParam())),
                       entries);
      continue;
    }
    auto behind = first;
    for (uint64_t left = random.below(12); left > 0 && behind != model.end(); --left) ++behind;
    std::string last = behind == model.end() ? name : behind->first;
    // Also what is no entry's name.
    if (random.below(3) == 0) name.pop_back();
    if (random.below(3) == 0) last += '\0';
    std::string gone, expected;
    entries.erase(name, last, [&](const StreamEntry& entry) { append_stream_row(entry, gone); });
    for (first = model.lower_bound(name); first != model.end() && first->first <= last;) {
      expected += model.extract(first++).mapped();
    }
    ASSERT_TRUE(gone == expected);
    if (random.below(20) == 0) held.emplace_back(entries, model);
  }
  expect_entry_rows(entries, model);
  entries.erase(stream_name::entry({}), stream_name::entry(kMaxStreamId), [](const auto&) {});
  EXPECT_EQ(entries.memory_bytes(), 0u);
  for (const auto& [old, rows] : held) expect_entry_rows(old, rows);
}

INSTANTIATE_TEST_SUITE_P(KindsOfFields, StreamEntriesTest, testing::Values(1, 3, 20, 45, 300));

// Far more lists of fields come and go than there are layouts.
TEST(StreamEntriesMemory, FieldNamesAreKeptOnceAlsoAfterManyOthers) {
  StreamEntries entries;
  StreamId id{1'800'000'000'000, 0};
  for (int kind = 0; kind < 100; ++kind, ++id.ms) {
    insert_entry_row(entry_row(id, {std::to_string(kind), "v"}), entries);
    entries.erase(stream_name::entry({}), stream_name::entry({id.ms - 5, 0}), [](const auto&) {});
  }
  constexpr uint64_t kEntries = 5000;
  for (uint64_t i = 0; i < kEntries; ++i, ++id.ms) {
    insert_entry_row(entry_row(id, {"temperature", "21.5", "humidity", "40"}), entries);
  }
  EXPECT_LT(entries.memory_bytes(), kEntries * 18);  // a row of the log has 40 bytes
}

}  // namespace
}  // namespace kvorum::storage
