// Indexes follow all that happens to keys, are built in slices, and count as memory.
#include "storage/values/relocation.h"
#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class SearchUpkeep : public SearchFixture {
 protected:
  void create() { check("FT.CREATE i PREFIX 1 k SCHEMA t TAG x TEXT -> +OK"); }
  // Each has a tag and a few words of its own.
  void fill(int keys, int first = 0) {
    check(base::concat("EVAL for\ti=", first, ",", first + keys - 1,
                       "\tdo\tredis.call('HSET','k'..i,'t','all,t'..i,'x','a'..i..',b'..i)\tend"
                       " 0 -> nil"));
  }
  std::string count(std::string_view query) {
    return run_waiting({"FT.SEARCH", "i", std::string(query), "LIMIT", "0", "0"}).substr(4);
  }
};

TEST_F(SearchUpkeep, RenamesCopiesMovesAndOtherTypes) {
  create();
  check(R"(
    HSET k1 t x -> :1
    COPY k1 k2 -> :1
    COPY k1 k3 -> :1
    COPY k1 k4 -> :1
    RENAME k1 elsewhere -> +OK
    MOVE k2 1 -> :1
    SET k3 text -> +OK)");
  EXPECT_EQ(find("@t:{x}"), "k4");
  check("RENAME elsewhere k5 -> +OK");
  EXPECT_EQ(find("@t:{x}"), "k4 k5");
  check("SWAPDB 0 1 -> +OK");
  EXPECT_EQ(find("@t:{x}"), "k2");
  check(R"(
    SELECT 1 -> +OK
    DEL k4 -> :1
    SWAPDB 0 1 -> +OK
    SELECT 0 -> +OK)");
  EXPECT_EQ(find("@t:{x}"), "k5");
}

TEST_F(SearchUpkeep, MemoryStatsShowTheIndexes) {
  check("FT.CREATE i SCHEMA n NUMERIC -> +OK\nHSET a n 1 -> :1\nHSET b n text -> :1");
  EXPECT_EQ(find("@n:[-inf +inf]"), "a");
  const std::string stats = run({"MEMORY", "STATS"});
  EXPECT_THAT(stats, HasSubstr(base::concat("search.bytes\r\n:", index_bytes(), "\r\n")));
  EXPECT_THAT(stats, HasSubstr("search.indexes\r\n:1\r\n"));
  EXPECT_THAT(stats, HasSubstr("search.building\r\n:0\r\n"));
  EXPECT_THAT(stats, HasSubstr("search.failed-keys\r\n:1\r\n"));
}

TEST_F(SearchUpkeep, AFlushOfDatabase0DeletesTheDefinitions) {
  create();
  check(R"(
    SELECT 1 -> +OK
    FLUSHDB -> +OK
    FT._LIST -> *1 +i
    SELECT 0 -> +OK
    FLUSHDB -> +OK
    FT._LIST -> *0)");
  create();
  check(R"(
    FLUSHALL -> +OK
    FT._LIST -> *0)");
}

TEST_F(SearchUpkeep, AScriptSeesItsOwnChangesAndTheirRollbackIsFollowed) {
  create();
  check(R"(
    HSET k1 t x -> :1
    CLIENT ROLLBACK ON -> +OK)");
  for (const std::string change :
       {"redis.call('DEL','k1')", "redis.call('HSET','k1','t','y')",
        "redis.call('FLUSHALL') redis.call('FT.CREATE','i','SCHEMA','t','TAG')",
        "redis.call('SWAPDB',0,1)"}) {
    EXPECT_THAT(run({"EVAL",
                     change + " return redis.error_reply('found ' .. "
                              "redis.call('FT.SEARCH','i','@t:{x}')[1])",
                     "0"}),
                HasSubstr("found 0"));
    EXPECT_EQ(find("@t:{x}"), "k1") << change;
  }
}

TEST_F(SearchUpkeep, WhatHasExpiredIsNotFoundThoughNothingHasRemovedItYet) {
  create();
  check(R"(
    HSET k1 t x -> :1
    HSET k2 t x x word -> :2
    HSET k3 t x -> :1
    PEXPIRE k1 10 -> :1
    HPEXPIRE k2 10 FIELDS 1 t -> *1 :1)");
  EXPECT_EQ(info("num_docs"), "3");
  advance_ms(20);
  EXPECT_EQ(find("@t:{x}"), "k3");
  EXPECT_EQ(find("word"), "k2");
  EXPECT_EQ(info("num_docs"), "2");
}

TEST_F(SearchUpkeep, ExpiredKeysThatAPauseKeepsAreHidden) {
  create();
  check(R"(
    HSET k1 t x -> :1
    HSET k2 t x x word -> :2
    PEXPIRE k1 10 -> :1
    HPEXPIRE k2 10 FIELDS 1 t -> *1 :1
    CLIENT PAUSE 100000 WRITE -> +OK)");
  advance_ms(20);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(find("@t:{x}"), "");
    check("FT.SEARCH i word -> *3 :1 k2 *2 x word");
    check("FT.SEARCH i word SORTBY t WITHSORTKEYS NOCONTENT -> *3 :1 k2 nil");
  }
  EXPECT_EQ(node->keyspace().size(0), 2u);
}

