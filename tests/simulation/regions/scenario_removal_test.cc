// Regions that are removed: by the operator, or because the backlog is full.
#include <gmock/gmock.h>

#include <string>

#include "storage/log/directory_files.h"
#include "storage/log/wal.h"
#include "storage/restore/replay.h"
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

TEST(RegionRemovalTest, ARemovalWaitsForTheRegionThatHasMoreOfTheRemovedOnesRecords) {
  RegionScenario story({1, 1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 c"), "OK");
  EXPECT_EQ(story.await(kC, "INCR n", "1", 3), "1");
  EXPECT_EQ(story.await(kA, "GET n", "1", 3), "1");
  story.isolate(kA);
  EXPECT_EQ(story.ask(kC, "INCR n", 3), "2");
  EXPECT_EQ(story.await(kB, "GET n", "2", 3), "2");
  story.node(kC).power_cut();
  story.site(kC).leaves = true;
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  story.run_ms(5000);
  EXPECT_THAT(story.ask(kA, "INCR n", 3), StartsWith("-READONLY"));
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "INCR n", 3), "3");
}

TEST(RegionRemovalTest, ARemovedPrimaryServesNoKeysUntilItLeaves) {
  RegionScenario story({1, 1, 1});
  story.form();
  story.isolate(kA);
  story.site(kA).leaves = true;
  EXPECT_EQ(story.ask(kA, "SET key lost"), "OK");
  story.run_ms(2000);
  EXPECT_EQ(story.ask(kC, "REGION REMOVE a"), "OK");
  EXPECT_EQ(story.await(kB, "SET key 1", "OK", 3), "OK");
  story.expect_agreement();
  EXPECT_EQ(story.figures(kC).primary, "b");
  EXPECT_EQ(story.ask(kB, "GET key"), "nil");
  EXPECT_THAT(story.await(kA, "GET key", "-REMOVED"), StartsWith("-REMOVED"));
  story.outsider(kA);
  EXPECT_EQ(story.ask(kA, "REGION LEAVE"), "OK");
  EXPECT_EQ(story.ask(kA, "GET key"), "lost");
  EXPECT_EQ(story.ask(kA, "SETRANGE key 0 c"), "4");
}

// Region b, whose files name a in region-join, becomes the last region. It has one job.
void remove_dead_primary(RegionScenario& story) {
  story.site(kB).keeps_primary = true;
  story.form();
  EXPECT_EQ(story.ask(kA, "RPUSH jobs last"), "1");
  EXPECT_EQ(story.await(kB, "LLEN jobs", "1"), "1");
  for (const size_t site : {kA, kB}) story.outsider(site).stop_following();
  story.node(kA).crash();
  EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
  story.run_ms(2000);
}

TEST(RegionRemovalTest, AClusterThatHasLeftIgnoresRegionJoinWhenItIsEmpty) {
  for (const int nodes : {1, 3}) {
    RegionScenario story({1, nodes});
    remove_dead_primary(story);
    EXPECT_EQ(story.await(kB, "REGION LEAVE", "OK"), "OK");
    EXPECT_EQ(story.ask(kB, "LPOP jobs"), "last");
    story.run_ms(1000);
    EXPECT_EQ(story.ask(kB, "LLEN jobs"), "0");
    story.fail_over(kB);
    story.run_ms(5000);
    // The old primary still counts b as a region, and tells it so.
    story.site(kA).adjust = [](server::Options& options) {
      options.region_sources = {address_of(endpoint_of(kB, 1))};
    };
    story.node(kA).start();
    story.run_ms(5000);
    EXPECT_EQ(story.ask(kB, "RPUSH jobs next"), "1");
  }
}

void expect_to_serve_when_empty(RegionScenario& story) {
  EXPECT_EQ(story.await(kB, "LPOP jobs", "last"), "last");
  story.run_ms(1000);
  EXPECT_EQ(story.ask(kB, "RPUSH jobs next"), "1");
}

