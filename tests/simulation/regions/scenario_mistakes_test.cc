// Regions that are set up wrongly, or have lost data: they say so, and no data is mixed.
#include <gmock/gmock.h>

#include <string>

#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// Its alarms, once one of them has these words.
std::string await_alarm(RegionScenario& story, size_t site, const std::string& words) {
  EXPECT_TRUE(
      story.eventually([&] { return story.alarms(site).find(words) != std::string::npos; }));
  return story.alarms(site);
}

TEST(RegionMistakeTest, ASecondRegionOfOneNameDoesNotJoin) {
  RegionScenario story({1, 1, 1});
  story.form(2);
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  story.outsider(kC).adjust = [](server::Options& options) { options.region_name = "b"; };
  story.site(kC).start();
  EXPECT_THAT(await_alarm(story, kC, "cannot join"), HasSubstr("has that name"));
  EXPECT_THAT(story.ask(kC, "GET key"), StartsWith("-LOADING"));
  EXPECT_TRUE(story.site(kC).log().contents()[0].empty());
  EXPECT_EQ(story.site(kA).log().table().regions.size(), 2u);
  EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
}

TEST(RegionMistakeTest, OfTwoJoinersOfOneNameOnlyTheFirstGetsIn) {
  RegionScenario story({1, 1, 1, 1});
  story.form(2);
  story.isolate(kB);  // no join can end meanwhile
  story.site(kC).start();
  ASSERT_TRUE(story.eventually([&] { return story.site(kA).log().table().find("c") != nullptr; }));
  story.outsider(kD).adjust = [](server::Options& options) { options.region_name = "c"; };
  story.site(kD).start();
  EXPECT_THAT(await_alarm(story, kD, "cannot join"), HasSubstr("has that name"));
  story.node(kD).crash();
  story.expect_agreement();
}

TEST(RegionMistakeTest, AJoinerWithAWrongSecretGetsNothingUntilThatIsCorrected) {
  RegionScenario story({1, 1});
  story.form(1);
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  story.site(kB).adjust = [](server::Options& options) { options.region_secret = "different"; };
  story.site(kB).start();
  EXPECT_THAT(await_alarm(story, kB, "no link"), HasSubstr("region-secret"));
  EXPECT_THAT(story.ask(kB, "GET key"), StartsWith("-LOADING"));
  EXPECT_EQ(story.site(kA).log().table().regions.size(), 1u);
  story.site(kB).adjust = nullptr;
  story.fail_over(kB);
  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "GET key"), "1");
}

TEST(RegionMistakeTest, AClusterWithTlsGetsNoPlainLinksByOversight) {
  RegionScenario story({1, 1, 1});
  story.form(1);
  story.outsider(kB).adjust = [](server::Options& options) { options.tls_replication = true; };
  story.outsider(kC).adjust = [](server::Options& options) {
    options.tls_replication = true;
    options.region_join.clear();
  };
  for (const size_t site : {kB, kC}) story.site(site).start();
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kB, "GET key"), HasSubstr("set region-tls to yes"));
  EXPECT_THAT(story.ask(kC, "REGION CREATE"), HasSubstr("set region-tls to yes"));
}

TEST(RegionMistakeTest, ARegionOfAnotherFederationGetsNoLink) {
  RegionScenario story({1, 1, 1});
  story.form(2);
  story.outsider(kC).adjust = [](server::Options& options) { options.region_join.clear(); };
  story.site(kC).start();
  EXPECT_EQ(story.await(kC, "REGION CREATE", "OK"), "OK");
  EXPECT_EQ(story.ask(kC, "SET theirs 1"), "OK");
  EXPECT_EQ(story.ask(kA, "SET ours 1"), "OK");
  EXPECT_THAT(await_alarm(story, kC, "does not link"), HasSubstr("REGION CREATE"));
  EXPECT_EQ(story.await(kB, "KEYS *", "[ours]"), "[ours]");
  EXPECT_EQ(story.ask(kC, "KEYS *"), "[theirs]");
}

