// Regions with different format versions.
#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <variant>

#include "server/regions/core/regions.h"
#include "storage/disk/cluster_version.h"
#include "storage/regions/region_state.h"
#include "tests/simulation/regions/recorded_channel.h"
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

uint32_t common_version_at(RegionScenario& story, size_t site) {
  return story.node(site).loaded() ? story.node(site).node()->region_status().common_version : 0;
}

TEST(RegionVersionTest, ARegionBelowTheRunningFormatsIsRefusedUntilItIsRaised) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_EQ(story.ask(kA, "SET key kept"), "OK");
  const storage::RegionTable table = *regions_of(*story.node(kB).node()).table();
  const server::link::Hello old_b{.version = 14,
                                  .federation = table.federation,
                                  .id = table.self,
                                  .name = "b",
                                  .incarnation = table.find(table.self)->incarnation};
  const auto channel = std::make_shared<RecordedChannel>();
  story.node(kA).post([&] {
    server::Links& links = regions_of(*story.node(kA).node()).leader()->links();
    links.opened(channel);
    links.received(*channel, server::link::encode(old_b));
  });
  story.run_ms(100);

  const std::string remedy =
      "'b' has format version 14: upgrade it to 0.7.0 or later, and send it MEMBER UPGRADE";
  EXPECT_TRUE(channel->closed);
  ASSERT_EQ(channel->sent.size(), 2u) << "a hello and a refusal";
  const auto refusal = std::get<server::link::Refusal>(*server::link::decode(channel->sent[1]));
  EXPECT_EQ(refusal.cause, server::link::Refusal::Cause::kOther) << "it must go on dialling";
  EXPECT_THAT(refusal.text, testing::EndsWith(remedy));
  EXPECT_THAT(story.alarms(kA), testing::HasSubstr(remedy));

  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "GET key"), "kept");
}

TEST(RegionVersionTest, ALargeBloomFilterIsRefusedUntilThePrimaryKnowsEveryRegionsFormat) {
  constexpr std::string_view kReserve = "BF.RESERVE large 0.001 300000000";
  constexpr int kHomeOfA = 3;
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  // The primary has not heard the other region, and its data is from before they were raised.
  story.node(kA).crash();
  story.node(kA).start();
  ASSERT_EQ(story.await(kA, "SET key 1", "OK", kHomeOfA), "OK");
  // Keeps the filter from being allocated once it is allowed.
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 100mb"), "OK");
  story.node(kA).post([&] {
    server::KeyChanges& changes = story.node(kA).node()->keys().changes();
    changes.set_system_key(storage::kRegionVersionKey, "15");
    changes.seal();
  });
  story.run_ms(100);
  EXPECT_THAT(story.ask(kA, kReserve, kHomeOfA),
              testing::StartsWith("-ERR a Bloom filter of more than 512 MiB needs every region"));
  EXPECT_EQ(story.ask(kA, "EXISTS large", kHomeOfA), "0");
  EXPECT_EQ(story.ask(kA, "BF.RESERVE small 0.001 100", kHomeOfA), "OK");

  story.reconnect();
  EXPECT_THAT(story.await(kA, kReserve, "-OOM", kHomeOfA),
              testing::StartsWith("-OOM the Bloom filter would not fit"));
}

TEST(RegionVersionTest, TheLastReleasesFormatJoinsANewerPrimary) {
  RegionScenario story({1, 1});
  story.node(kB).install(storage::kOldestRunningVersion);
  story.form(1);
  EXPECT_EQ(story.ask(kA, "SET copied 1"), "OK");
  EXPECT_EQ(story.ask(kA, "CONFIG SET region-write-quorum majority"), "OK");
  story.site(kB).start();
  EXPECT_EQ(story.await(kB, "GET copied", "1"), "1");
  EXPECT_EQ(story.node(kA).node()->cluster_status().version, storage::newest_version());
  EXPECT_EQ(story.node(kB).node()->cluster_status().version, storage::kOldestRunningVersion);
  // Release 0.7.0 would call a copy with quorums malformed.
  EXPECT_EQ(story.node(kB).node()->options().values().region_write_quorum, "1");

  EXPECT_EQ(story.ask(kB, "INCR copied"), "2");
  EXPECT_EQ(story.await(kA, "GET copied", "2"), "2");
  story.expect_agreement();
  for (const size_t site : {kA, kB})
    EXPECT_EQ(common_version_at(story, site), storage::kOldestRunningVersion);
}

TEST(RegionVersionTest, TheLastReleasesFormatCannotJoinOnceAllRegionsAreRaised) {
  RegionScenario story({1, 1, 1, 1}, [](RegionPlan& plan) {
    plan.topology = Topology::kStar;
    plan.hub = kB;
  });
  for (const size_t site : {kB, kC, kD}) story.node(site).install(storage::kOldestRunningVersion);
  story.form(3);
  for (const size_t site : {kB, kC}) {
    EXPECT_EQ(common_version_at(story, kC), storage::kOldestRunningVersion);
    story.node(site).install(storage::newest_version());
    story.fail_over(site);
    EXPECT_EQ(story.await(site, "MEMBER UPGRADE", "OK"), "OK");
  }
  EXPECT_TRUE(
      story.eventually([&] { return common_version_at(story, kC) == storage::newest_version(); }));
  story.outsider(kD).start();
  EXPECT_TRUE(story.eventually(
      [&] { return story.alarms(kA).find("and all regions have") != std::string::npos; }));
}

}  // namespace
}  // namespace kvorum::simulation