TEST(RegionRemovalTest, AClusterThatHasLeftIgnoresWhateverItsFilesSayOfRegionJoin) {
  for (const bool cleared : {false, true}) {
    RegionScenario story({1, 1});
    remove_dead_primary(story);
    if (cleared) {
      EXPECT_EQ(story.client(kB).ask(Words{"CONFIG", "SET", "region-join", ""}), "OK");
    } else {
      story.site(kB).adjust = [](server::Options& options) {
        options.region_join.push_back(address_of(endpoint_of(kA, 2)));
      };
    }
    EXPECT_EQ(story.await(kB, "REGION LEAVE", "OK"), "OK");
    story.fail_over(kB);
    story.run_ms(3000);
    expect_to_serve_when_empty(story);
  }
}

// Makes /restored of /backup, with a new incarnation, as kvorum-wal restore does.
void restore_backup(storage::FileSystem& files) {
  storage::Identity identity = storage::read_identity(files, "/backup").value();
  ++identity.incarnation[0];
  const std::vector<std::string> names = files.list("/backup").value();
  const auto snapshot = storage::SnapshotReader::open(
      files, "/backup/" + *std::ranges::find_if(names, storage::is_snapshot_file));
  storage::RestoreReport report;
  base::Progress hidden(false);
  storage::Replay replay(report, hidden);
  ASSERT_TRUE(replay.begin_with(*snapshot.value()).ok());
  ASSERT_TRUE(storage::begin_restored_directory(files, "/restored").ok());
  ASSERT_TRUE(replay.write(files, "/restored", identity.incarnation, identity.node, false).ok());
  ASSERT_TRUE(storage::finish_restored_directory(files, "/restored", identity).ok());
}

TEST(RegionRemovalTest, TheLastRegionIgnoresRegionJoinAfterItWasRestoredAndHasLeft) {
  RegionScenario story({1, 1});
  remove_dead_primary(story);
  EXPECT_EQ(story.ask(kB, "BACKUP /backup"), "OK");
  restore_backup(story.node(kB).disk());
  story.restart_with(kB, story.copy_files(kB, "/restored"));
  EXPECT_THAT(story.await(kB, "LLEN jobs", "-REMOVED"), StartsWith("-REMOVED"));
  EXPECT_EQ(story.ask(kB, "REGION LEAVE"), "OK");
  expect_to_serve_when_empty(story);
}

TEST(RegionRemovalTest, TheLastRegionJoinsIfRegionJoinIsSetAroundItsLeave) {
  for (const bool before : {false, true}) {
    RegionScenario story({1, 1});
    remove_dead_primary(story);
    const std::string set_option = "CONFIG SET region-join " + address_of(endpoint_of(kA, 1));
    if (before) {
      EXPECT_EQ(story.ask(kB, set_option), "OK");
    }
    EXPECT_EQ(story.await(kB, "REGION LEAVE", "OK"), "OK");
    if (!before) {
      EXPECT_EQ(story.ask(kB, set_option), "OK");
    }
    story.restart_with(kA, {});
    EXPECT_EQ(story.await(kA, "REGION CREATE", "OK"), "OK");
    EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
    story.run_ms(1000);
    story.fail_over(kB);
    EXPECT_EQ(story.await(kB, "FLUSHALL", "OK"), "OK");
    EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
  }
}

TEST(RegionRemovalTest, AClusterThatHasLeftJoinsOnlyWhenItIsToldToOrWiped) {
  for (const bool wiped : {false, true}) {
    RegionScenario story({1, 1});
    story.site(kB).keeps_primary = true;
    story.form();
    for (const size_t site : {kA, kB}) story.outsider(site).stop_following();
    EXPECT_THAT(story.ask(kB, "REGION JOIN"), StartsWith("-ERR this cluster is a region"));
    story.node(kA).crash();
    EXPECT_EQ(story.ask(kB, "REGION REMOVE a"), "OK");
    EXPECT_EQ(story.await(kB, "REGION LEAVE", "OK"), "OK");
    story.restart_with(kA, {});
    EXPECT_EQ(story.await(kA, "REGION CREATE", "OK"), "OK");
    EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
    EXPECT_EQ(story.ask(kB, "FLUSHALL"), "OK");
    story.run_ms(5000);
    EXPECT_EQ(story.ask(kB, "GET key"), "nil");
    if (wiped) {
      story.restart_with(kB, {});
    } else {
      EXPECT_EQ(story.ask(kB, "REGION JOIN"), "OK");
    }
    EXPECT_EQ(story.await(kB, "GET key", "1"), "1");
  }
}

