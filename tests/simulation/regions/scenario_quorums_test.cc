// A configured quorum holds whatever one node does, and healthy nodes that are one keep serving.
#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "storage/log/wal.h"
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

void use_majorities(RegionPlan& plan) {
  plan.layout = Layout::kLeaderless;
  plan.read_quorum.word = plan.write_quorum.word = "majority";
}

std::string join_at(size_t site) {
  return "CONFIG SET region-join " + address_of(endpoint_of(site, 1));
}

// The checkers of the logs cannot follow a region that gets another disk or id.
void judge_only_replies(RegionScenario& story) {
  for (const Site& site : story.federation().sites()) story.outsider(site.index()).stop_following();
}

TEST(RegionTurnoverTest, TheFirstNodeOnAnEmptyDiskRefusesUntilItHasJoinedAnew) {
  RegionScenario story({1, 1, 1}, use_majorities);
  story.form();
  judge_only_replies(story);
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  story.restart_with(kA, {});
  for (const char* command : {"GET key", "SET key 2", "FLUSHALL", "EVAL return 0", "DBSIZE"}) {
    EXPECT_THAT(story.ask(kA, command), StartsWith("-LOADING This cluster has region quorums"));
  }
  EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
  EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
  EXPECT_EQ(story.ask(kA, join_at(kB)), "OK");
  EXPECT_EQ(story.await(kA, "GET key", "1"), "1");
  story.run_ms(500);
  story.node(kB).crash();
  EXPECT_EQ(story.await(kA, "INCR key", "2"), "2");
}

TEST(RegionTurnoverTest, ANodeWithoutTheDataGivesNoCopyAndChangesNoUser) {
  RegionScenario story({1, 1, 1}, use_majorities);
  story.form();
  judge_only_replies(story);
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  const auto expect_refusals = [&](const char* why) {
    for (const char* command : {"BACKUP /backup", "SAVE", "BGSAVE", "CHANGES SNAPSHOT", "SYNC",
                                "PSYNC ? -1", "ACL SETUSER app on", "ACL DELUSER app"}) {
      EXPECT_THAT(story.ask(kA, command), StartsWith(why)) << command;
    }
  };
  story.restart_with(kA, {});
  expect_refusals("-LOADING This cluster has region quorums");
  EXPECT_EQ(story.await(kB, "REGION REMOVE a", "OK"), "OK");
  story.isolate(kA);
  EXPECT_EQ(story.ask(kA, join_at(kB)), "OK");
  expect_refusals("-LOADING This region is joining");
  story.reconnect();
  EXPECT_EQ(story.await(kA, "GET key", "1"), "1");
  EXPECT_EQ(story.ask(kA, "BACKUP /backup"), "OK");
}

TEST(RegionTurnoverTest, AWipedFirstRegionWithoutQuorumsLearnsFromTheOthersThatItIsOne) {
  for (const int nodes : {1, 3}) {
    RegionScenario story({nodes, 1});
    story.form();
    judge_only_replies(story);
    EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
    EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
    story.isolate(kA);
    for (const auto& node : story.site(kA).nodes()) node->crash();
    for (const auto& node : story.site(kA).nodes()) node->wipe();
    story.withhold_region_secret(kA);
    for (const auto& node : story.site(kA).nodes()) node->start();
    EXPECT_EQ(story.await(kA, "SET stray 1", "OK"), "OK");
    story.give_region_secret(kA);
    story.reconnect();
    EXPECT_THAT(story.await(kA, "GET key", "-LOADING"), HasSubstr("lost the data of region 'a'"));
    // Region b dials the nodes in turn, and writes stop once it has told the leader.
    EXPECT_THAT(story.await(kA, "SET stray 2", "-LOADING"), HasSubstr("lost the data"));
    EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
    story.run_ms(3000);
    EXPECT_THAT(story.ask(kA, "SET key 2"), StartsWith("-LOADING"));
    for (const auto& node : story.site(kA).nodes()) {
      EXPECT_EQ(RegionClient(story.federation(), node->id()).ask(join_at(kB)), "OK");
    }
    EXPECT_THAT(story.ask(kA, "GET key"), HasSubstr("database 0 has keys"));
    EXPECT_EQ(story.ask(kA, "FLUSHALL"), "OK");
    EXPECT_EQ(story.await(kA, "GET key", "1"), "1");
  }
}