TEST_F(SearchUpkeep, ASearchWaitsWhileManyExpiredKeysAreRemovedInSlices) {
  create();
  fill(5000);
  check("EVAL for\ti=0,4999\tdo\tredis.call('PEXPIRE','k'..i,10)\tend 0 -> nil");
  advance_ms(20);
  EXPECT_EQ(execute(*client, {"FT.SEARCH", "i", "*"}), Execution::kComeAgain);
  EXPECT_EQ(count("*"), ":0\r\n");
}

TEST_F(SearchUpkeep, ASearchDoesNotWaitForExpiredKeysOfOthers) {
  create();
  check(R"(
    HSET k1 t x -> :1
    HSET k2 t x -> :1
    PEXPIRE k1 15 -> :1
    PEXPIRE k2 5 -> :1
    PEXPIRE k2 1000 -> :1)");
  run({"EVAL", "for i=1,5000 do redis.call('HSETEX','o'..i,'PX',10,'FIELDS',1,'t','x') end", "0"});
  advance_ms(20);
  EXPECT_EQ(execute(*client, {"FT.SEARCH", "i", "*", "NOCONTENT"}), Execution::kDone);
  EXPECT_GT(node->keyspace().size(0), 5000u);
  EXPECT_EQ(late_reply(*client), "*2\r\n:1\r\n$2\r\nk2\r\n");
}

TEST_F(SearchUpkeep, AfterAlterOnlyCommandsThatNeedANewFieldWait) {
  fill(5000);
  check("FT.CREATE i PREFIX 1 k SCHEMA t AS old TEXT -> +OK");
  EXPECT_EQ(find("t7"), "k7");
  check("FT.ALTER i SCHEMA ADD t TAG -> +OK");
  advance_ms(5000);
  EXPECT_EQ(find("t7"), "k7");
  check("FT.ALTER i SCHEMA ADD x TEXT -> +OK");
  advance_ms(5000);
  check(R"(
    FT.SEARCH i @old:t7 RETURN 1 x -> *3 :1 k7 *2 x a7,b7
    FT.SEARCH i t7 INFIELDS 1 old NOCONTENT -> *2 :1 k7
    FT.AGGREGATE i @old:t7 GROUPBY 1 @t -> *2 :1 *2 t all,t7
    FT.SEARCH i @y:a -> -Unknown field at offset 0 near y)");
  for (const char* command : {"FT.SEARCH i a7", "FT.SEARCH i -@t:{t7}", "FT.SEARCH i * SORTBY t",
                              "FT.AGGREGATE i @x:a7", "FT.TAGVALS i t"})
    EXPECT_THAT(ask(command), StartsWith("-LOADING the index is being built")) << command;
  EXPECT_LT(std::stod(info("percent_indexed")), 1);
  while (info("indexing") == "1") tick();
  EXPECT_EQ(find("a7 @t:{t7}"), "k7");
}

TEST_F(SearchUpkeep, ADefinitionThatOnlyBeginsLikeTheLastOneIsBuiltAnew) {
  check(R"(
    HSET k1 t Red -> :1
    FT.CREATE i SCHEMA t TAG -> +OK)");
  run({"MULTI"});
  run({"FT.DROPINDEX", "i"});
  run({"FT.CREATE", "i", "SCHEMA", "t", "TAG", "CASESENSITIVE", "n", "NUMERIC"});
  run({"EXEC"});
  EXPECT_EQ(find("@t:{Red}"), "k1");
}

TEST_F(SearchUpkeep, ABuildTakesManyTicksAndNoResultIsPartial) {
  fill(5000);
  create();
  EXPECT_EQ(info("num_docs"), "5000");
  EXPECT_EQ(info("indexing"), "1");
  EXPECT_LT(std::stod(info("percent_indexed")), 0.5);
  EXPECT_THAT(ask("EVAL return\tredis.call('FT.SEARCH','i','*') 0"),
              StartsWith("-ERR the index is being built"));
  EXPECT_EQ(execute(*client, {"FT.SEARCH", "i", "*"}), Execution::kComeAgain);
  client = &connect();
  fill(100, 4950);
  check("DEL k0 k1 k2 -> :3");
  EXPECT_EQ(count("@t:{all}"), ":5047\r\n");
  EXPECT_EQ(info("indexing"), "0");
  EXPECT_EQ(info("percent_indexed"), "1");
}

TEST_F(SearchUpkeep, AQueryIsRefusedOnceTheBuildHasTakenTheWriteTimeout) {
  fill(5000);
  create();
  tick();
  advance_ms(5000);
  EXPECT_THAT(ask("FT.SEARCH i *"), StartsWith("-LOADING the index is being built: "));
}

