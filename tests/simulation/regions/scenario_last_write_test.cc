// A region of one node whose last write is damaged on its disk, or which runs on a copy of it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

// Of the newest segment. The node is down.
std::string newest_segment(RegionScenario& story, size_t region) {
  std::string path;
  for (const auto& [name, bytes] : story.copy_files(region, "data")) {
    if (name.starts_with("segment-")) path = "data/" + name;
  }
  return path;
}

size_t end_of_frames(const std::string& segment) {
  return (segment.find_last_not_of('\0') / 512 + 1) * 512;
}

TEST(RegionLastWriteTest, AWriteThatWasSentAndThenDestroyedIsNotWrittenOver) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "SET key destroyed"), "OK");
  EXPECT_EQ(story.await(kA, "GET key", "destroyed"), "destroyed");
  story.isolate(kB);
  story.outsider(kB).stop_following();
  story.node(kB).crash();
  story.node(kB).disk().mount_again();  // or the end mark would show the loss
  const std::string path = newest_segment(story, kB);
  const std::string segment = story.node(kB).disk().contents(path);
  const size_t at = segment.find("destroyed");
  ASSERT_NE(at, std::string::npos);
  story.node(kB).disk().set_contents(path, segment.substr(0, at));
  story.node(kB).start();
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "SET key other"), "OK");
  story.reconnect();
  EXPECT_TRUE(story.eventually([&] { return story.figures(kB).state == "rolled-back"; }));
  EXPECT_EQ(story.ask(kA, "GET key"), "destroyed");
}

TEST(RegionLastWriteTest, AfterAPowerCutDuringAWriteTheRegionGoesOnAlone) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
  story.isolate(kB);
  story.node(kB).crash();
  const std::string path = newest_segment(story, kB);
  const std::string segment = story.node(kB).disk().contents(path);
  story.node(kB).disk().set_contents(path, segment.substr(0, end_of_frames(segment)) + "torn");
  story.node(kB).start();
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "INCR n"), "2");
  story.expect_agreement();
}

TEST(RegionLastWriteTest, ARegionThatWaitsToBeConfirmedHoldsUpNoOther) {
  RegionScenario story({1, 1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  story.outsider(kB).stop_following();
  for (const size_t region : {kA, kB, kC}) story.node(region).crash();
  story.run_ms(90'000);
  story.restart_with(kB, story.copy_files(kB, "data"));
  story.node(kA).start();
  EXPECT_EQ(story.ask(kA, "GET key"), "1");
  EXPECT_THAT(story.ask(kB, "SET key 2"), ::testing::StartsWith("-TRYAGAIN"));
}

}  // namespace
}  // namespace kvorum::simulation
