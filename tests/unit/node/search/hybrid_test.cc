// FT.HYBRID: its replies and errors, and its ranking against one that is made of two FT.SEARCHes.
#include <algorithm>
#include <map>

#include "storage/search/numbers.h"
#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class HybridSearch : public VectorFixture {
 protected:
  using Scores = std::vector<std::pair<std::string, double>>;

  static Vector vector_at(float first) { return {first}; }
  // "~" stands for a blank within a word.
  Words command(std::string_view text) const {
    Words words;
    for (const std::string_view word : base::split(text, " "))
      std::ranges::replace(words.emplace_back(word), '~', ' ');
    words.insert(words.end(), {"PARAMS", "4", "v", bytes_of(target_), "q", "(red"});
    return words;
  }
  static std::string without_time(const std::string& reply) {
    return reply.substr(0, reply.find("+execution_time"));
  }
  // The reply without lengths and time, with blanks between its lines.
  std::string hybrid(std::string_view arguments) {
    const std::string reply =
        without_time(run_waiting(command(base::concat("FT.HYBRID i ", arguments))));
    std::string text;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (!line.empty() && line[0] != '$') text += base::concat(text.empty() ? "" : " ", line);
    }
    return text;
  }
  // Each key of the reply, with the first number after it.
  Scores scores(const std::string& text) {
    const std::string reply = run_waiting(command(text));
    EXPECT_TRUE(reply.starts_with('*')) << reply;
    Scores found;
    bool wants_number = false;
    for (const std::string_view line : base::split(reply, "\r\n")) {
      if (line.starts_with('k')) {
        found.emplace_back(line, 0.0);
        wants_number = true;
      } else if (const auto number = search::parse_real(line); wants_number && number.has_value()) {
        found.back().second = *number;
        wants_number = false;
      }
    }
    return found;
  }
  // "red" finds a and then b. By distance the order is c, b, a.
  void write_three() {
    create("FLAT");
    run({"HSET", "a", "w", "red red", "n", "1", "t", "x", "v", bytes_of(vector_at(3))});
    run({"HSET", "b", "w", "red oak", "n", "2", "t", "x", "v", bytes_of(vector_at(1))});
    run({"HSET", "c", "w", "oak oak", "n", "3", "t", "y", "v", bytes_of(vector_at(0))});
    link();
  }

  Vector target_ = {};
};

TEST_F(HybridSearch, RepliesWithMapsInBothProtocols) {
  write_three();
  const std::string query = "SEARCH red VSIM @v $v KNN 2 K 1 COMBINE RRF 2 CONSTANT 0 LIMIT 2 1";
  EXPECT_EQ(hybrid(query), "*8 +total_results :3 +results *1 *4 __key b __score 0.5 +warnings *0");
  run({"HELLO", "3"});
  EXPECT_EQ(hybrid(query), "%4 +total_results :3 +results *1 %2 __key b __score 0.5 +warnings *0");
}

TEST_F(HybridSearch, YieldsScoresAndLeavesOutMissingOnes) {
  write_three();
  const std::string expected =
      "*8 +total_results :3 +results *3 *6 near 1 both 2 n 3 *6 near 0.5 both 1 n 2 "
      "*4 both 0 n 1 +warnings *0";
  const std::string_view start = "SEARCH red VSIM @v $v RANGE 2 RADIUS 1 YIELD_SCORE_AS near ";
  // The count of COMBINE may include YIELD_SCORE_AS or not.
  for (const int count : {4, 6}) {
    EXPECT_EQ(hybrid(base::concat(start, "COMBINE LINEAR ", count,
                                  " ALPHA 0 BETA 2 YIELD_SCORE_AS both LOAD 1 @n")),
              expected);
  }
}

