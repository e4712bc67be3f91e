// Search commands among several shards, while things go wrong.
#include "server/engine/search/index_upkeep.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::AllOf;
using Step = MoveScenario::Step;

constexpr std::string_view kBothKeys = "FT.SEARCH i * SORTBY n NOCONTENT";
constexpr char kBoth[] = "[2 bar foo]";

// The index i has bar at a, and foo at b.
class SearchScenario : public MoveScenario {
 public:
  explicit SearchScenario(const std::vector<int>& nodes = {3, 3}, const Adjust& adjust = nullptr)
      : MoveScenario(nodes, adjust) {
    EXPECT_EQ(ask(kA, "FT.CREATE i SCHEMA n NUMERIC t TEXT g TAG"), "OK");
    EXPECT_EQ(ask(kA, "HSET bar n 1 t tea g red"), "3");
    EXPECT_EQ(ask(kB, "HSET foo n 2 t pot g blue"), "3");
  }

  // Enough for several pages of each shard.
  void add_long_keys() {
    const std::string call = " .. i, 'n', i + 2, 'long', string.rep('x', 10000)";
    repeat(100, "'HSET', '{bar}'" + call, kA);
    repeat(100, "'HSET', '{foo}'" + call, kB);
  }
  // Returns the command that reads on.
  std::string open_cursor() {
    const std::string reply = ask(kA, "FT.AGGREGATE i * LOAD 1 @long WITHCURSOR COUNT 1");
    const size_t begin = reply.rfind(' ') + 1;
    return "FT.CURSOR READ i " + reply.substr(begin, reply.size() - 1 - begin);
  }
  bool holds_search(size_t index) {
    return site(index).leader()->node()->index_upkeep().long_searches().holds_memory();
  }
  void send_until_logged(RegionClient& client, size_t index, std::string_view command) {
    const server::RecordLog& log = node(index).node()->log();
    const storage::Position before = log.last();
    client.send(words_of(command));
    EXPECT_TRUE(federation().run_until([&] { return log.last() != before; }, 1'000'000, 0));
  }
  // The link ends when a has logged the change, and before b hears of it.
  void change_only_a(std::string_view command) {
    RegionClient client = at_leader(kA);
    send_until_logged(client, kA, command);
    isolate(kB);
    EXPECT_THAT(client.answer(60'000), AllOf(StartsWith("-TIMEOUT "), HasSubstr("node-21:7000"),
                                             HasSubstr("repeat the command")));
    reconnect();
    run_ms(3000);
  }
};

class ShardSearchMoveTest : public testing::TestWithParam<Step> {};

TEST_P(ShardSearchMoveTest, EachKeyCountsOnce) {
  const std::vector<std::string> commands = {
      std::string(kBothKeys), "FT.SEARCH i tea|pot WITHSCORES SORTBY n NOCONTENT", "FT.TAGVALS i g",
      "FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 @n AS sum", "FT.SPELLCHECK i tee"};
  SearchScenario story;
  std::vector<std::string> before;
  std::vector<RegionClient> clients;
  for (const std::string& command : commands) {
    before.push_back(story.ask(kA, command));
    clients.push_back(story.at_leader(clients.size() % 2));
  }
  EXPECT_EQ(before.front(), kBoth);
  story.begin_and_reach(GetParam());
  for (size_t i = 0; i < commands.size(); ++i) clients[i].send(words_of(commands[i]));
  for (size_t i = 0; i < commands.size(); ++i) EXPECT_EQ(clients[i].answer(), before[i]);
  EXPECT_EQ(story.outcome(), MoveScenario::kSuccess);
  EXPECT_EQ(story.ask(kB, kBothKeys), kBoth);
}