TEST(RegionRemovalTest, TwoAbsentRegionsHaveToBeRemovedBoth) {
  RegionScenario story({1, 1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 b"), "OK");
  for (const size_t site : {kB, kC}) {
    story.node(site).power_cut();
    story.site(site).leaves = true;
  }
  EXPECT_EQ(story.ask(kA, "REGION REMOVE b"), "OK");
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kA, "SET key 1", 3), StartsWith("-READONLY"));
  EXPECT_EQ(story.ask(kA, "REGION REMOVE c"), "OK");
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "SET key 1", 3), "OK");
}

// Writes for up to 20 seconds; the first reply that is not OK, or OK.
std::string fill_backlog(RegionScenario& story, size_t site) {
  RegionClient client = story.client(site);
  std::string reply = client.ask("CONFIG SET region-backlog-limit 100kb");
  for (int i = 0; i < 100 && reply == "OK"; ++i) {
    reply = client.ask(Words{"SET", "key", base::concat(i, std::string(10'000, 'x'))});
    story.run_ms(200);
  }
  return reply;
}

TEST(RegionBacklogTest, AtTheLimitWritesAreRefusedUntilItIsRaised) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_THAT(fill_backlog(story, kA), StartsWith("-BACKLOG"));
  EXPECT_THAT(story.ask(kA, "INCR n"), StartsWith("-BACKLOG"));
  EXPECT_EQ(story.ask(kA, "EXISTS key n"), "1");
  EXPECT_THAT(story.alarms(kA), testing::HasSubstr("backlog"));
  EXPECT_EQ(story.ask(kA, "CONFIG SET region-backlog-limit 100mb"), "OK");
  EXPECT_EQ(story.await(kA, "INCR n", "1"), "1");
  story.expect_agreement();
}

TEST(RegionBacklogTest, AtTheLimitWritesAreRefusedUntilTheAbsentRegionReturns) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  EXPECT_THAT(fill_backlog(story, kB), StartsWith("-BACKLOG"));
  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "INCR n"), "1");
}