TEST(RegionTurnoverTest, AJoinerWithoutItsCopyDoesNotHoldUpTheRemovalOfThePrimary) {
  RegionScenario story({1, 1, 1, 1}, [](RegionPlan& plan) { plan.both_dial = false; });
  story.form(3);
  judge_only_replies(story);
  story.node(kC).crash();  // the copy waits for it
  story.site(kD).start();
  ASSERT_TRUE(story.eventually([&] { return story.figures(kB).others.size() == 3; }));
  story.node(kA).power_cut();
  story.node(kC).start();
  EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
  EXPECT_EQ(story.ask(kD, join_at(kB)), "OK");
  EXPECT_EQ(story.await(kB, "SET key 1", "OK", 3), "OK");
  EXPECT_EQ(story.await(kD, "GET key", "1", 3), "1");
}

TEST(RegionTurnoverTest, ARegionOfSeveralNodesRefusesAMajorityThatGrowsAboveOne) {
  RegionScenario story({3, 1});
  story.form(1);
  story.site(kA).adjust = [](server::Options& options) {
    options.region_write_quorum = "majority";
  };
  for (const auto& node : story.site(kA).nodes()) node->crash();
  for (const auto& node : story.site(kA).nodes()) node->start();
  EXPECT_EQ(story.await(kA, "SET key 1", "OK"), "OK");
  story.site(kB).start();
  EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
  story.run_ms(500);
  EXPECT_THAT(story.ask(kA, "SET key 2"), HasSubstr("need regions of one node each"));
}

TEST(RegionTurnoverTest, ARemovedPrimaryWithAFunctionSaysWhyItDoesNotJoin) {
  RegionScenario story({1, 1});
  story.form();
  judge_only_replies(story);
  const std::string library = "#!lua name=l\nredis.register_function('f', function() return 7 end)";
  EXPECT_EQ(story.client(kA).ask(Words{"FUNCTION", "LOAD", library}), "l");
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
  EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
  EXPECT_THAT(story.await(kA, "GET key", "-REMOVED"), StartsWith("-REMOVED"));
  EXPECT_EQ(story.ask(kA, join_at(kB)), "OK");
  EXPECT_EQ(story.ask(kA, "REGION LEAVE"), "OK");
  RegionClient client = story.client(kA);
  client.send({"FLUSHALL"});
  client.send({"SET", "key", "2"});
  EXPECT_EQ(client.answer(), "OK");
  EXPECT_THAT(client.answer(), HasSubstr("cannot join: it has functions"));
  EXPECT_THAT(client.ask("GET key"), StartsWith("-LOADING"));
  EXPECT_EQ(client.ask("FUNCTION FLUSH"), "OK");
  EXPECT_EQ(story.await(kA, "GET key", "1"), "1");
  EXPECT_EQ(story.ask(kA, "FCALL f 0"), "7");
}

TEST(RegionTurnoverTest, ARemovedNodeThatHasLeftServesOnlyThoseWhoWantNoQuorum) {
  RegionScenario story({1, 1, 1}, use_majorities);
  story.form();
  judge_only_replies(story);
  EXPECT_EQ(story.ask(kC, "SET key 1"), "OK");
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  EXPECT_THAT(story.await(kC, "GET key", "-REMOVED"), StartsWith("-REMOVED"));
  EXPECT_EQ(story.ask(kC, "REGION LEAVE"), "OK");
  EXPECT_EQ(story.ask(kC, join_at(kA)), "OK");
  RegionClient client = story.client(kC);
  EXPECT_THAT(client.ask("GET key"), HasSubstr("database 0 has keys"));
  EXPECT_EQ(client.ask("CLIENT REGIONS 1 1"), "OK");
  EXPECT_EQ(client.ask("GET key"), "1");
  EXPECT_EQ(story.ask(kC, "FLUSHALL"), "OK");
  EXPECT_EQ(story.await(kC, "GET key", "1"), "1");
}

