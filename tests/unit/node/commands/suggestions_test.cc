// The commands on suggestions. stored_types_test.cc has their undo, snapshots and pieces.
#include "storage/types/suggestions/suggestions.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

#include "absl/strings/escaping.h"
#include "base/random_numbers.h"
#include "storage/types/suggestions/completion.h"
#include "storage/types/suggestions/suggestion_rows.h"
#include "storage/values/type_table.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

class SuggestionCommands : public ScriptedFixture {};

// The scores are those that Redis 8.0 answers.
TEST_F(SuggestionCommands, ScoresAreThoseOfRedis) {
  check(R"(
    FT.SUGADD k hello 1 -> :1
    FT.SUGADD k help 2 PAYLOAD pp -> :2
    FT.SUGADD k Hell 3 -> :3
    TYPE k -> +trietype0
    FT.SUGLEN k -> :3)");
  EXPECT_EQ(ask("FT.SUGGET k HEL WITHSCORES"),
            "*6 Hell 2.1213202476501465 help 1.4142135381698608 hello 0.5773502588272095");
  EXPECT_EQ(ask("FT.SUGGET k hell FUZZY WITHSCORES"),
            "*6 help 290630304 Hell 3 hello 0.7071067690849304");
  EXPECT_EQ(ask("FT.SUGGET k help FUZZY TRIM WITHPAYLOADS"), "*2 help pp");
  EXPECT_EQ(ask("FT.SUGGET k h MAX 1.7"), "*1 Hell");
}

TEST_F(SuggestionCommands, APayloadStaysAndTheKeyGoesWithTheLastSuggestion) {
  check(R"(
    FT.SUGADD k Éa 1 PAYLOAD p -> :1
    FT.SUGADD k Éa 2 INCR -> :1
    FT.SUGGET k é WITHSCORES WITHPAYLOADS -> *3 Éa 3 p
    FT.SUGADD k b 1 -> :2
    FT.SUGDEL k éa -> :0
    FT.SUGDEL k Éa -> :1
    FT.SUGDEL k b -> :1
    EXISTS k -> :0
    FT.SUGLEN k -> :0
    FT.SUGGET k a -> *0)");
}

TEST_F(SuggestionCommands, AnIgnoredFirstStringLeavesAnEmptyDictionary) {
  check(R"(
    FT.SUGADD k ignored 0 -> :0
    TYPE k -> +trietype0
    FT.SUGLEN k -> :0
    FT.SUGGET k i FUZZY -> *0
    EXPIRE k 100 -> :1
    RENAME k m -> +OK
    COPY m n -> :1
    FT.SUGADD m a 1 -> :1
    TTL m -> :100
    FT.SUGDEL m absent -> :0
    FT.SUGLEN m -> :1
    FT.SUGDEL n absent -> :0
    EXISTS n -> :0)");
  node->clock().set_replays(true);
  EXPECT_EQ(ask("FT.SUGADD long " + std::string(256, 'a') + " 1"), ":0");
  node->clock().set_replays(false);
  EXPECT_EQ(ask("EXISTS long"), ":1");
}

TEST_F(SuggestionCommands, BadArgumentsAreRefused) {
  check(R"(
    FT.SUGADD k a nan -> -ERR invalid score
    FT.SUGADD k a 1 foo -> -Unknown argument `foo`
    FT.SUGADD k a 1 PAYLOAD -> -Invalid payload: Expected an argument, but none provided
    FT.SUGADD k a inf -> :1
    FT.SUGADD k a -inf INCR -> -ERR resulting score is not a number (NaN)
    FT.SUGGET k a MAX 0 -> -MAX: Value is outside acceptable bounds
    FT.SUGGET k a MAX x -> -MAX: Could not convert argument to expected type
    FT.SUGGET k a foo -> -Unrecognized argument: foo
    SET s v -> +OK)");
  for (const char* line : {"FT.SUGADD s a 1", "FT.SUGDEL s a", "FT.SUGGET s a", "FT.SUGLEN s"})
    EXPECT_THAT(ask(line), testing::StartsWith("-WRONGTYPE"));
  EXPECT_EQ(ask("FT.SUGADD k " + std::string(255, 'a') + " 1"), ":2");
  EXPECT_THAT(ask("FT.SUGADD k " + std::string(256, 'a') + " 1"), testing::StartsWith("-ERR a s"));
  EXPECT_THAT(run({"FT.SUGADD", "k", "a", "1", "PAYLOAD", std::string((1 << 20) + 1, 'p')}),
              testing::StartsWith("-ERR the payload"));
  EXPECT_EQ(ask("FT.SUGGET k " + std::string(100, 'a')), "-Invalid query");
  EXPECT_EQ(ask("FT.SUGGET k " + std::string(200, 'a')), "-Invalid query length");
}

TEST_F(SuggestionCommands, ADumpOfRedisIsRestored) {
  const std::string dump = absl::HexStringToBytes(
      "0781b6b89eb72a5ed0010202050648c3a96c7000040000000000000040050100050668656c6c6f00040000000000"
      "00f83f0503707068000e00f0c57e9ec685667a");
  ASSERT_EQ(run({"RESTORE", "k", "0", dump}), "+OK\r\n");
  EXPECT_EQ(ask("FT.SUGGET k h"), "*2 Hélp hello");
  EXPECT_EQ(ask("FT.SUGGET k HELL WITHSCORES WITHPAYLOADS"), "*3 hello 1.0606601238250732 pp");
}