TEST_P(ShardSearchMoveTest, DroppingAnIndexWithItsKeysLeavesNone) {
  for (const size_t first : {kA, kB}) {
    SearchScenario story;
    RegionClient client = story.at_leader(first);
    story.begin_and_reach(GetParam());
    EXPECT_EQ(client.ask("FT.DROPINDEX i DD"), "OK");
    EXPECT_EQ(story.outcome(), MoveScenario::kSuccess);
    for (const size_t index : {kA, kB}) EXPECT_EQ(story.ask(index, "DBSIZE"), "0");
  }
}

INSTANTIATE_TEST_SUITE_P(Steps, ShardSearchMoveTest,
                         testing::Values(Step::kBegun, Step::kCopying, Step::kPaused, Step::kReady,
                                         Step::kReleased, Step::kOwned));

TEST(ShardSearchTest, FewMatchesTakeOneRoundTripAndWithScoresTwo) {
  SearchScenario story({1, 1});
  RegionClient client = story.at_leader(kA);
  story.run_ms(2000);
  const server::ShardCounters& at_b = shards_of(*story.node(kB).node()).counters();
  const auto requests_for = [&](std::string_view command) {
    const uint64_t before = at_b.received_messages;
    EXPECT_THAT(client.ask(command), StartsWith("[1 "));
    story.run_ms(100);
    return at_b.received_messages - before;
  };
  EXPECT_EQ(requests_for("FT.SEARCH i @g:{blue}"), 1u);
  EXPECT_EQ(requests_for("FT.AGGREGATE i pot GROUPBY 1 @g"), 1u);
  EXPECT_EQ(requests_for("FT.SEARCH i pot"), 2u);
}

