// The time of day in regions, with right and with wrong clocks.
#include <gmock/gmock.h>

#include <algorithm>

#include "server/cluster/core/cluster_of.h"
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kHourUs = 3'600'000'000, kYearUs = kHourUs * 24 * 365;

void with_majorities(RegionPlan& plan) {
  plan.layout = Layout::kLeaderless;
  plan.read_quorum = plan.write_quorum = {"majority", plan.sites.size() / 2 + 1};
}

void restart_with_clock(RegionScenario& story, size_t site, int64_t ahead_us) {
  for (const auto& node : story.site(site).nodes()) node->crash();
  story.site(site).set_clocks(ahead_us);
  for (const auto& node : story.site(site).nodes()) node->start();
}

void correct_clock(RegionScenario& story, size_t site) {
  story.reconnect();
  story.run_ms(3000);
  story.site(site).set_clocks(0);
  story.expect_agreement();
}

// A counter and a hash that live for an hour, in all regions.
void write_sessions(RegionScenario& story, size_t site, int database = 0) {
  EXPECT_EQ(story.ask(site, "SET n 100 EX 3600", database), "OK");
  EXPECT_EQ(story.ask(site, "HSET h a 1 b 2", database), "2");
  EXPECT_EQ(story.ask(site, "EXPIRE h 3600", database), "1");
  story.run_ms(1500);
}

void expect_about_an_hour(const std::string& ttl) {
  EXPECT_THAT(number_in(ttl), AllOf(testing::Gt(3500), testing::Le(3600))) << ttl;
}

TEST(RegionTimeTest, AStartWithAWrongClockAndNoNetworkFreesNothing) {
  RegionScenario story({1, 1, 1}, with_majorities);
  story.form();
  write_sessions(story, kA);
  story.isolate(kC);
  restart_with_clock(story, kC, 2 * kHourUs);
  story.run_ms(8000);
  story.site(kC).set_clocks(0);
  story.expect_agreement();
  for (const size_t site : {kA, kB, kC}) EXPECT_EQ(story.ask(site, "EXISTS n h"), "2");
}

TEST(RegionTimeTest, AHomeThatStartsWithAWrongClockKeepsItsKeysAndFields) {
  RegionScenario story({1, 1});
  story.form();
  write_sessions(story, kA, 3);
  EXPECT_EQ(story.ask(kA, "HSETEX fields EX 3600 FIELDS 1 f v", 3), "1");
  story.isolate(kA);
  restart_with_clock(story, kA, 2 * kHourUs);
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kA, "HGET fields f", 3), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(story.ask(kA, "SCAN 0 COUNT 100", 3), HasSubstr("fields"));
  EXPECT_THAT(story.ask(kA, "RANDOMKEY", 3), testing::AnyOf("n", "h", "fields"));
  story.reconnect();
  EXPECT_EQ(story.await(kA, "HGET fields f", "v", 3), "v");
  correct_clock(story, kA);
  EXPECT_EQ(story.ask(kB, "EXISTS n h fields", 3), "3");
}