TEST_F(SearchUpkeep, AStartServesKeysAtOnceAndIsReadyWithItsIndexes) {
  create();
  fill(3000);
  std::string saved = run({"SAVE"});
  for (; saved.empty(); saved = take(*client)) {
    tick();
    settle();
  }
  ASSERT_EQ(saved, kOk);
  fill(10, 3000);
  const std::string before = find("@t:{all}");
  restart();
  tick();
  check("HGET k7 t -> all,t7");
  EXPECT_TRUE(node->index_upkeep().delays_readiness());
  EXPECT_EQ(find("@t:{all}"), before);
  tick();
  EXPECT_FALSE(node->index_upkeep().delays_readiness());
  // A new index does not take the node out of service.
  check("FT.CREATE j SCHEMA t TAG -> +OK");
  tick();
  EXPECT_FALSE(node->index_upkeep().delays_readiness());
}

TEST_F(SearchUpkeep, WritersCannotOutrunTheIndex) {
  create();
  tick();
  for (int i = 0; i < 1000; ++i) {
    execute(*client, {"HSET", base::concat("k", i), "t", "x"});
    ASSERT_LE(node->index_upkeep().indexes().backlog(), 32u);
  }
}

TEST_F(SearchUpkeep, KeysThatAreWrittenInTurnsWaitOnlyOnce) {
  create();
  for (int i = 0; i < 30; ++i) execute(*client, {"HINCRBY", base::concat("k", i % 3), "n", "1"});
  EXPECT_EQ(node->index_upkeep().indexes().backlog(), 3u);
}

TEST_F(SearchUpkeep, AWriteWhoseWordsDoNotFitGivesAReadyIndexUp) {
  set_option("memory-limit", "128mb");
  create();
  std::string words;
  for (int i = 0; i < 1'000'000; ++i) words += base::concat(i, " ");
  EXPECT_EQ(run({"HSET", "k", "x", words}), ":1\r\n");
  EXPECT_THAT(find("*"), StartsWith("-OOM "));
  check("DEL k -> :1");
  tick();
  EXPECT_EQ(count("*"), ":0\r\n");
}

TEST_F(SearchUpkeep, IndexesCountAsMemoryButNotForSnapshots) {
  fill(2000);
  const size_t used = node->used_bytes(), snapshot = node->keyspace().snapshot_limit_bytes();
  create();
  count("*");
  EXPECT_GT(index_bytes(), 200'000u);
  EXPECT_GE(node->used_bytes(), used + index_bytes());
  EXPECT_LT(node->keyspace().snapshot_limit_bytes(), snapshot + 200'000);
}

TEST_F(SearchUpkeep, KeysThatComeAndGoLeaveNoMemoryBehind) {
  create();
  const size_t empty = index_bytes();
  fill(3000);
  check("EVAL redis.call('DEL',unpack(redis.call('KEYS','*'))) 0 -> nil");
  EXPECT_EQ(index_bytes(), empty);
  EXPECT_EQ(info("num_terms"), "0");
  EXPECT_EQ(info("num_records"), "0");
}

TEST_F(SearchUpkeep, EvictionTakesNoMoreKeysThanNeeded) {
  create();
  fill(4000);
  set_option("maxmemory-policy", "allkeys-random");
  const size_t limit = node->used_bytes() - index_bytes() / 10;
  set_option("maxmemory", std::to_string(limit));
  for (int i = 0; i < 100; ++i, settle()) tick();
  EXPECT_LE(node->used_bytes(), limit);
  EXPECT_GT(node->used_bytes(), limit - limit / 200);
  EXPECT_EQ(count("@t:{all}"), base::concat(":", node->keyspace().size(0), "\r\n"));
}

TEST_F(SearchUpkeep, AnIndexThatDoesNotFitIsGivenUpAndBuiltWhenThereIsRoom) {
  set_option("memory-limit", "128mb");
  fill(20'000);
  for (int i = 0; ask(base::concat("SETRANGE ballast", i, " 1000000 x")) == ":1000001";) ++i;
  std::string fields;
  for (int i = 0; i < 8; ++i) fields += base::concat(" t AS t", i, " TAG");
  check("DEL ballast0 ballast1 ballast2 -> :3");
  check("FT.CREATE i PREFIX 1 k SCHEMA" + fields + " -> +OK");
  EXPECT_EQ(find("*"), "-OOM the index does not fit into this node's memory-limit");
  EXPECT_TRUE(node->index_upkeep().gave_up_for_memory());
  EXPECT_EQ(index_bytes(), 0u);
  EXPECT_THAT(host.log_lines, testing::Contains(HasSubstr("does not fit into memory-limit")));
  check("EVAL redis.call('DEL',unpack(redis.call('KEYS','ballast*'))) 0 -> nil");
  tick();
  EXPECT_EQ(count("@t7:{all}"), ":20000\r\n");
  EXPECT_FALSE(node->index_upkeep().gave_up_for_memory());
}

TEST_F(SearchUpkeep, DefragmentingMovesAllBlocksAndChangesNoResult) {
  create();
  fill(3000);
  const std::string before = find("@t:{t1*} | b2*");
  storage::Relocation relocation{[](const void*) { return true; }};
  while (node->index_upkeep().indexes().relocate_some(relocation)) continue;
  EXPECT_GT(relocation.seen_bytes, index_bytes() * 3 / 4);
  EXPECT_EQ(find("@t:{t1*} | b2*"), before);
}

}  // namespace
}  // namespace kvorum::server