// Region b goes back to the files, and so loses a write that a has.
void expect_no_link_after_going_back(RegionScenario& story, const RegionScenario::Files& files,
                                     const std::string& state) {
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
  EXPECT_EQ(story.await(kA, "GET n", "1"), "1");
  story.isolate(kB);
  story.restart_with(kB, files);
  // Its new records would pass for those that follow the lost ones.
  story.ask(kB, "INCRBY n 100");
  story.run_ms(2000);
  story.reconnect();
  EXPECT_TRUE(story.eventually([&] { return story.figures(kB).state == state; }))
      << story.figures(kB).state;
  EXPECT_THAT(story.ask(kB, "GET n"), StartsWith("-REMOVED"));
  EXPECT_NE(story.alarms(kB), "");
  EXPECT_EQ(story.ask(kA, "GET n"), "1");
  EXPECT_EQ(story.ask(kA, "REGION REMOVE b"), "OK");
  story.node(kB).crash();
  story.expect_agreement();
}

TEST(RegionMistakeTest, ARegionThatIsRestoredFromABackupActsAsRemoved) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "BACKUP /backup"), "OK");
  expect_no_link_after_going_back(story, story.copy_files(kB, "/backup"), "restored");
}

TEST(RegionMistakeTest, ARegionThatIsRolledBackByACopyOfItsDiskStops) {
  RegionScenario story({1, 1});
  story.form();
  expect_no_link_after_going_back(story, story.copy_files(kB, "data"), "rolled-back");
}

TEST(RegionMistakeTest, ACopyOfADataDirectoryTakesWritesOnlyOnceAnotherRegionHasConfirmedIt) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
  story.isolate(kB);
  story.node(kB).crash();
  for (const auto& [name, bytes] : story.copy_files(kB, "data")) {
    ASSERT_TRUE(story.node(kB).disk().remove("data/" + name).ok());
    story.node(kB).disk().set_contents("data/" + name, bytes);
  }
  story.node(kB).start();
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kB, "INCR n"), StartsWith("-TRYAGAIN This data directory is a copy"));
  for (const char* command : {"ACL SETUSER app on", "REGION SHARE 2", "REGION HOME 2 a"}) {
    EXPECT_THAT(story.ask(kB, command), StartsWith("-TRYAGAIN This data directory")) << command;
  }
  story.reconnect();
  EXPECT_EQ(story.await(kB, "INCR n", "2"), "2");
  story.expect_agreement();
}

// Region c restarts again and again, and is so near to b that they link each time.
TEST(RegionMistakeTest, ALinkThatComesAndGoesDoesNotStarveAnother) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) {
    plan.sites[kA].distance_us = 250'000;
    plan.region_timeout_ms = 5000;
  });
  story.form();
  RegionClient writer = story.client(kA), reader = story.client(kB);
  for (int restarts = 0; restarts < 20; ++restarts) {
    story.node(kC).crash();
    story.node(kC).start();
    story.run_ms(300);
    if (restarts == 2) writer.send({"SET", "key", "arrived"});
  }
  EXPECT_EQ(reader.ask("GET key"), "arrived");
  story.expect_agreement();
}

TEST(RegionMistakeTest, RecordsTakeAnyPathAndWithoutOneThereIsAnAlarm) {
  RegionScenario story({1, 1, 1}, [](RegionPlan& plan) { plan.topology = Topology::kStar; });
  story.form();
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
  EXPECT_EQ(story.await(kC, "GET n", "1"), "1");
  EXPECT_EQ(story.alarms(kC), "");
  story.site(kA).leaves = true;
  EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
  story.node(kA).crash();
  EXPECT_EQ(story.ask(kB, "INCR n"), "2");
  EXPECT_THAT(await_alarm(story, kB, "down or unreachable"), HasSubstr("region 'c'"));
  EXPECT_EQ(story.ask(kC, "GET n"), "1");
  story.site(kB).adjust = [](server::Options& options) {
    options.region_sources = {address_of(endpoint_of(kC, 1))};
  };
  story.expect_agreement();
  EXPECT_EQ(story.ask(kC, "GET n"), "2");
}

}  // namespace
}  // namespace kvorum::simulation