TEST(RegionTurnoverTest, ARetryThatChangesNothingWaitsForTheWriteQuorum) {
  const std::vector<std::vector<const char*>> writes = {
      {"MULTI", "ONCE x", "INCR n", "EXEC"},
      {"ONCE x INCR n"},
      {"GETDEL key"},
      {"SETNX n 1"},
      {"LREM list 0 a"},
      {"RENAME key other"},
      {"EVAL return(redis.call('setnx','n',1)) 0"}};
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    use_majorities(plan);
    plan.read_quorum.word = "1";
    plan.region_timeout_ms = 60'000;
    plan.world.write_timeout_ms = 200;
  });
  story.form();
  for (size_t database = 0; database < writes.size(); ++database) {
    RegionClient client = story.client(kA, static_cast<int>(database));
    const auto attempt = [&] {
      std::string reply;
      for (std::string command : writes[database]) {
        if (command.starts_with("ONCE")) command.insert(5, std::to_string(database));
        reply = client.ask(command);
      }
      return reply;
    };
    EXPECT_EQ(story.await(kA, "SET key 1", "OK", static_cast<int>(database)), "OK");
    EXPECT_EQ(client.ask("RPUSH list a"), "1");
    story.isolate(kA);
    EXPECT_THAT(attempt(), StartsWith("-TIMEOUT"));
    EXPECT_THAT(attempt(), testing::ContainsRegex("^-(TIMEOUT|TRYAGAIN)")) << writes[database][0];
    story.reconnect();
    EXPECT_EQ(client.ask("REGION WAIT 1 9000").starts_with("0"), false);
    story.run_ms(100);
    EXPECT_THAT(attempt(), testing::Not(StartsWith("-T"))) << writes[database][0];
  }
}

TEST(RegionTurnoverTest, APopIsAnsweredThoughItsQuorumOfRegionsIsMissing) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    use_majorities(plan);
    plan.read_quorum.word = "1";
    plan.region_timeout_ms = 60'000;
    plan.world.write_timeout_ms = 200;
  });
  story.form();
  RegionClient client = story.client(kA, 0);
  EXPECT_EQ(story.await(kA, "RPUSH list a", "1", 0), "1");
  story.isolate(kA);
  EXPECT_EQ(client.ask("BLPOP list 0.01"), "[list a]");
  story.reconnect();
}

TEST(RegionTurnoverTest, ARetryIsNotRefusedBecauseAFullDiskUndoesAnotherWrite) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    use_majorities(plan);
    plan.read_quorum.word = "1";
  });
  story.form();
  RegionClient retrying = story.client(kA), other = story.client(kA);
  ASSERT_EQ(retrying.ask("ONCE id INCR n"), "1");
  story.run_ms(500);
  const server::RecordLog& log = story.node(kA).node()->log();
  story.node(kA).stick_disk(story.federation().world().now_us() + 50'000);
  other.send({"SET", "long", std::string(2 << 20, 'x')});
  ASSERT_TRUE(story.eventually([&] { return log.uncommitted_bytes() > (1 << 20); }));
  story.node(kA).fill_disk(0);
  EXPECT_EQ(retrying.ask("ONCE id INCR n"), "1");
  EXPECT_THAT(other.answer(), StartsWith("-MISCONF"));
}

TEST(RegionTurnoverTest, TheRoundOfARefusedCommandDoesNotServeTheNextOne) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    use_majorities(plan);
    plan.region_timeout_ms = 60'000;
  });
  story.form();
  EXPECT_EQ(story.ask(kA, "SET key old"), "OK");
  RegionClient client = story.client(kA);
  story.isolate(kA);
  client.send({"INCR", "n"});
  story.run_ms(50);
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 1"), "OK");
  EXPECT_THAT(client.answer(), StartsWith("-OOM"));
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 0"), "OK");
  story.reconnect();
  EXPECT_EQ(story.await(kA, "GET key", "old"), "old");
  story.isolate(kA);
  EXPECT_EQ(story.ask(kB, "SET key new"), "OK");
  EXPECT_THAT(client.ask("GET key"), StartsWith("-TRYAGAIN"));
}

TEST(RegionTurnoverTest, AChangeOfUsersWaitsForTheWriteQuorum) {
  RegionScenario story({1, 1, 1}, use_majorities);
  story.form();
  EXPECT_EQ(story.ask(kA, "ACL SETUSER app on >secret +@all"), "OK");
  story.isolate(kA);
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kA, "ACL DELUSER app"), StartsWith("-TIMEOUT"));
  EXPECT_THAT(story.ask(kA, "ACL DELUSER app"), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(story.ask(kA, "AUTH app secret"), StartsWith("-WRONGPASS"));
  story.reconnect();
  EXPECT_EQ(story.await(kA, "ACL DELUSER app", "0"), "0");
  EXPECT_EQ(story.await(kB, "ACL USERS", "[default]"), "[default]");
}