TEST_F(HybridSearch, KeyAndScoreComeBeforeYieldedScores) {
  write_three();
  EXPECT_THAT(hybrid("SEARCH none VSIM @v $v YIELD_SCORE_AS near COMBINE RRF 2 CONSTANT 0"),
              testing::HasSubstr("*6 __key c __score 1 near 1 "));
}

TEST_F(HybridSearch, RunsTheStepsOfAnAggregate) {
  write_three();
  EXPECT_EQ(hybrid("SEARCH red VSIM @v $v GROUPBY 1 @t REDUCE COUNT 0 AS c SORTBY 2 @t DESC"),
            "*8 +total_results :2 +results *2 *4 t y c 1 *4 t x c 2 +warnings *0");
  EXPECT_EQ(hybrid("2 SEARCH none VSIM @v $v LOAD 1 @n NOSORT FILTER @n>1 LIMIT 0 1"),
            "*8 +total_results :2 +results *1 *2 n 3 +warnings *0");
  EXPECT_EQ(hybrid("SEARCH none VSIM @v $v FILTER 3 @n:[1~1] POLICY ADHOC COMBINE RRF LOAD 1 @n"),
            "*8 +total_results :1 +results *1 *2 n 1 +warnings *0");
}

TEST_F(HybridSearch, TakesTheTextOfASearchBox) {
  write_three();
  EXPECT_EQ(hybrid("SEARCH $q=>{$text:~true} VSIM @v $v"), hybrid("SEARCH red VSIM @v $v"));
}

TEST_F(HybridSearch, CanBeProfiled) {
  write_three();
  const std::string reply = run_waiting(command("FT.PROFILE i HYBRID QUERY SEARCH red VSIM @v $v"));
  EXPECT_TRUE(reply.contains("+total_results\r\n:3\r\n")) << reply;
  EXPECT_TRUE(reply.starts_with("*9\r\n+total_results")) << reply;
  EXPECT_TRUE(shown(reply).contains("+VSIM *2 +Iterators profile *6 +Type +VECTOR")) << reply;
}

TEST_F(HybridSearch, ErrorsNameTheirCause) {
  write_three();
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"red VSIM @v $v", "SEARCH keyword is required"},
      {"3 SEARCH red VSIM @v $v", "exactly two subqueries"},
      {"SEARCH red SLOP 1 VSIM @v $v", "Unknown argument `SLOP` in SEARCH"},
      {"SEARCH *=>[KNN~1~@v~$v] VSIM @v $v", "not allowed in SEARCH"},
      {"SEARCH red VSIM v $v", "Missing @ prefix"},
      {"SEARCH red VSIM @n $v", "is not a VECTOR field"},
      {"SEARCH red VSIM @v $other", "No such parameter `other`"},
      {"SEARCH red VSIM @v $q", "query vector blob size (4)"},
      {"SEARCH red VSIM @v $v KNN 0", "Missing required argument K"},
      {"SEARCH red VSIM @v $v KNN 2 K 100001", "Invalid K value"},
      {"SEARCH red VSIM @v $v KNN 4 K 1 K 2", "Duplicate K argument"},
      {"SEARCH red VSIM @v $v RANGE 2 RADIUS -1", "Invalid RADIUS value"},
      {"SEARCH red VSIM @v $v FILTER @none:[1~2]", "Unknown field"},
      {"SEARCH red VSIM @v $v COMBINE SUM 0", "must be RRF or LINEAR"},
      {"SEARCH red VSIM @v $v COMBINE RRF 2 WINDOW 100001", "Invalid WINDOW value"},
      {"SEARCH red VSIM @v $v COMBINE RRF 2 ALPHA 1", "Unknown argument `ALPHA` in RRF"},
      {"SEARCH red VSIM @v $v COMBINE LINEAR 2 ALPHA 1", "Missing value for BETA"},
      {"SEARCH red YIELD_SCORE_AS s VSIM @v $v YIELD_SCORE_AS s", "specified more than once"},
      {"SEARCH red YIELD_SCORE_AS __score VSIM @v $v", "`__score` already exists"},
      {"SEARCH red VSIM @v $v YIELD_SCORE_AS __score", "`__score` already exists"},
      {"SEARCH red VSIM @v $v NOSORT SORTBY 1 @n", "NOSORT is not allowed with SORTBY"},
      {"SEARCH red VSIM @v $v WITHCURSOR", "WITHCURSOR in FT.HYBRID is not supported"},
  };
  for (const auto& [arguments, error] : cases) {
    const std::string reply = hybrid(arguments);
    EXPECT_TRUE(reply.starts_with('-') && reply.contains(error)) << arguments << ": " << reply;
  }
}