TEST(RegionBacklogTest, AFastWriterIsRefusedBeforeTheDiskIsFull) {
  RegionScenario story({1, 1}, [](RegionPlan& plan) { plan.region_timeout_ms = 60'000; });
  story.form();
  story.node(kA).disk().set_capacity(uint64_t{8} << 20);
  story.run_ms(3000);
  story.isolate(kB);
  RegionClient client = story.client(kA);
  std::string reply = "OK";
  for (int i = 0; i < 1000 && reply == "OK"; ++i) {
    reply = client.ask(Words{"SET", "key", base::concat(i, std::string(20'000, 'x'))});
    story.run_ms(10);
  }
  EXPECT_THAT(reply, StartsWith("-BACKLOG"));
  story.expect_agreement();
  EXPECT_EQ(story.await(kA, "INCR n", "1"), "1");
}

// Region b is away, and something else takes the room that is left on a's disk.
void fill_disk_during_absence(RegionScenario& story) {
  story.form();
  story.isolate(kB);
  RegionClient writer = story.client(kA);
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(writer.ask(Words{"SET", "key", std::string(100'000, 'x')}), "OK");
  }
  story.node(kA).fill_disk(0);
  std::string reply = "OK";
  for (int i = 0; i < 100 && reply == "OK"; ++i) {
    reply = writer.ask(Words{"SET", "key", std::string(10'000, 'x')});
  }
  EXPECT_THAT(reply, StartsWith("-MISCONF"));
}

void with_homes_and_a_long_log(RegionPlan& plan) {
  plan.layout = Layout::kHomes;
  plan.world.segment_bytes = 1 << 20;
  plan.world.snapshot_wal_bytes = 64 << 20;
}

TEST(RegionBacklogTest, AnAbsentRegionIsRemovedThoughTheDiskIsFull) {
  for (const bool by_itself : {false, true}) {
    RegionScenario story({1, 1}, with_homes_and_a_long_log);
    story.site(kA).adjust = [=](server::Options& options) {
      options.region_auto_remove = by_itself;
    };
    fill_disk_during_absence(story);
    story.site(kB).leaves = true;
    if (!by_itself) {
      EXPECT_THAT(story.await(kA, "SET key 1", "-BACKLOG"), StartsWith("-BACKLOG"));
      EXPECT_EQ(story.await(kA, "REGION REMOVE b", "OK"), "OK");
    }
    ASSERT_TRUE(story.eventually(
        [&] { return story.node(kA).node()->log().wal().oldest_lsn() > storage::Lsn{30}; }));
    for (int i = 0; i < 10; ++i) {
      EXPECT_EQ(story.client(kA).ask(Words{"SET", "key", std::string(100'000, 'x')}), "OK");
    }
  }
}

// The start has made the reserve a spare segment of the log.
TEST(RegionBacklogTest, AnAbsentRegionIsRemovedThoughTheDiskFillsAfterARestart) {
  RegionScenario story({1, 1}, with_homes_and_a_long_log);
  story.site(kA).adjust = [](server::Options& options) { options.region_auto_remove = true; };
  story.form();
  story.isolate(kB);
  story.site(kB).leaves = true;
  story.node(kA).crash();
  story.node(kA).start();
  RegionClient writer = story.client(kA);
  const Words set = {"SET", "key", std::string(100'000, 'x')};
  for (int i = 0; i < 30; ++i) EXPECT_EQ(writer.ask(set), "OK");
  story.node(kA).fill_disk(0);
  int written = 0;
  for (int i = 0; i < 300 && written < 50; ++i, story.run_ms(100)) {
    written += writer.ask(set, 20'000) == "OK" ? 1 : 0;
  }
  EXPECT_EQ(written, 50);
}

TEST(RegionBacklogTest, WritesResumeWhenTheOperatorMakesRoomAfterTheReserveWasUsed) {
  RegionScenario story({1, 1}, with_homes_and_a_long_log);
  fill_disk_during_absence(story);
  EXPECT_THAT(story.await(kA, "SET key 1", "-BACKLOG"), StartsWith("-BACKLOG"));
  story.run_ms(10'000);
  story.node(kA).free_disk();
  EXPECT_EQ(story.await(kA, "SET key 1", "OK"), "OK");
  story.expect_agreement();
}

TEST(RegionBacklogTest, AFastWriterOnASmallDiskWaitsForTheMarkIfNoRegionIsAbsent) {
  for (const size_t regions : {1, 2}) {
    RegionScenario story({1, 1}, with_homes_and_a_long_log);
    story.node(kA).disk().set_capacity(uint64_t{6} << 20);
    story.form(regions);
    RegionClient client = story.client(kA);
    for (int i = 0; i < 500; ++i) {
      const Words set = {"SET", base::concat("key", i % 50), std::string(20'000, 'x')};
      ASSERT_EQ(client.ask(set), "OK") << i << " of " << regions;
    }
  }
}

TEST(RegionBacklogTest, NoRegionIsRemovedWhileAnAbsentHomeKeepsTheBacklog) {
  RegionScenario story({1, 1, 1, 1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "CONFIG SET region-auto-remove yes"), "OK");
  EXPECT_EQ(story.ask(kA, "REGION HOME 3 b"), "OK");
  story.run_ms(500);
  story.isolate(kB);
  EXPECT_THAT(fill_backlog(story, kA), StartsWith("-BACKLOG"));
  story.isolate(kC);
  story.run_ms(7000);
  story.expect_agreement();
  EXPECT_EQ(story.figures(kA).others.size(), 4u);
}

TEST(RegionBacklogTest, OnlyAMajorityRemovesAnAbsentRegionByItself) {
  RegionScenario story({1, 1, 1});
  story.form();
  for (const size_t site : {kA, kB, kC}) {
    EXPECT_EQ(story.ask(site, "CONFIG SET region-auto-remove yes"), "OK");
  }
  story.isolate(kC);
  story.site(kC).leaves = true;
  EXPECT_THAT(fill_backlog(story, kC), StartsWith("-BACKLOG"));
  EXPECT_EQ(story.figures(kC).others.size(), 2u);
  // A write may be refused until the removal is complete.
  fill_backlog(story, kA);
  EXPECT_EQ(story.await(kA, "INCR n", "1"), "1");
  story.expect_agreement();
  EXPECT_THAT(story.await(kC, "GET n", "-REMOVED"), StartsWith("-REMOVED"));
}

}  // namespace
}  // namespace kvorum::simulation
