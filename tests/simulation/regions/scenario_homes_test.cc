// Databases, users and functions that one region writes, and what the others refuse.
#include <gmock/gmock.h>

#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int kHomed = kHomeDatabases[0];

TEST(RegionHomesTest, AHandOverEndsBlockedPopsAtTheOldHome) {
  RegionScenario story({3, 1});
  story.form();
  EXPECT_THAT(story.ask(kB, "BLPOP jobs 0", kHomed), StartsWith("-READONLY"));
  RegionClient waiter = story.client(kA, kHomed);
  EXPECT_EQ(waiter.ask("BLPOP jobs 0", 300), "silence");
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 b"), "OK");
  EXPECT_THAT(waiter.answer(), StartsWith("-READONLY"));
  EXPECT_EQ(story.await(kB, "RPUSH jobs first", "1", kHomed), "1");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "LRANGE jobs 0 -1", kHomed), "[first]");
}

TEST(RegionHomesTest, NobodyWritesWhileAHandOverIsOnItsWay) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "INCR n", kHomed), "1");
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 b"), "OK");
  for (const size_t site : {kA, kB}) {
    EXPECT_THAT(story.ask(site, "INCR n", kHomed), StartsWith("-READONLY"));
  }
  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "INCR n", kHomed), "2");
}

TEST(RegionHomesTest, UsersAndFunctionsTravelFromThePrimaryAlsoToAJoiner) {
  const auto library = [](const std::string& name) {
    return Words{"FUNCTION", "LOAD",
                 "#!lua name=" + name + "\nredis.register_function('" + name +
                     "', function(keys) return redis.call('INCR', keys[1]) end)"};
  };
  RegionScenario story({1, 3, 1});
  story.form(2);
  EXPECT_EQ(story.ask(kA, "ACL SETUSER ann on >word ~* +get"), "OK");
  EXPECT_EQ(story.client(kA).ask(library("bump")), "bump");
  story.site(kC).start();
  for (const size_t site : {kB, kC}) {
    const std::string key = story.site(site).name();
    EXPECT_EQ(story.await(site, "FCALL bump 1 " + key, "1"), "1");
    RegionClient client = story.client(site);
    EXPECT_THAT(client.ask("ACL DELUSER ann"), StartsWith("-READONLY"));
    EXPECT_THAT(client.ask(library("other")), StartsWith("-READONLY"));
    EXPECT_EQ(client.ask("AUTH ann word"), "OK");
    EXPECT_THAT(client.ask("SET key 1"), StartsWith("-NOPERM"));
  }
  EXPECT_EQ(story.ask(kA, "REGION HOME ALL b"), "OK");
  EXPECT_EQ(story.await(kB, "ACL DELUSER ann", "1"), "1");
  EXPECT_EQ(story.ask(kB, "FUNCTION DELETE bump"), "OK");
  story.expect_agreement();
  EXPECT_THAT(story.ask(kA, "AUTH ann word"), StartsWith("-WRONGPASS"));
  EXPECT_THAT(story.ask(kC, "FCALL bump 1 c"), HasSubstr("not found"));
}

TEST(RegionHomesTest, ARequestIdTravelsWithItsWrite) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "ONCE order INCR n"), "1");
  EXPECT_EQ(story.await(kB, "GET n", "1"), "1");
  EXPECT_EQ(story.ask(kB, "ONCE order INCR n"), "1");
  // A refusal is not kept.
  EXPECT_THAT(story.ask(kB, "ONCE job INCR n", kHomed), StartsWith("-READONLY"));
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 b"), "OK");
  EXPECT_EQ(story.await(kB, "ONCE job INCR n", "1", kHomed), "1");
}

TEST(RegionRefusalTest, ASharedDatabaseRefusesWhatCannotBeMerged) {
  RegionScenario story({1, 1});
  story.form();
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("RPUSH list a"), "1");
  EXPECT_EQ(client.ask("HSET hash field 1"), "1");
  EXPECT_EQ(story.ask(kA, "XADD stream 1-1 f v", kHomed), "1-1");
  const std::string digest = client.ask("REGION DIGEST");
  for (const char* command :
       {"SETRANGE key 0 x", "BITFIELD key SET u8 0 1", "INCRBYFLOAT key 1.5",
        "HINCRBYFLOAT hash field 1.5", "LSET list 0 b", "LINSERT list BEFORE a b",
        "XADD stream * f v", "HEXPIRE hash 100 FIELDS 1 field", "SWAPDB 0 3"}) {
    EXPECT_THAT(client.ask(command), StartsWith("-ERR")) << command;
  }
  for (const char* command : {"COPY stream stream DB 0", "MOVE stream 0", "REGION SHARE 3"}) {
    EXPECT_THAT(story.ask(kA, command, kHomed), StartsWith("-ERR")) << command;
  }
  EXPECT_THAT(story.ask(kB, "FLUSHALL"), StartsWith("-READONLY"));
  EXPECT_EQ(client.ask("REGION DIGEST"), digest);
}

TEST(RegionRefusalTest, ARefusalTakesAWholeTransactionOrScriptBack) {
  RegionScenario story({1, 3});
  story.form();
  RegionClient client = story.client(kB);
  for (const char* command : {"MULTI", "SET key 1", "SELECT 3", "SET key 1"}) client.ask(command);
  EXPECT_THAT(client.ask("EXEC"), testing::ContainsRegex("^-(EXECABORT|READONLY)"));
  const Words script = {"EVAL", "redis.call('SET', 'key', 1) redis.call('SETRANGE', 'key', 0, 2)",
                        "0"};
  EXPECT_THAT(story.client(kB).ask(script), StartsWith("-ERR"));
  EXPECT_THAT(story.ask(kB, "SET key 1", kHomed), testing::ContainsRegex("^-READONLY.*\\ba\\b"));
  EXPECT_EQ(story.ask(kB, "SET moved 1"), "OK");
  EXPECT_THAT(story.ask(kB, "MOVE moved 3"), StartsWith("-READONLY"));
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "KEYS *"), "[moved]");
}

TEST(RegionRefusalTest, ChangesOfTheTableAreRefusedWhereTheyMakeNoSense) {
  RegionScenario story({1, 1});
  story.form();
  for (const char* command :
       {"REGION CREATE", "REGION HOME 3 nobody", "REGION HOME 0 b", "REGION HOME 16 b",
        "REGION REMOVE a", "REGION REMOVE nobody", "REGION LEAVE"}) {
    EXPECT_THAT(story.ask(kA, command), StartsWith("-")) << command;
  }
  for (const char* command : {"REGION HOME 3 b", "REGION SHARE 3"}) {
    EXPECT_THAT(story.ask(kB, command), StartsWith("-")) << command;
  }
  story.expect_agreement();
  EXPECT_EQ(story.figures(kB).homes.size(), 0u);
}

}  // namespace
}  // namespace kvorum::simulation