TEST(RegionTurnoverTest, ADeadNodeIsReplacedByAddingAndThenRemoving) {
  RegionScenario story({1, 1, 1, 1}, use_majorities);
  story.form(3);
  story.node(kC).power_cut();
  story.site(kC).leaves = true;
  story.site(kD).start();
  ASSERT_TRUE(story.eventually([&] { return story.figures(kB).others.size() == 3; }));
  EXPECT_EQ(story.ask(kA, "INCR n"), "1");
  EXPECT_EQ(story.ask(kB, "INCR n"), "2");
  EXPECT_EQ(story.ask(kB, "REGION REMOVE c"), "OK");
  RegionClient client = story.client(kA);
  for (int n = 3; n < 100; ++n) ASSERT_EQ(client.ask("INCR n"), std::to_string(n));
  EXPECT_EQ(story.await(kD, "GET n", "99"), "99");
  story.expect_agreement();
}

TEST(RegionTurnoverTest, HealthyNodesAreRemovedWhileAnotherIsDown) {
  RegionScenario story({1, 1, 1, 1, 1}, use_majorities);
  story.form();
  story.node(kE).power_cut();
  story.site(kC).leaves = story.site(kD).leaves = true;
  EXPECT_EQ(story.ask(kA, "REGION REMOVE d"), "OK");
  EXPECT_EQ(story.ask(kA, "INCR n"), "1");
  story.run_ms(200);
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  EXPECT_EQ(story.ask(kA, "INCR n"), "2");
  EXPECT_EQ(story.ask(kB, "INCR n"), "3");
  story.node(kE).start();
  story.expect_agreement();
}

// Regions b and c are removed before they have heard of d's first record. The dead joiner e keeps
// both removals from completing.
TEST(RegionTurnoverTest, RemovedRegionsThatNeverReportAJoinDoNotKeepTheMajorityLarge) {
  RegionScenario story({1, 1, 1, 1, 1}, use_majorities);
  story.form(3);
  judge_only_replies(story);
  story.node(kC).power_cut();  // the copies wait for it
  for (const size_t joiner : {kD, kE}) {
    story.site(joiner).start();
    ASSERT_TRUE(story.eventually([&] { return story.figures(kB).others.size() == joiner; }));
  }
  story.node(kE).power_cut();
  story.isolate(kD);
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  story.run_ms(500);
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  story.node(kB).power_cut();
  story.reconnect();
  story.run_ms(5000);
  EXPECT_EQ(story.ask(kA, "REGION REMOVE b"), "OK");
  story.run_ms(5000);
  EXPECT_EQ(story.ask(kA, "INCR key"), "2");
  EXPECT_EQ(story.ask(kD, "INCR key"), "3");
}

TEST(RegionTurnoverTest, AMinorityDoesNotBecomeAMajorityByRemovalsThatTheRestHasNotHeardOf) {
  RegionScenario story({1, 1, 1, 1, 1}, use_majorities);
  story.form();
  for (const size_t near : {kA, kB}) {
    for (const size_t far : {kC, kD, kE}) story.cut(near, far);
  }
  story.run_ms(2000);
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  EXPECT_EQ(story.ask(kA, "REGION REMOVE d"), "OK");
  story.run_ms(500);
  EXPECT_EQ(story.ask(kE, "INCR n"), "1");
  EXPECT_THAT(story.ask(kA, "INCR n"), StartsWith("-NOREPLICAS"));
}

TEST(RegionTurnoverTest, RegionsThatAreAWriteQuorumAreNotRemovedAutomatically) {
  RegionScenario story({1, 1, 1, 1, 1}, [](RegionPlan& plan) {
    plan.layout = Layout::kLeaderless;
    plan.write_quorum.word = "2";
  });
  story.form();
  EXPECT_EQ(story.ask(kA, "CONFIG SET region-auto-remove yes region-backlog-limit 1kb"), "OK");
  for (const size_t near : {kA, kB, kC}) {
    for (const size_t far : {kD, kE}) story.cut(near, far);
  }
  EXPECT_THAT(story.await(kA, "INCR other", "-BACKLOG"), StartsWith("-BACKLOG"));
  EXPECT_EQ(story.ask(kD, "SET key kept"), "OK");
  story.run_ms(2000);
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "GET key"), "kept");
}