TEST_F(HybridSearch, AgreesWithTwoPlainSearches) {
  create("FLAT");
  fill(300);
  for (int round = 0; round < 100; ++round) {
    constexpr const char* kQueries[] = {"red", "oak|walk", "wal*", "none", "red~@n:[0~30]"};
    const std::string text = random_.pick(kQueries);
    const std::string filter = random_.one_in(2) ? "*" : "@n:[20~60]";
    const uint64_t window = 1 + random_.below(40), k = 1 + random_.below(40);
    const bool is_linear = random_.one_in(2);
    target_ = draw_vector();
    const std::string page = base::concat(" DIALECT 2 LIMIT 0 ", window);
    std::map<std::string, double> model;
    double rank = 0;
    for (const auto& [key, score] :
         scores(base::concat("FT.SEARCH i ", text, " NOCONTENT WITHSCORES", page)))
      model[key] += is_linear ? 0.3 * score : 1 / (60 + ++rank);
    rank = 0;
    for (const auto& [key, distance] : scores(
             base::concat("FT.SEARCH i (", filter, ")=>[KNN~", k, "~@v~$v~AS~d] RETURN 1 d", page)))
      model[key] += is_linear ? 0.7 / (1 + distance) : 1 / (60 + ++rank);
    const std::string query = base::concat(
        "FT.HYBRID i SEARCH ", text, " VSIM @v $v KNN 2 K ", k, " FILTER ", filter, " COMBINE ",
        is_linear ? "LINEAR" : "RRF", " 2 WINDOW ", window, " LIMIT 0 99");
    const Scores found = scores(query);
    ASSERT_EQ(found.size(), model.size()) << query;
    for (const auto& [key, score] : found) EXPECT_NEAR(score, model[key], 1e-9) << query;
    EXPECT_TRUE(std::ranges::is_sorted(found, std::greater(), &Scores::value_type::second));
  }
}

TEST_F(HybridSearch, ShowsOneMomentDespiteWritesDuringPauses) {
  constexpr uint64_t kKeys = 6000;
  create("FLAT");
  fill(kKeys);
  host.us_per_look = 600;
  Session& reader = connect();
  for (const std::string_view method : {"KNN 2 K 900", "RANGE 2 RADIUS 400000"}) {
    const Words words = command(
        base::concat("FT.HYBRID i SEARCH red VSIM @v $v ", method,
                     " COMBINE RRF 2 WINDOW 900 LOAD 4 @__key @__score @w @t LIMIT 0 2000"));
    run({"MULTI"});  // in a transaction it does not pause
    run(words);
    const std::string expected = without_time(run({"EXEC"}).substr(4));
    ASSERT_TRUE(expected.starts_with("*8")) << expected;
    execute(reader, words);
    EXPECT_NE(reader.waits_for, nullptr);
    for (; reader.waits_for != nullptr; tick()) {
      for (int i = 0; i < 100; ++i)
        random_.one_in(3) ? remove(random_.below(kKeys)) : write(random_.below(kKeys + 100));
      if (random_.one_in(2)) settle();
    }
    settle();
    take(*client);
    EXPECT_TRUE(without_time(take(reader)) == expected) << method;
  }
}

}  // namespace
}  // namespace kvorum::server
