// Searches that take several slices show one moment, whatever is written in between.
#include "tests/unit/node/search/vector_fixture.h"

namespace kvorum::server {
namespace {

class LongSearch : public VectorFixture {
 protected:
  static constexpr uint64_t kKeys = 6000;

  void prepare(std::string_view algorithm) {
    create(algorithm);
    fill(kKeys);
    host.us_per_look = 600;
    reader_ = &connect();
  }
  Words with_vector(std::string_view command, const std::string& query, std::string_view options) {
    Words words = {std::string(command),   "i", query, "DIALECT", "2", "PARAMS", "2", "v",
                   bytes_of(draw_vector())};
    for (const std::string_view word : base::split(options, " ")) words.emplace_back(word);
    return words;
  }
  // In a transaction it does not pause.
  std::string at_once(const Words& words) {
    run({"MULTI"});
    run(words);
    return run({"EXEC"}).substr(4);
  }
  void change_keys() {
    for (int i = 0; i < 150; ++i) {
      const uint64_t number = random_.below(kKeys + 100);
      const std::string key = base::concat("k", number);
      if (random_.one_in(2)) {
        write(number);
      } else if (random_.one_in(2)) {
        remove(number);
      } else if (random_.one_in(2)) {  // a large hash is changed in place
        execute(*client, {"HSET", key, "long", std::string(random_.below(40'000), 'x')});
      } else {
        execute(*client, {"RENAME", key, base::concat("k", random_.below(kKeys))});
      }
    }
    if (random_.one_in(2)) settle();
  }
  void expect_one_moment(const Words& words, const std::string& meanwhile = "") {
    const std::string expected = at_once(words);
    ASSERT_TRUE(expected.starts_with('*')) << expected;
    execute(*reader_, words);
    EXPECT_NE(reader_->waits_for, nullptr) << words[2];
    if (!meanwhile.empty()) check(meanwhile);
    for (; reader_->waits_for != nullptr; tick()) change_keys();
    settle();
    take(*client);
    EXPECT_TRUE(take(*reader_) == expected) << words[2];
  }

  // Each key has a word and a tag of its own, so a change takes terms away and brings others.
  void write_unique(uint64_t number) {
    const std::string term = base::concat("w", random_.below(1'000'000), "x");
    execute(*client, {"HSET", base::concat("k", number), "w", term + " red", "t", term});
  }
  void prepare_unique() {
    create("FLAT");
    for (uint64_t i = 0; i < kKeys; ++i) write_unique(i);
    link();
    host.us_per_look = 600;
    reader_ = &connect();
  }
  void change_unique() {
    for (int i = 0; i < 100; ++i) {
      const uint64_t number = random_.below(kKeys);
      random_.one_in(3) ? remove(number) : write_unique(number);
    }
    settle();
    take(*client);
  }

  Session* reader_ = nullptr;
};

TEST_F(LongSearch, PatternsAreExpandedInSlicesWhileTermsComeAndGo) {
  prepare_unique();
  for (const char* query : {"*77*", "red *7x", "%%%w123456x%%%", "@t:{*12*|w'w?3*5x'}"}) {
    for (const Words& words : {with_vector("FT.SEARCH", query, "WITHSCORES LIMIT 0 900"),
                               with_vector("FT.AGGREGATE", query, "LOAD 1 @t")}) {
      ASSERT_NE(execute(*reader_, words), Execution::kDone) << query;
      std::string expected;
      do {
        tick();
        change_unique();
        expected = at_once(words);
      } while (execute(*reader_, words) != Execution::kDone);
      EXPECT_GT(expected.size(), 200u) << query;
      EXPECT_TRUE(late_reply(*reader_) == expected) << query;
    }
  }
}

TEST_F(LongSearch, APatternWithManyWordsScoresEachKeyAsIfItWereAskedAlone) {
  check("FT.CREATE i SCHEMA w TEXT -> +OK");
  const auto write_words = [this](uint64_t key) {
    std::string text = random_.one_in(3) ? "x" : "y";
    for (uint64_t left = random_.below(4); left > 0; --left)
      text += base::concat(" ab", random_.below(1 + random_.below(3000)));
    execute(*client, {"HSET", base::concat("k", key), "w", text});
  };
  for (uint64_t key = 0; key < 10'000; ++key) write_words(key);
  settle();
  take(*client);
  reader_ = &connect();
  for (const char* query : {"ab*", "x ab*", "\"y\" ~ab*"}) {
    const Words words = {"FT.SEARCH", "i", query, "NOCONTENT", "WITHSCORES", "LIMIT", "0", "10000"};
    const std::string all = at_once(words);
    for (int i = 0; i < 100; ++i) {
      const std::string key = base::concat("k", random_.below(10'000));
      const std::string alone =
          run_waiting({"FT.SEARCH", "i", query, "NOCONTENT", "WITHSCORES", "INKEYS", "1", key});
      ASSERT_TRUE(alone == "*1\r\n:0\r\n" ? !all.contains(key + "\r")
                                          : all.contains(alone.substr(8)))
          << query << alone;
    }
    host.us_per_look = 600;
    while (execute(*reader_, words) != Execution::kDone) tick();
    EXPECT_NE(reader_->waits_for, nullptr);
    for (; reader_->waits_for != nullptr; tick()) write_words(random_.below(10'000));
    EXPECT_TRUE(late_reply(*reader_) == all) << query;
    take(*client);
  }
}

TEST_F(LongSearch, TheTimeForPatternsCountsForTheCommand) {
  prepare_unique();
  EXPECT_EQ(run_waiting(with_vector("FT.SEARCH", "*zz*", "TIMEOUT 3")),
            "-Timeout limit was reached\r\n");
  set_option("slowlog-log-slower-than", "5000");
  EXPECT_EQ(run_waiting(with_vector("FT.SEARCH", "*zz*", "")), "*1\r\n:0\r\n");
  EXPECT_EQ(run({"SLOWLOG", "LEN"}), ":1\r\n");
}

TEST_F(LongSearch, TheValuesOfATagAreThoseOfItsFirstMoment) {
  prepare_unique();
  const Words words = {"FT.TAGVALS", "i", "t"};
  const std::string expected = at_once(words);
  execute(*reader_, words);
  int slices = 0;
  for (; reader_->waits_for != nullptr; tick(), ++slices) change_unique();
  EXPECT_GT(slices, 2);
  EXPECT_TRUE(late_reply(*reader_) == expected);
}

TEST_F(LongSearch, IfTheIndexIsReplacedPatternsBeginAgainAndTagValuesFail) {
  prepare_unique();
  const Words search = with_vector("FT.SEARCH", "*zz*", "NOCONTENT");
  ASSERT_NE(execute(*reader_, search), Execution::kDone);
  Session& lister = connect();
  execute(lister, {"FT.TAGVALS", "i", "t"});
  execute(*client, {"FLUSHALL"});
  execute(*client, {"FT.CREATE", "i", "SCHEMA", "w", "TEXT"});
  execute(*client, {"HSET", "k", "w", "pizza"});
  while (execute(*reader_, search) != Execution::kDone) tick();
  EXPECT_EQ(late_reply(*reader_), "*2\r\n:1\r\n$1\r\nk\r\n");
  EXPECT_EQ(late_reply(lister), "-TRYAGAIN The index was dropped or rebuilt during the search\r\n");
}

TEST_F(LongSearch, NoPatternIsExpandedForAUserWhoMayNotReadTheIndex) {
  prepare_unique();
  check("ACL SETUSER u on nopass ~other:* +ft.search -> +OK");
  execute(*reader_, {"AUTH", "u", "any"});
  EXPECT_EQ(late_reply(*reader_), "+OK\r\n");
  EXPECT_EQ(execute(*reader_, with_vector("FT.SEARCH", "*zz*", "")), Execution::kDone);
  EXPECT_TRUE(late_reply(*reader_).starts_with("-NOPERM"));
}

TEST_F(LongSearch, AReplyOfManyPiecesIsTheSameAsInATransaction) {
  prepare_unique();
  for (uint64_t i = 0; i < 300; ++i)
    execute(*client, {"HSET", base::concat("k", i), "long", std::string(50 * i, 'x')});
  link();
  expect_one_moment(with_vector("FT.SEARCH", "*", "LIMIT 0 10000"));
}

TEST_F(LongSearch, ASearchGivesWhatItWouldHaveGivenAtOnce) {
  prepare("FLAT");
  for (const char* query :
       {"*", "walk | red", "\"red oak\"", "@t:{t1*|t2*|t3*|t4*|t5*|t6*}", "@n:[3 90] -tall",
        "wa* ~red", "*=>[KNN 300 @v $v]", "(@n:[0 70] | oak)=>[KNN 50 @v $v]",
        "@v:[VECTOR_RANGE 450000 $v]=>{$yield_distance_as: d}"}) {
    expect_one_moment(with_vector("FT.SEARCH", query, "WITHSCORES LIMIT 5 900"));
    expect_one_moment(with_vector("FT.SEARCH", query, "SORTBY t DESC RETURN 2 t n"));
  }
}

TEST_F(LongSearch, SoDoesAWalkThroughTheGraph) {
  prepare("HNSW");
  for (int i = 0; i < 3; ++i) {
    // At this breadth the walk finds all of the nearest.
    expect_one_moment(with_vector("FT.SEARCH", "*=>[KNN 5 @v $v EF_RUNTIME 150]", ""));
    link();
  }
}

TEST_F(LongSearch, SoDoesAnAggregate) {
  prepare("FLAT");
  for (const char* steps :
       {"LOAD *",
        "GROUPBY 0 REDUCE TOLIST 1 @t AS l GROUPBY 0 REDUCE TOLIST 1 @l REDUCE COUNT_DISTINCT 1 @l",
        "GROUPBY 1 @t REDUCE SUM 1 @n AS s REDUCE TOLIST 1 @w",
        "LOAD 1 @__key FILTER exists(@n) APPLY @n*2 AS m SORTBY 2 @m DESC MAX 500"}) {
    expect_one_moment(with_vector("FT.AGGREGATE", "*", steps));
  }
}

TEST_F(LongSearch, AllReadsOfACursorShowItsFirstMoment) {
  prepare("FLAT");
  const auto rows_in = [](const std::string& reply) {
    const size_t first = reply.find("*4\r\n$5\r\n__key");
    return first == reply.npos ? std::string() : reply.substr(first);
  };
  const std::string all = rows_in(at_once(with_vector("FT.AGGREGATE", "*", "LOAD 2 @__key @t")));
  std::string read;
  Words next = with_vector("FT.AGGREGATE", "*", "LOAD 2 @__key @t WITHCURSOR COUNT 700");
  while (next.back() != "0") {
    execute(*reader_, next);
    const std::string reply = late_reply(*reader_);
    ASSERT_TRUE(reply.starts_with('*')) << reply;
    const size_t last = reply.rfind("\n:") + 1;
    read += rows_in(reply.substr(0, last));
    next = {"FT.CURSOR", "READ", "i", reply.substr(last + 1, reply.size() - last - 3)};
    change_keys();
  }
  EXPECT_GT(all.size(), kKeys * 20);
  EXPECT_TRUE(read == all);
  tick();
  EXPECT_TRUE(node->index_upkeep().long_searches().cursors().empty());
}

TEST_F(LongSearch, ItGoesOnWhileFieldsAreAdded) {
  prepare("FLAT");
  int added = 0;
  for (const char* query : {"walk | red", "\"red oak\"", "@n:[3 90] -tall", "*=>[KNN 300 @v $v]"}) {
    // The new field has the same words again, which changes all scores.
    expect_one_moment(
        with_vector("FT.SEARCH", query, "WITHSCORES SCORER TFIDF LIMIT 5 900"),
        base::concat("FT.ALTER i SCHEMA ADD w AS w", added, " TEXT t AS t", added, " TAG -> +OK"));
    for (++added; node->index_upkeep().tick_wanted();) tick();
  }
}

TEST_F(LongSearch, ItFailsIfItsIndexGoes) {
  prepare("FLAT");
  execute(*reader_, with_vector("FT.SEARCH", "*", "SORTBY t"));
  run({"FLUSHALL"});
  EXPECT_EQ(late_reply(*reader_),
            "-TRYAGAIN The index was dropped or rebuilt during the search\r\n");
}

TEST_F(LongSearch, ItEndsWithItsClient) {
  prepare("FLAT");
  execute(*reader_, with_vector("FT.AGGREGATE", "*", "LOAD * WITHCURSOR"));
  EXPECT_EQ(info("index_total"), "1");
  node->disconnect(*reader_);
  EXPECT_EQ(info("index_total"), "0");
  for (int i = 0; i < 100; ++i) tick();
  EXPECT_FALSE(node->index_upkeep().tick_wanted());
}

TEST_F(LongSearch, ItIsCountedOnceWithTheTimeOfAllSlices) {
  prepare("FLAT");
  set_option("slowlog-log-slower-than", "5000");
  for (const char* command : {"FT.SEARCH", "FT.AGGREGATE"}) {
    run({"CONFIG", "RESETSTAT"});
    run({"SLOWLOG", "RESET"});
    execute(*reader_,
            with_vector(command, "*", command[3] == 'S' ? "SORTBY t" : "SORTBY 1 @t MAX 10"));
    ASSERT_NE(reader_->waits_for, nullptr);
    const CommandStatistics& figures = *reader_->activity.last_statistics;
    EXPECT_TRUE(late_reply(*reader_).starts_with('*'));
    EXPECT_EQ(figures.calls, 1u);
    EXPECT_GT(figures.microseconds, 5000u);
    EXPECT_EQ(figures.latency.total(), 1u);
    EXPECT_GE(figures.latency.percentile_us(50), static_cast<int64_t>(figures.microseconds));
    EXPECT_EQ(run({"SLOWLOG", "LEN"}), ":1\r\n");
  }
}

TEST_F(LongSearch, OnlyItsOwnWorkCountsForItsTimeout) {
  prepare("FLAT");
  execute(*reader_, with_vector("FT.SEARCH", "*", "SORTBY t TIMEOUT 5"));
  EXPECT_EQ(late_reply(*reader_), "-Timeout limit was reached\r\n");
  execute(*reader_, with_vector("FT.SEARCH", "*", "SORTBY t TIMEOUT 1000 LIMIT 0 1"));
  host.stopwatch_now_us += 10'000'000;
  EXPECT_TRUE(late_reply(*reader_).starts_with("*3\r\n:6000\r\n"));
}

}  // namespace
}  // namespace kvorum::server