TEST(RegionTurnoverTest, AnOldCopyWaitsForEveryRegionAlsoAfterARestart) {
  RegionScenario story({1, 1, 1}, use_majorities);
  story.form();
  judge_only_replies(story);
  story.node(kC).crash();
  const RegionScenario::Files files = story.copy_files(kB, "data");
  EXPECT_EQ(story.await(kB, "SET key 1", "OK"), "OK");
  story.node(kA).crash();
  story.restart_with(kB, files);
  story.node(kC).start();
  for (int start = 0; start < 2; ++start) {
    story.run_ms(3000);
    EXPECT_THAT(story.ask(kB, "GET key"), StartsWith("-TRYAGAIN This data directory is a copy"));
    EXPECT_THAT(story.ask(kC, "GET key"), StartsWith("-TRYAGAIN"));
    EXPECT_THAT(story.alarms(kB), HasSubstr("region 'a' has not confirmed"));
    story.node(kB).crash();
    story.node(kB).start();
  }
  story.node(kA).start();
  EXPECT_EQ(story.await(kC, "GET key", "1"), "1");
  EXPECT_THAT(story.await(kB, "GET key", "-REMOVED"), StartsWith("-REMOVED"));
}

TEST(RegionTurnoverTest, AStarWhoseDirectoriesAreAllMovedServesAgain) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) { plan.topology = Topology::kStar; });
  story.form();
  judge_only_replies(story);
  for (const size_t site : {kA, kB, kC}) story.node(site).crash();
  for (const size_t site : {kA, kB, kC}) {
    story.site(site).adjust = [](server::Options& options) { options.region_join.clear(); };
    story.restart_with(site, story.copy_files(site, "data"));
  }
  EXPECT_EQ(story.await(kB, "SET key 1", "OK"), "OK");
  EXPECT_EQ(story.await(kC, "GET key", "1"), "1");
}