TEST_F(SuggestionCommands, AReplayFindsTheLettersThatRedisHasCutTo16Bits) {
  run({"FT.SUGADD", "k", "ab\uF600", "1"});
  EXPECT_EQ(ask("FT.SUGDEL k ab\U0001F600"), ":0");
  node->clock().set_replays(true);
  EXPECT_EQ(ask("FT.SUGADD k ab\U0001F600 3 INCR"), ":1");
  EXPECT_EQ(ask("FT.SUGGET k ab\uF600 MAX 1"), "*1 ab\uF600");
  EXPECT_EQ(ask("FT.SUGDEL k ab\U0001F600"), ":1");
  node->clock().set_replays(false);
  EXPECT_EQ(ask("EXISTS k"), ":0");
}

TEST_F(SuggestionCommands, ALoneLeadByteHidesNoFuzzyMatch) {
  run({"FT.SUGADD", "u", "aébc", "1"});
  run({"FT.SUGADD", "u", "a\xc3", "1"});
  EXPECT_EQ(ask("FT.SUGGET u axbc FUZZY"), "*1 aébc");
  run({"FT.SUGADD", "v", "\xc3xy", "1"});
  EXPECT_EQ(ask("FT.SUGGET v éxy FUZZY"), "*1 \xc3xy");
}

using SuggestionWeights = std::map<std::string, float>;

// The fewest edits that make some beginning of the text out of the prefix.
size_t edits_to_begin(std::string_view prefix, std::string_view text) {
  std::vector<size_t> row(text.size() + 1);
  for (size_t j = 0; j < row.size(); ++j) row[j] = j;
  for (const char letter : prefix) {
    std::vector<size_t> next = {row[0] + 1};
    for (size_t j = 1; j < row.size(); ++j)
      next.push_back(std::min({row[j] + 1, next[j - 1] + 1, row[j - 1] + (letter != text[j - 1])}));
    row = next;
  }
  return std::ranges::min(row);
}

std::vector<std::pair<std::string, float>> model_completions(
    const SuggestionWeights& weights, const storage::CompletionQuery& query) {
  const std::string prefix = base::lower(query.prefix);
  std::vector<std::tuple<float, std::string, bool, std::string>> all;
  for (const auto& [text, weight] : weights) {
    const std::string folded = base::lower(text);
    const size_t edits = edits_to_begin(prefix, folded);
    if (edits > size_t{query.fuzzy}) continue;
    const bool exact =
        text.size() == prefix.size() && text.starts_with(prefix.substr(0, (prefix.size() + 1) / 2));
    float score = exact ? 0x1p31f : weight;
    if (query.fuzzy && (edits == 1 || prefix.empty()))
      score = static_cast<float>(double{score} * std::exp(-2.0));
    const auto extra = static_cast<double>(std::abs(std::ssize(text) - std::ssize(prefix)));
    all.emplace_back(-static_cast<float>(double{score} / std::sqrt(1 + extra)), folded,
                     folded != text, text);
  }
  std::ranges::sort(all);
  std::vector<std::pair<std::string, float>> best;
  for (size_t i = 0; i < std::min(all.size(), query.most); ++i)
    best.emplace_back(std::get<3>(all[i]), -std::get<0>(all[i]));
  return best;
}

// Few letters make stems with many keys, which are searched by their groups.
TEST_F(SuggestionCommands, RandomDictionariesAgreeWithAModel) {
  for (const int64_t highest : {1, 10, 100'000, -50}) {
    base::RandomNumbers random(static_cast<uint64_t>(highest));
    const auto word = [&random](uint64_t letters) {
      std::string text;
      while (text.size() < letters) text += "aaabbbccA"[random.below(9)];
      return text;
    };
    const std::string key = std::to_string(highest);
    SuggestionWeights weights;
    for (int i = 0; i < 4000; ++i) {
      const std::string text = word(1 + random.below(10));
      if (random.below(5) == 0) {
        ASSERT_EQ(ask("FT.SUGDEL " + key + " " + text), base::concat(":", weights.erase(text)));
        continue;
      }
      const auto size =
          static_cast<int64_t>(random.below(static_cast<uint64_t>(std::abs(highest))));
      const int64_t weight = highest < 0 ? -1 - size : 1 + size;
      weights[text] = static_cast<float>(weight);
      ASSERT_EQ(ask(base::concat("FT.SUGADD ", key, " ", text, " ", weight)),
                base::concat(":", weights.size()));
    }
    const auto& index = node->keyspace().find(0, key)->as<storage::Suggestions>().index();
    for (int i = 0; i < 100; ++i) {
      const std::string prefix = word(random.below(6));
      const storage::CompletionQuery query{prefix, i % 2 == 0, 1 + random.below(20)};
      std::vector<std::pair<std::string, float>> found;
      for (const storage::Completion& each : complete_prefix(index, query))
        found.emplace_back(each.text, each.score);
      ASSERT_EQ(found, model_completions(weights, query)) << key << " " << prefix << " " << i;
    }
  }
}

TEST(SuggestionsType, AnEmptyDictionaryIsDescribedAsHavingNoSuggestions) {
  const auto describe = [](std::string_view value) {
    constexpr storage::ValueType kType = storage::ValueType::kSuggestions;
    return storage::methods_of(kType).describe({.type = kType, .key = "k", .value = value});
  };
  EXPECT_EQ(describe(storage::kNoSuggestions), "no suggestions");
  std::string rows;
  storage::append_suggestion_row({.text = "hello", .weight = 1}, rows);
  EXPECT_EQ(describe(rows), R"(suggest "hello")");
}

}  // namespace
}  // namespace kvorum::server