TEST(RegionTimeTest, ARegionInDoubtRefusesOnlyTheKeysThatItCannotJudge) {
  for (const int nodes : {1, 3}) {
    RegionScenario story({1, nodes});
    story.form();
    write_sessions(story, kA);
    EXPECT_EQ(story.ask(kA, "SET lasting 1"), "OK");
    EXPECT_EQ(story.await(kB, "GET lasting", "1"), "1");
    story.isolate(kB);
    restart_with_clock(story, kB, 2 * kHourUs);
    story.run_ms(3000);
    const auto names_the_clock = AllOf(StartsWith("-TRYAGAIN"), HasSubstr("clock"));
    EXPECT_THAT(story.ask(kB, "GET n"), names_the_clock);
    EXPECT_THAT(story.ask(kB, "INCR n"), names_the_clock);
    EXPECT_THAT(story.ask(kB, "HSET h c 3"), names_the_clock);
    EXPECT_THAT(story.ask(kB, "ONCE id INCR n"), names_the_clock);
    EXPECT_THAT(story.ask(kB, "SET n 1 EX 60 NX"), names_the_clock);
    EXPECT_THAT(story.client(kB).ask(Words{"EVAL", "return redis.call('INCR', 'n')", "0"}),
                HasSubstr("clock"));
    EXPECT_THAT(story.alarms(kB), HasSubstr("no other region has confirmed it"));
    EXPECT_EQ(story.ask(kB, "INCR lasting"), "2");
    EXPECT_EQ(story.ask(kB, "SET own 1 PX 200"), "OK");
    story.run_ms(300);
    EXPECT_EQ(story.ask(kB, "GET own"), "nil");
    story.reconnect();
    EXPECT_EQ(story.await(kB, "GET n", "100"), "100");
    correct_clock(story, kB);
    EXPECT_EQ(story.ask(kA, "HLEN h"), "2");
  }
}

int64_t true_ms(RegionScenario& story) {
  return (VirtualClock::kEpochUs + story.federation().world().now_us()) / 1000;
}

TEST(RegionTimeTest, NoNodeGoesByTheWrongClocksDuringAHandOver) {
  RegionScenario story({1, 3, 1});
  story.form();
  write_sessions(story, kA);
  story.site(kB).set_clocks(2 * kHourUs);
  story.run_ms(2000);
  SimulatedNode* const former = story.site(kB).leader();
  ASSERT_NE(former, nullptr);
  former->post([former] { cluster_of(*former->node()).transfer(storage::NodeId{0}); });
  const auto goes_by_wrong_clock = [&story](const auto& each) {
    return each->node()->clock().now_ms() > true_ms(story) + 60'000;
  };
  const auto any_is_wrong = [&] {
    return std::ranges::any_of(story.site(kB).nodes(), goes_by_wrong_clock);
  };
  EXPECT_FALSE(story.federation().run_until(any_is_wrong, 1'000'000, /*poll_us=*/0));
  EXPECT_FALSE(former->leads());
  expect_about_an_hour(story.ask(kB, "TTL n"));
  correct_clock(story, kB);
}

TEST(RegionTimeTest, AfterALongAbsenceStampsDoNotRunAhead) {
  RegionScenario story({1, 1, 1});
  story.form();
  story.node(kB).crash();
  story.run_ms(63'000);
  const std::string value(50'000, 'v');
  for (int i = 0; i < 60; ++i) EXPECT_EQ(story.ask(kA, "SET missed " + value), "OK");
  story.isolate(kC);
  story.node(kB).start();
  story.run_ms(4000);
  story.isolate(kB);
  EXPECT_EQ(story.ask(kB, "MSET set earlier deleted earlier"), "OK");
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kC, "SET set later"), "OK");
  EXPECT_EQ(story.ask(kC, "DEL deleted"), "0");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "MGET set deleted"), "[later nil]");
}

TEST(RegionTimeTest, AfterAStopWithoutLinksARecordHasTheTimeOfItsWrite) {
  for (const int64_t stop_ms : {15'000, 90'000}) {
    RegionScenario story({1, 1});
    story.form();
    story.run_ms(1500);
    for (const size_t site : {kA, kB}) story.node(site).crash();
    story.run_ms(stop_ms);
    story.node(kA).start();
    EXPECT_EQ(story.ask(kA, "SET k v"), "OK");
    const server::RecordLog& log = story.node(kA).node()->log();
    EXPECT_NEAR(log.time_ms(), true_ms(story), 200);
    EXPECT_NEAR(storage::HybridLogicalClock::wall_ms(log.last_hlc()), true_ms(story), 200);
  }
}

