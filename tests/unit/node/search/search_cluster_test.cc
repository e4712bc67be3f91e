// Searches at any node see every acknowledged write.
#include "server/engine/search/index_upkeep.h"
#include "tests/unit/node/scripted_fixture.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class SearchInCluster : public ThreeNodes {
 protected:
  SearchInCluster() {
    start_three();
    EXPECT_EQ(say(*asked, {"FT.CREATE", "i", "SCHEMA", "t", "TAG"}), "+OK\r\n");
  }
  std::string count(Member& at) { return say(at, {"FT.SEARCH", "i", "@t:{x}", "LIMIT", "0", "0"}); }
  // Over the tags a, b and c, one at a time. Returns the first reply.
  std::string open_cursor(Member& at) {
    for (const char* key : {"a", "b", "c"}) say(*leads, {"HSET", key, "t", key});
    return say(at, {"FT.AGGREGATE", "i", "*", "LOAD", "1", "t", "WITHCURSOR", "COUNT", "1"});
  }
  static Words read_after(const std::string& reply) {
    const size_t colon = reply.rfind(':');
    return {"FT.CURSOR", "READ", "i", reply.substr(colon + 1, reply.size() - colon - 3)};
  }
  static std::string counted(int keys) { return base::concat("*1\r\n:", keys, "\r\n"); }
};

TEST_F(SearchInCluster, AWriteAtOneNodeIsFoundAtTheOthersAtOnce) {
  const std::vector<Member*> nodes = {leads, asked, third};
  for (int i = 0; i < 9; ++i) {
    ASSERT_EQ(say(*nodes[i % 3], {"HSET", base::concat("k", i), "t", "x"}), ":1\r\n");
    EXPECT_EQ(count(*nodes[i / 3]), counted(i + 1));
  }
  EXPECT_NE(third->node->index_upkeep().indexes().find("i")->uses, 0u)
      << "a follower answers itself";
}

TEST_F(SearchInCluster, SynonymsAndDictionariesAreSeenAtOnceAndSurviveAFailover) {
  say(*asked, {"FT.CREATE", "j", "SCHEMA", "x", "TEXT"});
  say(*asked, {"HSET", "k", "x", "wagon"});
  const auto expect_both = [&](Member& at) {
    EXPECT_EQ(say(at, {"FT.SEARCH", "j", "car", "LIMIT", "0", "0"}), counted(1));
    EXPECT_EQ(say(at, {"FT.SPELLCHECK", "j", "bus", "TERMS", "EXCLUDE", "d"}), "*0\r\n");
  };
  ASSERT_EQ(say(*asked, {"FT.SYNUPDATE", "j", "g", "car", "wagon"}), "+OK\r\n");
  ASSERT_EQ(say(*asked, {"FT.DICTADD", "d", "bus"}), ":1\r\n");
  expect_both(*third);
  isolate(*leads);
  ASSERT_TRUE(
      wait_for([&] { return asked->node->log().leading() || third->node->log().leading(); }));
  expect_both(*asked);
  expect_both(*third);
}

TEST_F(SearchInCluster, APipelineAtAFollowerKeepsItsOrder) {
  const Words search = {"FT.SEARCH", "i", "@t:{x}", "LIMIT", "0", "0"};
  EXPECT_EQ(
      all_replies(send(
          *asked,
          {{"HSET", "a", "t", "x"}, search, {"FT.DROPINDEX", "i", "DD"}, search, {"EXISTS", "a"}})),
      ":1\r\n" + counted(1) + "+OK\r\n-i: no such index\r\n:0\r\n");
}

TEST_F(SearchInCluster, ACursorIsReadThroughAnyNode) {
  const std::string first = open_cursor(*asked);
  const Words read = read_after(first);
  const auto part_with = [&](std::string_view tag) {
    return base::concat("*2\r\n*2\r\n:", tag == "a" ? 3 : 1, "\r\n*2\r\n$1\r\nt\r\n$1\r\n", tag,
                        "\r\n:", read.back(), "\r\n");
  };
  EXPECT_EQ(first, part_with("a"));
  EXPECT_EQ(say(*third, read), part_with("b"));
  EXPECT_EQ(say(*leads, read), part_with("c"));
}

TEST_F(SearchInCluster, ACursorEndsIfAnErrorReplacesItsRows) {
  for (const std::string_view way : {"alone", "MULTI", "EVAL_RO"}) {
    SCOPED_TRACE(way);
    Member& old = *leader();
    const Words read = read_after(open_cursor(old));
    isolate(old);
    ASSERT_TRUE(wait_for([&] {
      return !old.node->cluster_interface().quorum().lease_covers(old.node->clock().monotonic_us());
    }));
    std::vector<Words> commands = {read};
    if (way == "MULTI") commands = {{"MULTI"}, read, {"GET", "k"}, {"EXEC"}};
    if (way == "EVAL_RO") {
      commands = {{"EVAL_RO", "return redis.call(unpack(ARGV))", "0"}};
      commands[0].insert(commands[0].end(), read.begin(), read.end());
    }
    TestClient& reader = send(old, commands);
    ASSERT_TRUE(wait_for([&] { return !old.node->log().leading(); }));
    heal();
    // Which error it is depends on how soon the node hears of the new leader.
    const std::string replies = all_replies(reader);
    EXPECT_THAT(replies, ::testing::ContainsRegex("TRYAGAIN|CLUSTERDOWN|Cursor not found"));
    EXPECT_EQ(replies.find("$1\r\nb\r\n"), std::string::npos);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    EXPECT_THAT(say(old, read), ::testing::StartsWith("-Cursor not found")) << "b would be skipped";
  }
}