TEST(ShardSearchTest, ArrivedKeysCountNowhereWhileTheSenderKeepsThem) {
  SearchScenario story({1, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  const std::string scored = "FT.SEARCH i tea|pot WITHSCORES SORTBY n NOCONTENT";
  story.get_stuck_at(Step::kReady);
  story.run_ms(20'000);
  EXPECT_EQ(story.ask(kA, "HSET bar t green g black"), "0");
  EXPECT_EQ(story.ask(kC, kBothKeys), kBoth);
  EXPECT_EQ(story.ask(kC, "FT.TAGVALS i g"), "[black blue]");
  EXPECT_EQ(story.ask(kC, "FT.SPELLCHECK i tea"), "[[TERM tea []]]");
  EXPECT_THAT(story.ask(kC, "FT.INFO i"), HasSubstr(" num_docs 2 "));
  EXPECT_EQ(story.ask(kA, "HSET bar t tea"), "0");
  const std::string while_stuck = story.ask(kC, scored);
  story.reconnect();
  EXPECT_THAT(story.outcome(), StartsWith("failed"));
  EXPECT_EQ(story.ask(kC, scored), while_stuck);
}

TEST(ShardSearchTest, ASlotThatNobodyServesGivesAnError) {
  SearchScenario story({1, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  story.get_stuck_at(Step::kReleased);
  story.run_ms(6000);  // until the receiver no longer holds commands for the slot
  EXPECT_THAT(story.client(kC).ask(kBothKeys, 60'000), StartsWith("-TRYAGAIN Slot 5061 is moving"));
  story.reconnect();
  EXPECT_EQ(story.await(kC, kBothKeys, kBoth), kBoth);
}

TEST(ShardSearchTest, AShardThatIsDownIsNamedAndNothingIsChanged) {
  SearchScenario story({3, 1});
  story.node(kB).crash();
  story.run_ms(1000);
  for (const std::string_view command :
       {kBothKeys, std::string_view("FT.INFO i"), std::string_view("FT.DROPINDEX i")}) {
    EXPECT_THAT(story.at_leader(kA).ask(command, 60'000),
                StartsWith("-CLUSTERDOWN The shard of node-21:7000 does not answer"));
  }
  story.node(kB).start();
  EXPECT_EQ(story.await(kA, kBothKeys, kBoth), kBoth);
}

TEST(ShardSearchTest, ASearchOutlastsAFailoverOnEitherSide) {
  for (const size_t failing : {kA, kB}) {
    SearchScenario story;
    RegionClient client = story.client(kA);
    EXPECT_EQ(story.at_leader(kB).ask("CLIENT PAUSE 300 ALL"), "OK");
    client.send(words_of(kBothKeys));
    story.run_ms(100);
    story.fail_over(failing);
    EXPECT_EQ(client.answer(), kBoth);
  }
}

TEST(ShardSearchTest, AHalfDoneChangeBlocksSearchesAndMovesUntilItIsRepeated) {
  for (const std::string_view command :
       {"FT.ALTER i SCHEMA ADD m NUMERIC", "FT.SYNUPDATE i drinks tea pot"}) {
    SearchScenario story({1, 1});
    story.change_only_a(command);
    EXPECT_THAT(story.client(kA).ask(kBothKeys, 60'000),
                StartsWith("-ERR The shard of node-21:7000 differs in the index 'i'"));
    EXPECT_THAT(story.move(), HasSubstr("the receiver has other search indexes"));
    EXPECT_THAT(story.ask(kA, "SHARD LIST"), testing::ContainsRegex("differs.{1,3}indexes"));
    EXPECT_EQ(story.ask(kB, command), "OK");
    EXPECT_EQ(story.ask(kA, kBothKeys), kBoth);
    EXPECT_EQ(story.move(), MoveScenario::kSuccess);
  }
}

TEST(ShardSearchTest, ARepeatedChangeSucceedsOnceAndThenGetsItsUsualError) {
  const std::pair<std::string_view, std::string_view> changes[] = {
      {"FT.CREATE j SCHEMA n NUMERIC", "-Index already exists"},
      {"FT.ALTER j SCHEMA ADD m NUMERIC", "-Duplicate field"},
      {"FT.ALIASADD other j", "-Alias already exists"},
      {"FT.ALIASDEL other", "-Alias does not exist"},
      {"FT.DROPINDEX j", "-Unknown Index name"}};
  SearchScenario story({1, 1});
  for (const auto& [command, error] : changes) {
    story.change_only_a(command);
    EXPECT_EQ(story.ask(kA, command), "OK") << command;
    EXPECT_THAT(story.ask(kB, command), StartsWith(std::string(error)));
  }
  story.change_only_a("FT.DICTADD words tea pot");
  EXPECT_EQ(story.ask(kA, "FT.DICTADD words tea pot cup"), "3");
  EXPECT_EQ(story.ask(kB, "FT.DICTDUMP words"), story.ask(kA, "FT.DICTDUMP words"));
}

TEST(ShardSearchTest, ARefusalAfterAnUnknownOutcomeTellsToRepeatTheChange) {
  SearchScenario story;
  RegionClient client = story.at_leader(kA), other = story.at_leader(kA);
  const int64_t until_us = story.federation().world().now_us() + 2'500'000;
  for (const auto& node : story.site(kA).nodes()) {
    if (!node->leads()) node->stick_disk(until_us);
  }
  client.send(words_of("FT.ALIASADD alias i"));
  story.run_ms(100);
  other.send(words_of("CONFIG SET maxmemory 1"));
  EXPECT_THAT(client.answer(60'000), AllOf(StartsWith("-OOM "), HasSubstr("repeat the command")));
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kA, "FT.ALIASLIST i"), "[alias]");
}

TEST(ShardSearchTest, AFollowerDoesNotRepeatAChangeWhoseLeaderIsLost) {
  SearchScenario story;
  const auto& nodes = story.site(kA).nodes();
  const auto follower =
      std::ranges::find_if(nodes, [](const auto& each) { return !each->leads(); });
  RegionClient client(story.federation(), (*follower)->id());
  story.send_until_logged(client, kA, "FT.DROPINDEX i DD");
  story.isolate(kB);
  story.run_ms(100);
  story.site(kA).leader()->crash();
  EXPECT_THAT(client.answer(60'000), StartsWith("-TIMEOUT "));
}

TEST(ShardSearchTest, ARefusalThatEachShardWouldGiveNamesNone) {
  SearchScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "ACL SETUSER app on >word ~other:* +@all"), "OK");
  story.run_ms(500);
  for (const size_t index : {kA, kB}) {
    RegionClient client = story.at_leader(index);
    EXPECT_EQ(client.ask("AUTH app word"), "OK");
    EXPECT_THAT(client.ask("FT.DROPINDEX i"), StartsWith("-NOPERM User does not have"));
  }
}

TEST(ShardSearchTest, ADocumentsScoreChangesNoDefinition) {
  SearchScenario story({1, 1});
  EXPECT_THAT(story.ask(kA, "FT.ADD i {bar}1 0.5 FIELDS n 3"), HasSubstr("SCORE_FIELD __score"));
  EXPECT_EQ(story.ask(kA, kBothKeys), kBoth);
  EXPECT_EQ(story.ask(kA, "FT.CREATE j SCORE_FIELD __score SCHEMA m NUMERIC"), "OK");
  EXPECT_EQ(story.ask(kA, "FT.ADD j {bar}1 0.5 FIELDS m 3"), "OK");
  EXPECT_EQ(story.ask(kB, "FT.SEARCH j @m:[3,3] NOCONTENT"), "[1 {bar}1]");
}

// Either shard may keep the lock, so both orders are tried. In one, the lock goes with the link.
TEST(ShardSearchTest, AChangeThatLosesItsLockIsMadeAgainEverywhere) {
  for (const auto& [first, second] : {std::pair(kA, kB), std::pair(kB, kA)}) {
    SearchScenario story({1, 1});
    EXPECT_EQ(story.ask(kA, "FT.CREATE j PREFIX 1 none SCHEMA n NUMERIC"), "OK");
    RegionClient one = story.at_leader(first), other = story.at_leader(second);
    story.send_until_logged(one, first, "FT.ALIASUPDATE alias i");
    story.federation().world().network.break_between(story.node(kA).id(), story.node(kB).id());
    other.send(words_of("FT.ALIASUPDATE alias j"));
    EXPECT_EQ(one.answer(), "OK");
    EXPECT_EQ(other.answer(), "OK");
    EXPECT_EQ(story.ask(kA, "FT.ALIASLIST i"), story.ask(kB, "FT.ALIASLIST i"));
  }
}

TEST(ShardSearchTest, ChangesGoOnAfterEitherShardIsRemoved) {
  for (const auto& [leaving, staying] : {std::pair(kA, kB), std::pair(kB, kA)}) {
    SearchScenario story({1, 1});
    const std::string address = address_of(story.node(leaving).id());
    EXPECT_THAT(story.ask(staying, "SHARD DRAIN " + address), testing::Not(StartsWith("-")));
    story.run_ms(10'000);
    EXPECT_EQ(story.ask(staying, "SHARD REMOVE " + address), "OK");
    EXPECT_EQ(story.ask(staying, "FT.ALIASADD alias i"), "OK");
    story.isolate(leaving);
    story.run_ms(10'000);
    EXPECT_EQ(story.ask(staying, "FT.ALIASDEL alias"), "OK");
    EXPECT_EQ(story.ask(staying, kBothKeys), kBoth);
  }
}

TEST(ShardSearchTest, AnIndexCannotTakeTheNameOfAnAlias) {
  SearchScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "FT.ALIASADD alias i"), "OK");
  EXPECT_THAT(story.ask(kB, "FT.CREATE alias SCHEMA n NUMERIC t TEXT g TAG"),
              AllOf(StartsWith("-"), testing::Not(HasSubstr("shard"))));
  for (const size_t index : {kA, kB}) EXPECT_EQ(story.ask(index, "FT._LIST"), "[i]");
}

TEST(ShardSearchTest, AHalfMovedAliasDropsNoOtherIndex) {
  SearchScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "FT.CREATE j PREFIX 1 none SCHEMA n NUMERIC"), "OK");
  EXPECT_EQ(story.ask(kA, "FT.ALIASADD alias i"), "OK");
  story.change_only_a("FT.ALIASUPDATE alias j");
  EXPECT_THAT(story.client(kB).ask("FT.SEARCH alias *", 60'000), HasSubstr("differs in the index"));
  for (const size_t index : {kA, kB, kA})
    EXPECT_THAT(story.ask(index, "FT.DROPINDEX alias DD"), HasSubstr("differ in the index"));
  EXPECT_EQ(story.ask(kA, kBothKeys), kBoth);
  EXPECT_EQ(story.ask(kB, "FT.ALIASUPDATE alias j"), "OK");
  EXPECT_EQ(story.ask(kA, "FT.DROPINDEX alias DD"), "OK");
  EXPECT_EQ(story.ask(kA, kBothKeys), kBoth);
}

TEST(ShardSearchTest, NoChangeGoesOnTopOfAnotherDefinition) {
  SearchScenario story({1, 1});
  story.change_only_a("FT.ALTER i SCHEMA ADD m NUMERIC");
  for (const char* command : {"FT.ALTER i SCHEMA ADD other TAG", "FT.DROPINDEX i DD", "FT.DROP i"})
    EXPECT_THAT(story.ask(kA, command), HasSubstr("differ in the index")) << command;
  EXPECT_EQ(story.ask(kA, "FLUSHALL"), "OK");
  EXPECT_THAT(story.ask(kA, "FT.CREATE i SCHEMA other TAG"), HasSubstr("differ in the index"));
  for (const char* command :
       {"FT.ALTER i SCHEMA ADD z TAG", "FT.SYNUPDATE i g a", "FT.ALIASADD a i"})
    EXPECT_THAT(story.ask(kB, command), HasSubstr("differ in the index")) << command;
  EXPECT_EQ(story.ask(kA, "FT._LIST"), "[]");
  EXPECT_EQ(story.ask(kA, "FT.DROPINDEX i"), "OK");
  EXPECT_EQ(story.ask(kB, "DBSIZE"), "1");
}

TEST(ShardSearchTest, AShardThatIsPausedOrFullIsNamedAndNothingIsChanged) {
  SearchScenario story({1, 1});
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 1"), "OK");
  EXPECT_THAT(story.ask(kA, "FT.ALIASADD alias i"),
              StartsWith("-OOM At the shard of node-21:7000"));
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 0"), "OK");
  EXPECT_EQ(story.ask(kB, "CLIENT PAUSE 600000 ALL"), "OK");
  for (const std::string_view command : {kBothKeys, std::string_view("FT.ALIASADD alias i")}) {
    EXPECT_THAT(
        story.client(kA).ask(command, 60'000),
        StartsWith("-TRYAGAIN At the shard of node-21:7000: The command has waited too long"));
  }
  EXPECT_EQ(story.ask(kA, "FT.ALIASLIST i"), "[]");
}

TEST(ShardSearchTest, AlignLeavesSkippedKeysOut) {
  SearchScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "FT.CREATE j SKIPINITIALSCAN SCHEMA n NUMERIC"), "OK");
  story.change_only_a("FT.ALTER j SKIPINITIALSCAN SCHEMA ADD g TAG");
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN INDEXES"), "OK");
  EXPECT_EQ(story.ask(kB, "FT.SEARCH j * LIMIT 0 0"), "[0]");
  story.change_only_a("FT.ALTER j SCHEMA ADD t TEXT");
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN INDEXES"), "OK");
  EXPECT_EQ(story.ask(kB, "FT.SEARCH j * LIMIT 0 0"), "[2]");
}

TEST(ShardSearchTest, ChangesFromTwoShardsHaveOneOrder) {
  SearchScenario story;
  RegionClient one = story.at_leader(kA), other = story.at_leader(kB);
  one.send(words_of("FT.CREATE j SCHEMA n NUMERIC"));
  other.send(words_of("FT.CREATE j SCHEMA t TEXT"));
  EXPECT_THAT((std::array{one.answer(), other.answer()}),
              testing::UnorderedElementsAre("OK", "-Index already exists"));
  EXPECT_EQ(story.ask(kA, "FT.SEARCH j * LIMIT 0 0"), "[2]");
}

TEST(ShardSearchTest, AlignBringsTheIndexesBackToAFlushedShard) {
  SearchScenario story;
  for (const char* command : {"FT.ALIASADD alias i", "FT.SYNUPDATE i drinks tea pot"})
    EXPECT_EQ(story.ask(kB, command), "OK");
  EXPECT_EQ(story.ask(kB, "FT.DICTADD words cup"), "1");
  EXPECT_EQ(story.ask(kB, "FLUSHALL"), "OK");
  EXPECT_THAT(story.client(kA).ask(kBothKeys, 60'000), HasSubstr("lacks the index 'i'"));
  EXPECT_EQ(story.ask(kB, "ACL SETUSER only-here"), "OK");
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN INDEXES"), "OK");
  EXPECT_THAT(story.ask(kB, "ACL USERS"), HasSubstr("only-here"));
  EXPECT_EQ(story.ask(kB, "FT.SEARCH alias pot NOCONTENT"), "[1 bar]");
  EXPECT_EQ(story.ask(kB, "FT.DICTDUMP words"), "[cup]");
}

TEST(ShardSearchTest, EachShardChecksTheRightsOfItsUserOfThatName) {
  SearchScenario story;
  for (const size_t index : {kA, kB}) story.allow_differences(index);
  EXPECT_EQ(story.ask(kA, "ACL SETUSER app on >secret ~* +@all"), "OK");
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("AUTH app secret"), "OK");
  EXPECT_THAT(client.ask(kBothKeys),
              AllOf(StartsWith("-NOPERM At the shard of node-2"), HasSubstr("no user 'app'")));
  for (const std::string_view rights : {"~* -@all", "+@all off", "resetkeys ~other:*"}) {
    EXPECT_EQ(story.ask(kB, base::concat("ACL SETUSER app on ", rights)), "OK");
    EXPECT_THAT(client.ask(kBothKeys), StartsWith("-NOPERM At the shard of node-2"));
  }
  EXPECT_THAT(client.ask("FT.DROPINDEX i"), StartsWith("-NOPERM At the shard of node-2"));
  EXPECT_EQ(story.ask(kB, "ACL SETUSER app ~*"), "OK");
  EXPECT_EQ(client.ask(kBothKeys), kBoth);
  EXPECT_EQ(story.ask(kA, "ACL SETUSER app resetkeys ~other:*"), "OK");
  for (const std::string_view command : {kBothKeys, std::string_view("FT.DROPINDEX i")})
    EXPECT_THAT(client.ask(command), StartsWith("-NOPERM User does not have"));
  EXPECT_EQ(story.ask(kB, kBothKeys), kBoth);
}

TEST(ShardSearchTest, TheAskedShardsDefaultsHoldForAllParts) {
  SearchScenario story;
  const std::string with_scorer = story.ask(kB, "FT.SEARCH i tea|pot WITHSCORES SCORER DISMAX");
  EXPECT_EQ(story.ask(kA, "CONFIG SET search-default-scorer DISMAX"), "OK");
  EXPECT_EQ(story.ask(kA, "FT.SEARCH i tea|pot WITHSCORES"), with_scorer);
}

TEST(ShardSearchTest, ScriptsAndTransactionsGetAnError) {
  SearchScenario story;
  story.add_long_keys();
  for (const std::string& command :
       {std::string(kBothKeys), std::string("FT.DROPINDEX i"), story.open_cursor()}) {
    Words script = {"EVAL", "return redis.call(unpack(ARGV))", "0"};
    script.append_range(words_of(command));
    RegionClient client = story.at_leader(kA);
    EXPECT_THAT(client.ask(script), HasSubstr("cannot run in a script or transaction"));
    EXPECT_EQ(client.ask("MULTI"), "OK");
    EXPECT_EQ(client.ask(command), "QUEUED");
    EXPECT_THAT(client.ask("EXEC"), HasSubstr("cannot run in a script or transaction"));
  }
}

TEST(ShardSearchTest, ACursorKeepsItsMomentWhileItsSlotsMove) {
  SearchScenario story;
  story.add_long_keys();
  const std::string read = story.open_cursor();
  EXPECT_EQ(story.move(), MoveScenario::kSuccess);
  EXPECT_THAT(story.ask(kA, read + " COUNT 1000"), StartsWith("[[201 "));
  story.run_ms(200);
  EXPECT_FALSE(story.holds_search(kA) || story.holds_search(kB));
}

TEST(ShardSearchTest, AnotherShardSendsAReaderToItsCursor) {
  SearchScenario story;
  const std::string read = story.open_cursor();
  EXPECT_EQ(story.ask(kB, read), "-ASK 0 " + address_of(story.site(kA).leader()->id()));
  RegionClient client = story.at_leader(kA);
  EXPECT_EQ(client.ask("ASKING"), "OK");
  EXPECT_THAT(client.ask(read), StartsWith("[[1 "));
  EXPECT_THAT(story.ask(kB, "FT.CURSOR READ i 0"), StartsWith("-Cursor not found"));
}

TEST(ShardSearchTest, ACursorFailsIfAShardLosesItsPart) {
  SearchScenario story;
  story.add_long_keys();
  const std::string read = story.open_cursor();
  story.fail_over(kB);
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kA, read + " COUNT 1000"),
              StartsWith("-TRYAGAIN The link to the shard of"));
  EXPECT_THAT(story.ask(kA, read), StartsWith("-Cursor not found"));
}

TEST(ShardSearchTest, AShardThatNeedsMemoryDropsItsPartOfAnIdleCursor) {
  SearchScenario story({1, 1});
  story.add_long_keys();
  const std::string read = story.open_cursor();
  story.run_ms(500);
  server::LongSearches& searches = story.node(kB).node()->index_upkeep().long_searches();
  story.node(kB).post([&] {
    EXPECT_FALSE(searches.free_one(/*least_idle_us=*/1'000'000));
    EXPECT_TRUE(searches.free_one(/*least_idle_us=*/100'000));
  });
  story.run_ms(100);
  EXPECT_FALSE(story.holds_search(kB));
  EXPECT_THAT(story.ask(kA, read + " COUNT 1000"), StartsWith("-OOM At the shard of node-21:7000"));
}

TEST(ShardSearchTest, TheAskedShardEndsTheCursorAndNotItsOwnPart) {
  SearchScenario story({1, 1});
  story.add_long_keys();
  const std::string read = story.open_cursor();
  story.run_ms(500);
  server::LongSearches& searches = story.node(kA).node()->index_upkeep().long_searches();
  story.node(kA).post([&] { EXPECT_TRUE(searches.free_one(/*least_idle_us=*/100'000)); });
  story.run_ms(500);
  for (const size_t index : {kA, kB}) EXPECT_FALSE(story.holds_search(index));
  EXPECT_THAT(story.ask(kA, read), StartsWith("-Cursor not found"));
}

TEST(ShardSearchTest, PartsEndWithTheirCursorOrTheirLink) {
  SearchScenario story;
  story.add_long_keys();
  std::string read = story.open_cursor();
  EXPECT_TRUE(story.holds_search(kB));
  EXPECT_EQ(story.ask(kA, read.replace(read.find("READ"), 4, "DEL")), "OK");
  story.run_ms(200);
  EXPECT_FALSE(story.holds_search(kA) || story.holds_search(kB));
  story.open_cursor();
  story.isolate(kA);
  EXPECT_TRUE(story.eventually([&] { return !story.holds_search(kB); }));
}

}  // namespace
}  // namespace kvorum::simulation