// Two of five regions are no majority, so they do not confirm each other's clocks.
TEST(RegionTimeTest, AKeyThatWasMadeAfterAStartIsNeverInDoubt) {
  RegionScenario story({3, 1, 1, 1, 1});
  story.form();
  story.run_ms(1500);
  for (const size_t site : {kA, kB, kC, kD, kE}) {
    for (const auto& node : story.site(site).nodes()) node->crash();
  }
  story.run_ms(90'000);
  for (const size_t site : {kA, kB}) {
    for (const auto& node : story.site(site).nodes()) node->start();
  }
  story.run_ms(5000);
  EXPECT_EQ(story.ask(kA, "SET own 5 PX 500"), "OK");
  EXPECT_EQ(story.ask(kB, "SET other 5 PX 500"), "OK");
  story.run_ms(1000);
  EXPECT_EQ(story.ask(kA, "MGET own other"), "[nil nil]");
  story.fail_over(kA);
  story.run_ms(4000);
  EXPECT_EQ(story.ask(kA, "INCR own"), "1");
  EXPECT_EQ(story.ask(kA, "INCR other"), "1");
}

TEST(RegionTimeTest, ARollingRestartPutsNoKeyInDoubt) {
  for (const int64_t stop_ms : {30'000, 90'000}) {
    RegionScenario story({3, 1});
    story.form();
    EXPECT_EQ(story.ask(kA, "SET old 1 EX 80"), "OK");
    story.run_ms(1500);
    for (const size_t site : {kA, kB}) {
      for (const auto& node : story.site(site).nodes()) node->crash();
    }
    story.run_ms(stop_ms);
    for (const auto& node : story.site(kA).nodes()) node->start();
    story.run_ms(5000);
    EXPECT_EQ(story.await(kA, "SET lock 1 EX 3", "OK"), "OK");
    for (const auto& node : story.site(kA).nodes()) {
      node->crash();
      story.run_ms(3000);
      node->start();
      story.run_ms(3000);
    }
    EXPECT_EQ(story.ask(kA, "SET lock 1 NX"), "OK");
    // It was written before the stop, and its expiry may still be ahead.
    if (stop_ms > 60'000) {
      EXPECT_THAT(story.ask(kA, "GET old"), StartsWith("-TRYAGAIN"));
    }
  }
}

TEST(RegionTimeTest, AWrongClockIsOutvotedWhetherItJumpsOrStartsSo) {
  for (const int64_t ahead_us : {2 * kHourUs, -2 * kHourUs, 30 * kYearUs, -50 * kYearUs}) {
    for (const bool restarts : {false, true}) {
      SCOPED_TRACE(base::concat(ahead_us, restarts ? " at a start" : ""));
      RegionScenario story({1, 1, 1}, with_majorities);
      story.form();
      write_sessions(story, kA);
      restarts ? restart_with_clock(story, kC, ahead_us) : story.site(kC).set_clocks(ahead_us);
      if (restarts) story.run_ms(1500);
      EXPECT_EQ(story.ask(kC, "GET n"), "100");
      EXPECT_EQ(story.ask(kC, "INCR n"), "101");
      EXPECT_EQ(story.ask(kC, "HSET h c 3"), "1");
      EXPECT_EQ(story.ask(kC, "SET new 1 EX 3600"), "OK");
      EXPECT_EQ(story.ask(kA, "HLEN h"), "3");
      expect_about_an_hour(story.ask(kA, "TTL new"));
      story.run_ms(1500);
      EXPECT_THAT(story.alarms(kC), HasSubstr("is not used"));
      EXPECT_THAT(story.alarms(kA), HasSubstr("the clock of region 'c'"));
      story.site(kC).set_clocks(0);
      story.expect_agreement();
    }
  }
}

TEST(RegionTimeTest, FollowersAndTheNextLeaderGoByTheAgreedTime) {
  RegionScenario story({1, 3});
  story.form();
  write_sessions(story, kA);
  story.isolate(kB);
  story.site(kB).set_clocks(2 * kHourUs);
  story.run_ms(2000);
  expect_about_an_hour(story.ask(kB, "TTL n"));
  story.fail_over(kB);
  story.run_ms(3000);
  EXPECT_EQ(story.await(kB, "GET n", "100"), "100");
  correct_clock(story, kB);
}

TEST(RegionTimeTest, TheTimeMovesWhenMostClocksDo) {
  RegionScenario story({1, 1, 1});
  story.form();
  write_sessions(story, kA);
  for (const size_t site : {kA, kB}) story.site(site).set_clocks(2 * kHourUs);
  for (const size_t site : {kA, kB, kC}) EXPECT_EQ(story.await(site, "DBSIZE", "0"), "0");
  for (const size_t site : {kA, kB}) story.site(site).set_clocks(0);
  story.run_ms(3000);
  const int64_t true_s = (VirtualClock::kEpochUs + story.federation().world().now_us()) / 1'000'000;
  EXPECT_EQ(story.ask(kC, "SET k 1 EX 100"), "OK");
  EXPECT_NEAR(number_in(story.ask(kC, "EXPIRETIME k")), true_s + 100, 2);
}

TEST(RegionTimeTest, AJoinerTakesTheAgreedTimeWhicheverClockIsWrong) {
  for (const size_t wrong : {kA, kC}) {
    for (const int64_t ahead_us : {2 * kHourUs, -2 * kHourUs}) {
      RegionScenario story({1, 1, 1}, [](RegionPlan& plan) { plan.topology = Topology::kStar; });
      story.form(2);
      write_sessions(story, kA);
      story.site(wrong).set_clocks(ahead_us);
      story.site(kC).start();
      EXPECT_EQ(story.await(kC, "GET n", "100"), "100");
      EXPECT_EQ(story.ask(kC, "SET new 1 EX 3600"), "OK");
      story.run_ms(4000);
      EXPECT_EQ(story.ask(kB, "EXISTS n h"), "2");
      expect_about_an_hour(story.ask(kB, "TTL new"));
    }
  }
}

TEST(RegionTimeTest, TheLaterWriteWinsAfterAClockHasDraggedTheStampsAhead) {
  for (const size_t busier : {kA, kB}) {
    RegionScenario story({1, 1});
    story.form();
    story.isolate(kB);
    restart_with_clock(story, kB, kYearUs);
    EXPECT_EQ(story.ask(kB, "SET dragged 1"), "OK");
    story.site(kB).set_clocks(0);
    story.expect_agreement();
    story.run_ms(2000);
    for (const size_t site : {kA, kB}) story.node(site).crash();
    story.isolate(kB);
    story.node(busier).start();
    story.run_ms(5000);
    story.node(1 - busier).start();
    for (int i = 0; i < 50; ++i) EXPECT_EQ(story.ask(busier, "SET k earlier"), "OK");
    story.run_ms(500);
    EXPECT_EQ(story.ask(1 - busier, "SET k later"), "OK");
    story.expect_agreement();
    EXPECT_EQ(story.ask(kA, "GET k"), "later");
  }
}

TEST(RegionTimeTest, AStartWithAWrongClockMovesNoStampUntilAClientWrites) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  restart_with_clock(story, kB, kYearUs);
  story.run_ms(3000);
  correct_clock(story, kB);
  const server::Node& node = *story.node(kA).node();
  EXPECT_NEAR(storage::HybridLogicalClock::wall_ms(story.node(kA).node()->log().last_hlc()),
              node.clock().now_ms(), 2000);
}