TEST_F(SearchInCluster, ALongSearchAtADeposedLeaderShowsNothingThatIsTakenBack) {
  std::vector<Words> writes;
  for (int i = 0; i < 3000; ++i) writes.push_back({"HSET", base::concat("k", i), "t", "x"});
  all_replies(send(*leads, writes));
  const Words search = {"FT.SEARCH", "i", "@t:{x}", "LIMIT", "0", "0"};
  for (Member* member : alive()) member->host.us_per_look = 1000;
  EXPECT_EQ(all_replies(send(*asked, {{"HSET", "a", "t", "x"}, search, {"DEL", "a"}, search})),
            ":1\r\n" + counted(3001) + ":1\r\n" + counted(3000));
  isolate(*leads);
  send(*leads, {{"CLIENT", "REPLY", "OFF"}, {"HSET", "lost", "t", "x"}});
  TestClient& reader = send(*leads, {search});
  EXPECT_NE(reader.session().waits_for, nullptr);
  ASSERT_TRUE(
      wait_for([&] { return asked->node->log().leading() || third->node->log().leading(); }));
  heal();
  EXPECT_EQ(all_replies(reader), counted(3000));
}

TEST_F(SearchInCluster, WhatADeposedLeaderTakesBackIsNotFound) {
  say(*leads, {"HSET", "kept", "t", "x"});
  isolate(*leads);
  // Without replies, the old leader does not pass these on to the next one.
  send(*leads, {{"CLIENT", "REPLY", "OFF"}, {"HSET", "lost", "t", "x"}, {"DEL", "kept"}});
  ASSERT_TRUE(
      wait_for([&] { return asked->node->log().leading() || third->node->log().leading(); }));
  EXPECT_EQ(count(*asked), counted(1));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(1000);
  for (Member* member : alive())
    EXPECT_EQ(say(*member, {"FT.SEARCH", "i", "*", "NOCONTENT"}), "*2\r\n:1\r\n$4\r\nkept\r\n");
}

TEST_F(SearchInCluster, AFollowerThatIsStillBuildingAsksTheLeader) {
  say(*leads, {"EVAL", "for i=1,20000 do redis.call('HSET','k'..i,'t','x') end", "0"});
  leads->host.us_per_look = 0;  // so it builds in one slice
  say(*leads, {"FT.DROPINDEX", "i"});
  say(*leads, {"FT.CREATE", "i", "SCHEMA", "t", "TAG", "SORTABLE"});
  IndexUpkeep& upkeep = third->node->index_upkeep();
  EXPECT_EQ(count(*third), counted(20'000));
  EXPECT_TRUE(upkeep.indexes().building());
  EXPECT_EQ(upkeep.indexes().find("i")->uses, 0u);
}

TEST_F(SearchInCluster, NoNodeCallsAnIndexCompleteWhileTheLeaderBuildsIt) {
  say(*leads, {"EVAL", "for i=1,20000 do redis.call('HSET','k'..i,'t','x') end", "0"});
  leads->host.us_per_look = 1000;
  third->host.us_per_look = 0;  // so it builds in one slice
  say(*leads, {"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC"});
  ASSERT_TRUE(
      wait_for([&] { return third->node->index_upkeep().indexes().find("i")->ready_fields == 2; }));
  EXPECT_EQ(say(*third, {"FT.SEARCH", "i", "-@n:[0 0]", "LIMIT", "0", "0"}), counted(20'000));
  const std::string info = say(*third, {"FT.INFO", "i"});
  EXPECT_THAT(info, testing::HasSubstr("+indexing\r\n:1\r\n"));
  const std::vector<std::string_view> lines = base::split(info, "\r\n");
  const auto name = std::ranges::find(lines, "+percent_indexed");
  ASSERT_NE(name, lines.end());
  EXPECT_LT(std::stod(std::string(name[2])), 1);
}

TEST_F(SearchInCluster, AUsersRightsHoldAtEveryNode) {
  say(*asked, {"ACL", "SETUSER", "u", "on", "nopass", "+@all", "~app:*"});
  // Behind a write the search is forwarded.
  EXPECT_THAT(all_replies(send(
                  *third, {{"AUTH", "u", "x"}, {"SET", "app:1", "1"}, {"FT.SEARCH", "i", "*"}})),
              testing::StartsWith("+OK\r\n+OK\r\n-NOPERM "));
}

class SearchElsewhere : public ScriptedFixture {};

TEST_F(SearchElsewhere, IndexesAndRegionsExcludeEachOther) {
  check("FT.CREATE i SCHEMA t TAG -> +OK");
  set_option("region-name", "east");
  set_option("region-secret", "a secret of both regions");
  check(R"(
    REGION CREATE -> -ERR a cluster with search indexes cannot be a region
    FT.DROPINDEX i -> +OK
    REGION CREATE -> +OK)");
  tick();
  check("FT.CREATE i SCHEMA t TAG -> -ERR regions have no search indexes");
}

}  // namespace
}  // namespace kvorum::server