// Region a writes 2 MB that b lacks, and stops.
void leave_backlog(RegionScenario& story) {
  story.form();
  story.isolate(kB);
  RegionClient writer = story.client(kA);
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(writer.ask(Words{"SET", "key", std::string(100'000, 'x')}), "OK");
  }
  EXPECT_EQ(writer.ask("SET key last"), "OK");
  story.run_ms(1500);
  story.node(kA).crash();
}

TEST(RegionTurnoverTest, ANodeThatStartsOnAFullDiskDeliversItsBacklogAndFreesIt) {
  RegionScenario story({1, 1}, [](RegionPlan& plan) {
    plan.world.segment_bytes = 1 << 20;
    plan.world.snapshot_wal_bytes = 64 << 20;
  });
  leave_backlog(story);
  story.node(kA).fill_disk(0);
  story.node(kA).start();
  story.run_ms(2000);
  ASSERT_TRUE(story.node(kA).leads());
  story.reconnect();
  EXPECT_EQ(story.await(kB, "GET key", "last"), "last");
  EXPECT_TRUE(story.eventually([&] {
    return story.figures(kA).backlog_room_bytes > 100'000 &&
           story.node(kA).node()->log().wal().oldest_lsn() > storage::Lsn{1};
  }));
  EXPECT_EQ(story.ask(kA, "INCR n"), "1");
  story.expect_agreement();
}

TEST(RegionTurnoverTest, ANodeThatCannotWriteAtAllDeliversItsBacklog) {
  RegionScenario story({1, 1});
  leave_backlog(story);
  for (const auto& [name, bytes] : story.copy_files(kA, "data")) {
    if (!name.starts_with("spare") && !name.ends_with(".tmp")) continue;  // reserved room
    ASSERT_TRUE(story.node(kA).disk().remove("data/" + name).ok());
  }
  story.node(kA).fill_disk(0);
  story.node(kA).start();
  story.run_ms(2000);
  ASSERT_FALSE(story.node(kA).leads());
  story.reconnect();
  EXPECT_EQ(story.await(kB, "GET key", "last"), "last");
  story.node(kA).free_disk();
  story.expect_agreement();
}

void with_long_merges(RegionPlan& plan) {
  use_majorities(plan);
  for (SitePlan& site : plan.sites) site.history_bytes = 1 << 10;
  plan.recent_bytes = 64 << 10;  // a merge reads the slow disk, and a link does not
  plan.region_timeout_ms = 2000;
  plan.world.sync_us = 10;
  plan.world.write_timeout_ms = 500;
}

// Region c returns with a write to "unsent", and b's merge of it is slow.
void return_for_a_long_merge(RegionScenario& story) {
  story.form();
  story.isolate(kC);
  RegionClient returning = story.client(kC), writer = story.client(kA);
  EXPECT_EQ(returning.ask("CLIENT REGIONS 1 1"), "OK");
  EXPECT_EQ(returning.ask("INCRBY unsent 1000"), "1000");
  story.run_ms(3000);
  for (int i = 0; i < 200; ++i) {
    ASSERT_EQ(writer.ask(Words{"SET", "key", std::string(100'000, 'x')}), "OK");
  }
  story.run_ms(500);
  story.node(kB).slow_disk(2000, story.federation().world().now_us() + 20'000'000);
  story.reconnect();
  ASSERT_EQ(story.await(kC, "GET unsent", "1000"), "1000");
  ASSERT_TRUE(story.eventually([&] { return !story.figures(kA).merging; }));
  ASSERT_TRUE(story.figures(kB).merging);
}

TEST(RegionLongMergeTest, TheNodeThatEndsItFirstDoesNotStopTheOther) {
  RegionScenario story({1, 1, 1}, with_long_merges);
  return_for_a_long_merge(story);
  RegionClient first = story.client(kA), second = story.client(kB);
  int rounds = 0;
  for (; story.figures(kB).merging; ++rounds) {
    ASSERT_EQ(first.ask("INCR unsent"), std::to_string(1001 + rounds));
    ASSERT_EQ(second.ask("INCR m"), std::to_string(rounds + 1));
  }
  EXPECT_GT(rounds, 3);
  story.expect_agreement();
  EXPECT_EQ(story.ask(kC, "GET unsent"), std::to_string(1000 + rounds));
}

TEST(RegionLongMergeTest, AQuorumThatNeedsTheReturningNodeServesTheOtherKeys) {
  RegionScenario story({1, 1, 1}, with_long_merges);
  return_for_a_long_merge(story);
  story.node(kA).crash();
  story.run_ms(3000);  // b and c notice that, and begin their link anew
  RegionClient merging = story.client(kB), returning = story.client(kC);
  EXPECT_EQ(merging.ask("INCR m"), "1");
  EXPECT_EQ(returning.ask("GET m"), "1");
  EXPECT_EQ(merging.ask("EVAL return(redis.call('INCR',KEYS[1])) 1 m"), "2");
  EXPECT_EQ(returning.ask("SET fresh 1"), "OK");
  EXPECT_THAT(merging.ask("GET fresh"), HasSubstr("still being merged"));
  EXPECT_EQ(story.await(kB, "GET fresh", "1"), "1");
  story.node(kA).start();
  story.expect_agreement();
}

TEST(RegionLongMergeTest, NoWayToAnUnmergedKeyShowsItsOldValue) {
  const std::vector<std::vector<const char*>> ways = {
      {"GET unsent"},
      {"ONCE id INCR unsent"},
      {"EVAL return(redis.call('GET','unsent')) 0"},
      {"SELECT 1", "MULTI", "SELECT 0", "INCR m", "GET unsent", "EXEC"},
      {"KEYS *"},
      {"SORT list GET *"},
      {"GEORADIUS places 0 0 1 km STORE unsent"},
      {"SELECT 1", "MOVE unsent 0"},
      {"CLIENT REGIONS 1 1", "WATCH unsent", "CLIENT REGIONS 2 2", "MULTI", "INCR m", "EXEC"}};
  RegionScenario story({1, 1, 1}, with_long_merges);
  return_for_a_long_merge(story);
  for (const std::vector<const char*>& commands : ways) {
    RegionClient client = story.client(kB);
    std::string reply;
    for (const char* command : commands) reply = client.ask(command);
    EXPECT_THAT(reply, HasSubstr("still being merged")) << commands.back();
  }
  EXPECT_EQ(story.ask(kB, "GET m"), "nil");
  // A node that has restarted does not know which keys its merge concerns.
  story.node(kB).crash();
  story.node(kB).start();
  ASSERT_TRUE(story.eventually([&] { return story.figures(kB).merging; }));
  std::string reply = "-";
  for (int i = 0; i < 200 && reply.starts_with("-"); ++i, story.run_ms(100)) {
    reply = story.ask(kB, "GET unsent");
  }
  EXPECT_EQ(reply, "1000");
}

TEST(RegionLongMergeTest, AWriteToAllIsAnsweredOnlyWhenAllShowIt) {
  RegionScenario story({1, 1, 1}, with_long_merges);
  return_for_a_long_merge(story);
  RegionClient writer = story.client(kC), reader = story.client(kB);
  EXPECT_EQ(writer.ask("CLIENT REGIONS 1 all"), "OK");
  EXPECT_EQ(reader.ask("CLIENT REGIONS 1 1"), "OK");
  std::string reply = "-TIMEOUT";
  for (int i = 0; i < 100 && reply != "OK"; ++i) reply = writer.ask("SET fresh 1");
  EXPECT_EQ(reply, "OK");
  EXPECT_EQ(reader.ask("GET fresh"), "1");
}

}  // namespace
}  // namespace kvorum::simulation
