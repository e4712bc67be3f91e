// The archive over failovers, wrong clocks and a failing store. ArchiveChecker runs along.
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "tests/simulation/data_loss.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

std::function<void(Parameters&)> with_archive(int64_t interval_s, int64_t keep_for_s = 3600) {
  return [=](Parameters& parameters) {
    parameters.archive_interval_s = interval_s;
    parameters.archive_keep_for_s = keep_for_s;
    parameters.segment_bytes = 4 << 10;
    parameters.snapshot_wal_bytes = 16 << 10;
  };
}

void set_at_leader(Scenario& story, const std::string& key, size_t bytes = 1) {
  EXPECT_EQ(story.client(story.leader()).ask({"SET", key, std::string(bytes, 'v')}), "OK");
}

void expect_current_archive(Scenario& story) {
  story.simulation().demand_archive();
  story.expect_well();
}

// Enough for several snapshots at each node, after which it would remove its older log.
void write_past_snapshots(Scenario& story) {
  for (int i = 0; i < 40; ++i) set_at_leader(story, "filler", 2000);
}

TEST(ScenarioArchiveTest, AnIsolatedLeaderUploadsNoUncommittedRecord) {
  Scenario story(3, with_archive(1));
  story.elect();
  set_at_leader(story, "key");
  expect_current_archive(story);
  story.run_ms(3000);
  const Endpoint isolated = story.leader();
  ScenarioClient client = story.client(isolated);
  story.cut_off(isolated);
  client.send({"SET", "key", "never committed"});
  story.run_ms(100);
  ASSERT_GT(log_of(story, isolated).last().lsn.value(), story.simulation().logs().committed());
  story.run_ms(3000);
  story.expect_recovery();
  expect_current_archive(story);
}

TEST(ScenarioArchiveTest, ANewLeaderStillHasTheLogThatTheArchiveLacks) {
  Scenario story(3, with_archive(30));
  story.elect();
  set_at_leader(story, "in the snapshot");
  expect_current_archive(story);
  set_at_leader(story, "begins the interval");
  story.run_ms(500);
  write_past_snapshots(story);
  ASSERT_LT(story.simulation().archive().newest() + 30, story.simulation().logs().committed());
  story.crash(story.leader());
  story.wait_for_leader();
  expect_current_archive(story);
  EXPECT_EQ(story.simulation().archive().spans(), 1u);
}

TEST(ScenarioArchiveTest, ADeposedLeadersLateUploadJoinsTheChain) {
  Scenario story(3, with_archive(1));
  SimulatedBucket& bucket = story.simulation().bucket();
  story.elect();
  set_at_leader(story, "first");
  expect_current_archive(story);
  bucket.fail_every_call(StoreFault::kLate);
  set_at_leader(story, "second");
  story.run_ms(2000);
  ASSERT_GT(bucket.store().late_calls(), 0u);
  story.crash(story.leader());
  bucket.heal();
  story.wait_for_leader();
  set_at_leader(story, "third");
  expect_current_archive(story);  // delivers the late calls at its end
  story.hand_over();
  story.wait_for_leader();
  set_at_leader(story, "fourth");
  expect_current_archive(story);
  EXPECT_EQ(story.simulation().archive().spans(), 1u);
}

// Makes the store refuse all calls until a shortage of disk has taken the log that it lacks.
void outlast_archive_hold(Scenario& story) {
  set_at_leader(story, "before the outage");
  expect_current_archive(story);
  story.simulation().bucket().fail_every_call(StoreFault::kRefused);
  for (Endpoint id = 1; id <= 3; ++id) story.node(id).disk().set_capacity(2 << 20);
  for (int round = 0; round < 40; ++round) {
    write_past_snapshots(story);
    story.run_ms(1000);
  }
}

TEST(ScenarioArchiveTest, ADeadStoreStopsNoWriteAndTheArchiveBeginsAnew) {
  Scenario story(3, with_archive(1));
  story.elect();
  outlast_archive_hold(story);
  story.simulation().bucket().heal();
  expect_current_archive(story);
  EXPECT_EQ(story.simulation().archive().spans(), 2u);
}

// The leader cannot know that the snapshot has arrived, and later sends a newer one.
TEST(ScenarioArchiveTest, AnUnconfirmedSnapshotAfterAGapIsNoSecondHistory) {
  Scenario story(3, with_archive(1));
  SimulatedBucket& bucket = story.simulation().bucket();
  story.elect();
  outlast_archive_hold(story);
  // The store works until the first snapshot is sent.
  const auto check_put = bucket.store().on_put;
  bucket.store().on_put = [&](const auto& folder, const auto& name, std::string_view bytes) {
    check_put(folder, name, bytes);
    if (name.starts_with("snap-")) bucket.fail_every_call(StoreFault::kAnswerLost);
  };
  bucket.heal();
  ArchiveChecker& archive = story.simulation().archive();
  ASSERT_TRUE(story.simulation().run_until([&] { return archive.spans() == 2; }, 70 * kSecondUs));
  bucket.store().on_put = check_put;
  bucket.fail_every_call(StoreFault::kRefused);
  write_past_snapshots(story);
  bucket.heal();
  expect_current_archive(story);
}

TEST(ScenarioArchiveTest, AClockThatJumpsAheadPrunesNoPromisedMoment) {
  Scenario story(1, with_archive(1, /*keep_for_s=*/8));
  World& world = story.simulation().world();
  story.elect();
  for (int step = 0; step < 60 && !world.verdict.failed(); ++step) {
    set_at_leader(story, std::to_string(step));
    story.run_ms(500);
    // Twice, as the newest snapshot may be nearly as old as the retention at one of the jumps.
    if (step == 40 || step == 48) story.node(1).clock().jump(world.now_us(), 86'400 * kSecondUs);
  }
  expect_current_archive(story);
  EXPECT_GT(world.faults.of(Fault::kArchivePruned), 0u);
}

// The copy has other records at the lsns where the archive ends.
TEST(ScenarioArchiveTest, AnOldCopyOfANodeBeginsAChainOfItsOwn) {
  Scenario story(1, with_archive(1));
  story.elect();
  set_at_leader(story, "of both");
  expect_current_archive(story);
  DataLoss old_copy(story.node(1), DataLoss::Kind::kCopyInNewDirectory);
  for (int i = 0; i < 3; ++i) set_at_leader(story, "of the original");
  expect_current_archive(story);
  old_copy.strike();
  story.simulation().archive().expect_second_history();
  story.simulation().bucket().fail_every_call(StoreFault::kRefused);
  story.start(1);
  story.wait_for_leader();
  for (int i = 0; i < 8; ++i) set_at_leader(story, "of the copy");
  story.simulation().bucket().heal();
  expect_current_archive(story);
}

TEST(ScenarioArchiveTest, APowerCutTakesNothingThatIsArchived) {
  Scenario story(1, with_archive(1));
  story.node(1).configure = [](server::Options& options) {
    options.fsync = storage::FsyncPolicy::kNever;
  };
  story.elect();
  set_at_leader(story, "in the snapshot");
  expect_current_archive(story);
  set_at_leader(story, "in the log");
  expect_current_archive(story);
  story.crash(1);
  story.node(1).disk().mount_again();  // drops all that is not synced
  story.power_cut(1);
  story.start(1);
  story.wait_for_leader();
  EXPECT_EQ(story.client(1).ask({"GET", "in the log"}), "v");
  expect_current_archive(story);
}

}  // namespace
}  // namespace kvorum::simulation