TEST(RegionTimeTest, ARestartDuringACutGoesOnExpiringKeys) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "SET k 1 PX 4000"), "OK");
  story.isolate(kB);
  story.node(kB).crash();
  story.run_ms(5000);
  story.node(kB).start();
  EXPECT_EQ(story.ask(kB, "GET k"), "nil");
  EXPECT_EQ(story.await(kB, "DBSIZE", "0"), "0");
}

TEST(RegionTimeTest, SmallStepsOfAClockDoNotAddUp) {
  for (const bool cut : {false, true}) {
    RegionScenario story({1, 1});
    story.form();
    story.run_ms(1500);
    EXPECT_EQ(story.ask(kA, "SET session 1 EX 60"), "OK");
    EXPECT_EQ(story.await(kB, "GET session", "1"), "1");
    if (cut) story.isolate(kB);
    for (int step = 1; step <= 60; ++step) {
      story.site(kB).set_clocks(step * int64_t{1'500'000});
      story.run_ms(200);
    }
    EXPECT_EQ(story.ask(kB, "INCR session"), "2");
    EXPECT_THAT(story.alarms(kB), HasSubstr("is not used"));
    correct_clock(story, kB);
    EXPECT_EQ(story.ask(kA, "GET session"), "2");
  }
}

TEST(RegionTimeTest, AWrongClockStaysUnusedWhenTheLastOtherRegionIsRemoved) {
  RegionScenario story({1, 1});
  story.form();
  write_sessions(story, kA);
  story.site(kA).set_clocks(2 * kHourUs);
  story.run_ms(2000);
  story.node(kB).crash();
  story.site(kB).leaves = true;
  EXPECT_EQ(story.ask(kA, "REGION REMOVE b"), "OK");
  story.run_ms(15'000);
  expect_about_an_hour(story.ask(kA, "TTL n"));
  EXPECT_THAT(story.alarms(kA), HasSubstr("is not used"));
  // Once it has been right, it counts like that of any cluster.
  story.site(kA).set_clocks(0);
  story.run_ms(1000);
  EXPECT_THAT(story.alarms(kA), testing::Not(HasSubstr("clock")));
  story.site(kA).set_clocks(2 * kHourUs);
  EXPECT_EQ(story.await(kA, "DBSIZE", "0"), "0");
}

// Region b's clock shows the time at which it stopped, like that of a machine without a battery.
TEST(RegionTimeTest, AClockThatStoodStillShortensNoLifeInAnotherRegion) {
  for (const bool both_stop : {false, true}) {
    RegionScenario story({1, 1});
    story.form();
    story.run_ms(1500);
    story.node(kB).crash();
    if (both_stop) story.node(kA).crash();
    story.run_ms(200'000);
    story.site(kB).set_clocks(-200'000'000);
    for (const size_t site : {kA, kB}) story.node(site).start();
    story.run_ms(4000);
    EXPECT_EQ(story.ask(kA, "SET a 1 EX 100"), "OK");
    // If a has run all the time, it knows better than b's clock.
    EXPECT_EQ(story.ask(both_stop ? kA : kB, "SET b 1 EX 100"), "OK");
    correct_clock(story, kB);
    story.run_ms(3000);
    for (const size_t site : {kA, kB}) EXPECT_EQ(story.ask(site, "EXISTS a b"), "2");
  }
}

TEST(RegionTimeTest, OfTwoRestartedRegionsTheOneThatIsAheadRefusesWhatItCannotJudge) {
  RegionScenario story({1, 1});
  story.form();
  story.run_ms(1500);
  story.node(kA).crash();
  restart_with_clock(story, kB, 2 * kHourUs);
  story.run_ms(5000);
  story.node(kA).start();
  story.run_ms(4000);
  write_sessions(story, kA);
  EXPECT_THAT(story.ask(kB, "INCR n"), AllOf(StartsWith("-TRYAGAIN"), HasSubstr("clock")));
  EXPECT_THAT(story.alarms(kA), HasSubstr("the clock of region 'b'"));
  EXPECT_EQ(story.ask(kA, "INCR n"), "101");
  correct_clock(story, kB);
  EXPECT_EQ(story.ask(kB, "GET n"), "101");
}

TEST(RegionTimeTest, AStartLessThanAMinuteAheadDropsNoKeyThatItHas) {
  for (const bool cut : {false, true}) {
    RegionScenario story({1, 1});
    story.form();
    for (const char* key : {"n", "replaced"}) {
      EXPECT_EQ(story.ask(kA, base::concat("SET ", key, " 100 EX 40")), "OK");
    }
    story.run_ms(1500);
    if (cut) story.isolate(kB);
    restart_with_clock(story, kB, 50'000'000);
    EXPECT_THAT(story.ask(kB, "INCR n"), StartsWith(cut ? "-TRYAGAIN" : "101"));
    EXPECT_EQ(story.ask(kB, "SET replaced 1 EX 40"), "OK");
    EXPECT_EQ(story.ask(kA, "SET late 100 EX 40"), "OK");
    story.run_ms(100);
    EXPECT_EQ(story.ask(kB, "INCR late"), cut ? "1" : "101");
    correct_clock(story, kB);
    // By the time of b's record, the key that it had not seen had expired.
    EXPECT_EQ(story.ask(kA, "MGET n replaced late"), cut ? "[100 1 1]" : "[101 1 101]");
  }
}

TEST(RegionTimeTest, AHomeThatStartsLessThanAMinuteAheadOnlyHidesItsKeys) {
  RegionScenario story({1, 1});
  story.form();
  for (const char* key : {"read", "n", "replaced", "deleted"}) {
    EXPECT_EQ(story.ask(kA, base::concat("SET ", key, " 100 EX 40"), 3), "OK");
  }
  EXPECT_EQ(story.ask(kA, "HSETEX fields EX 40 FIELDS 1 f v", 3), "1");
  story.run_ms(1500);
  story.isolate(kA);
  restart_with_clock(story, kA, 50'000'000);
  EXPECT_EQ(story.await(kA, "EXISTS read fields", "0", 3), "0");
  EXPECT_EQ(story.ask(kA, "HLEN fields", 3), "0");
  EXPECT_THAT(story.ask(kA, "RANDOMKEY", 3), testing::Not(StartsWith("-")));
  for (const char* command : {"INCR n", "HSET fields g w", "SET n 1 NX"}) {
    EXPECT_THAT(story.ask(kA, command, 3), StartsWith("-TRYAGAIN")) << command;
  }
  EXPECT_EQ(story.ask(kA, "SET replaced 1", 3), "OK");
  EXPECT_EQ(story.ask(kA, "DEL deleted", 3), "0");
  correct_clock(story, kA);
  for (const size_t site : {kA, kB}) {
    EXPECT_EQ(story.ask(site, "MGET read n replaced", 3), "[100 100 1]");
    EXPECT_EQ(story.ask(site, "EXISTS deleted", 3), "0");
    EXPECT_EQ(story.ask(site, "HGET fields f", 3), "v");
  }
}

TEST(RegionTimeTest, AnUnconfirmedClockDropsNoKeyThatAWriteReachesWithoutNamingIt) {
  for (const int64_t ahead_us : {50'000'000, 500'000'000}) {
    RegionScenario story({1, 1});
    story.form();
    EXPECT_EQ(story.ask(kA, "SET weight:1 100 EX 40", 3), "OK");
    EXPECT_EQ(story.ask(kA, "RPUSH list 1", 3), "1");
    EXPECT_EQ(story.ask(kA, "SET weight:1 other", 5), "OK");
    story.run_ms(1500);
    story.isolate(kA);
    restart_with_clock(story, kA, ahead_us);
    EXPECT_EQ(story.await(kA, "LLEN list", "1", 3), "1");
    for (const char* command : {"SORT list BY weight:* STORE sorted", "SORT list GET weight:*"}) {
      EXPECT_THAT(story.ask(kA, command, 3), StartsWith("-TRYAGAIN")) << command;
    }
    EXPECT_EQ(story.ask(kA, "MOVE weight:1 3", 6), "0");
    EXPECT_EQ(story.ask(kA, "SORT_RO list GET weight:*", 3).starts_with("-TRYAGAIN"),
              story.ask(kA, "GET weight:1", 3).starts_with("-TRYAGAIN"));
    for (const char* command : {"MOVE weight:1 3", "COPY weight:1 weight:1 DB 3"}) {
      EXPECT_THAT(story.ask(kA, command, 5), StartsWith("-TRYAGAIN")) << command;
    }
    EXPECT_THAT(story.ask(kA, R"x(EVAL return(redis.call("move","weight:1",3)) 0)x", 5),
                StartsWith("-TRYAGAIN"));
    correct_clock(story, kA);
    for (const size_t site : {kA, kB}) {
      EXPECT_EQ(story.ask(site, "GET weight:1", 3), "100");
      EXPECT_EQ(story.ask(site, "EXISTS sorted", 3), "0");
    }
  }
}

TEST(RegionTimeTest, TheSmallerSideOfACutCannotMoveTheTime) {
  for (const bool restarts : {false, true}) {
    RegionScenario story({1, 1, 1, 1, 1}, with_majorities);
    story.form();
    write_sessions(story, kA);
    for (const size_t wrong : {kD, kE}) {
      for (const size_t right : {kA, kB, kC}) story.cut(wrong, right);
      restarts ? restart_with_clock(story, wrong, 2 * kHourUs)
               : story.site(wrong).set_clocks(2 * kHourUs);
    }
    story.run_ms(20'000);
    story.site(kD).set_clocks(0);
    correct_clock(story, kE);
    EXPECT_EQ(story.ask(kA, "EXISTS n h"), "2");
  }
}

TEST(RegionTimeTest, AClockThatIsBehindTheLogConfirmsNoOther) {
  RegionScenario story({1, 1, 1});
  story.form();
  write_sessions(story, kA);
  story.node(kC).crash();
  restart_with_clock(story, kA, -6'000'000);
  restart_with_clock(story, kB, 2 * kHourUs);
  story.run_ms(8000);
  story.node(kC).start();
  story.run_ms(5000);
  EXPECT_EQ(story.ask(kC, "EXISTS n h"), "2");
}

TEST(RegionTimeTest, AStepOfAnUnconfirmedClockExpiresNoKeyThatWasWrittenBeforeIt) {
  RegionScenario story({1, 1});
  story.form();
  write_sessions(story, kA);
  story.isolate(kB);
  story.node(kB).crash();
  story.run_ms(4000);
  story.node(kB).start();
  EXPECT_EQ(story.ask(kB, "INCR n"), "101");
  story.site(kB).set_clocks(2 * kHourUs);
  story.run_ms(500);
  EXPECT_THAT(story.ask(kB, "INCR n"), StartsWith("-TRYAGAIN"));
  correct_clock(story, kB);
  EXPECT_EQ(story.ask(kA, "GET n"), "101");
}

TEST(RegionTimeTest, DoubtOutlastsTheRemovalOfTheLastOtherRegion) {
  for (const bool clock_is_right : {false, true}) {
    RegionScenario story({1, 1});
    story.form();
    write_sessions(story, kA);
    story.node(kB).crash();
    story.site(kB).leaves = true;
    restart_with_clock(story, kA, 2 * kHourUs);
    EXPECT_EQ(story.await(kA, "REGION REMOVE b", "OK"), "OK");
    story.run_ms(5000);
    EXPECT_THAT(story.ask(kA, "GET n"), StartsWith("-TRYAGAIN"));
    EXPECT_THAT(story.alarms(kA), HasSubstr("restart this node if it is right"));
    clock_is_right ? restart_with_clock(story, kA, 2 * kHourUs) : story.site(kA).set_clocks(0);
    story.run_ms(500);
    EXPECT_EQ(story.ask(kA, "GET n"), clock_is_right ? "nil" : "100");
  }
}

}  // namespace
}  // namespace kvorum::simulation
