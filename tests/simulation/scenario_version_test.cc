// Builds that are replaced, and the cluster's version, which is what all of them know.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

class ScenarioVersionTest : public testing::Test {
 protected:
  static void with_old_builds(Parameters& parameters) {
    parameters.first_build = storage::kOldestRunningVersion;
  }

  static void replace_builds(Scenario& story) {
    for (Endpoint id = 1; id <= 3; ++id) {
      story.crash(id);
      story.node(id).install(storage::newest_version());
      story.start(id);
      story.wait_for_leader();
    }
    // Until all nodes have connected to each other.
    story.run_ms(3000);
  }
  // All clocks were wrong for a while, so the stamps stay ahead of the time of day. Returns whether
  // the leader's log says the time of day separately.
  static bool time_goes_back(Scenario& story) {
    for (const int64_t wrong_us : {3600 * kSecondUs, int64_t{0}}) {
      for (Endpoint id = 1; id <= 3; ++id) {
        story.node(id).clock().set_wall_offset(story.simulation().world().now_us(), wrong_us);
      }
      story.run_ms(2000);
      EXPECT_EQ(story.client(story.leader()).ask({"SET", "k", "v", "EX", "100"}), "OK");
    }
    bool told = false;
    const server::RecentRecords& recent = log_of(story, story.leader()).recent();
    recent.for_each(recent.base().lsn, recent.last().lsn, [&](const storage::RecordView& record) {
      told |= record.header.time_ms != 0;
      return true;
    });
    return told;
  }
  static uint32_t version_of(Scenario& story, Endpoint id) {
    return replica_of(story, id).version();
  }
  static uint32_t version_in_log(Scenario& story, Endpoint id) {
    return replica_of(story, id).membership().version;
  }
  static bool all_have(Scenario& story, uint32_t version) {
    return story.simulation().run_until(
        [&] {
          return version_of(story, 1) == version && version_of(story, 2) == version &&
                 version_of(story, 3) == version;
        },
        15 * kSecondUs);
  }
};

TEST_F(ScenarioVersionTest, AClusterBeginsWithTheVersionThatAllFoundersKnow) {
  Scenario story(3);
  story.node(3).install(storage::kOldestRunningVersion);
  story.elect();
  EXPECT_TRUE(all_have(story, storage::kOldestRunningVersion));
  story.expect_recovery();
}

// Otherwise the build before could be started there again, and find records that it cannot read.
TEST_F(ScenarioVersionTest, TheVersionDoesNotRiseWhileADiskIsStuck) {
  Scenario story(3, with_old_builds);
  story.elect();
  ASSERT_NO_FATAL_FAILURE(replace_builds(story));
  ASSERT_TRUE(all_have(story, storage::kOldestRunningVersion));
  const Endpoint slow = story.follower();
  story.node(slow).stick_disk(story.simulation().world().now_us() + 10 * kSecondUs);
  EXPECT_THAT(story.client(story.leader()).ask({"MEMBER", "UPGRADE"}), StartsWith("-TIMEOUT"));
  EXPECT_TRUE(all_have(story, storage::kOldestRunningVersion));
  // Whichever node leads next completes the upgrade that was asked for.
  story.crash(story.leader());
  story.expect_recovery();
  EXPECT_TRUE(all_have(story, storage::newest_version()));
}

TEST_F(ScenarioVersionTest, AVersionThatIsNotCommittedDoesNotCount) {
  Scenario story(3, with_old_builds);
  story.elect();
  ASSERT_NO_FATAL_FAILURE(replace_builds(story));
  const Endpoint old = story.leader();
  server::Cluster& cluster = cluster_of(*story.node(old).node());
  story.node(old).post([&cluster] { cluster.versions().raise(storage::newest_version()); });
  ASSERT_TRUE(step_until(
      story,
      [&] {
        return cluster.versions().noted_by_all(cluster.membership()) >
               storage::kOldestRunningVersion;
      },
      kSecondUs));
  // The record that raises the version does not leave the leader.
  story.cut_off(old);
  ASSERT_TRUE(step_until(
      story, [&] { return cluster.membership().version > storage::kOldestRunningVersion; },
      kSecondUs));
  EXPECT_EQ(cluster.version(), storage::kOldestRunningVersion);
  ASSERT_TRUE(story.simulation().run_until(
      [&] { return story.leader() != 0 && story.leader() != old; }, 10 * kSecondUs));
  story.reconnect();
  EXPECT_TRUE(all_have(story, storage::newest_version())) << "the next leader raises it";
  story.expect_recovery();
}

TEST_F(ScenarioVersionTest, AnUpgradeIsNotRefusedByALeaderThatDoesNotKnowTheVersionYet) {
  Scenario story(3, with_old_builds);
  story.elect();
  ASSERT_NO_FATAL_FAILURE(replace_builds(story));
  const Endpoint raises = story.leader();
  server::Cluster& cluster = cluster_of(*story.node(raises).node());
  story.node(raises).post([&cluster] { cluster.versions().raise(storage::newest_version()); });
  ASSERT_TRUE(step_until(
      story, [&] { return cluster.version() > storage::kOldestRunningVersion; }, kSecondUs));
  // No other node has heard of the commit, and this one forgets it at its restart.
  const Endpoint has_it = version_in_log(story, other_than(raises)) > storage::kOldestRunningVersion
                              ? other_than(raises)
                              : other_than(raises, other_than(raises));
  for (Endpoint id = 1; id <= 3; ++id) story.crash(id);
  story.start(raises);
  story.start(has_it);
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0; }, 10 * kSecondUs));
  const Endpoint other = story.leader() == raises ? has_it : raises;
  story.node(other).stick_disk(story.simulation().world().now_us() + kSecondUs / 2);
  ScenarioClient client = story.client(story.leader());
  ASSERT_EQ(version_of(story, story.leader()), storage::kOldestRunningVersion);
  EXPECT_EQ(client.ask({"MEMBER", "UPGRADE"}), "OK") << "though a member is away";
  story.expect_recovery();
}

TEST_F(ScenarioVersionTest, RecordsSayTheTimeWhenTheStampsAreAhead) {
  Scenario story(3);
  story.elect();
  EXPECT_TRUE(time_goes_back(story));
  story.expect_recovery();
}

// The offer that tells a wiped node its cluster's birth still has the earlier version.
TEST_F(ScenarioVersionTest, AWipedMemberNotesTheVersionBeforeItGetsTheLog) {
  Scenario story(3, with_old_builds);
  story.elect();
  ASSERT_NO_FATAL_FAILURE(replace_builds(story));
  EXPECT_EQ(story.client(story.leader()).ask({"MEMBER", "UPGRADE"}), "OK");
  ASSERT_TRUE(all_have(story, storage::newest_version()));
  const Endpoint wiped = story.follower();
  story.wipe(wiped);
  story.start(wiped);
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(wiped).loaded(); }, 10 * kSecondUs));
  // The version cannot be noted at first. Without the rule the leader would have sent its log by
  // then.
  bool failed = false;
  story.node(wiped).disk().set_fault([&](storage::DiskOperation operation, const std::string&) {
    if (operation != storage::DiskOperation::kRename || failed) return absl::OkStatus();
    failed = true;
    return absl::ResourceExhaustedError("full");
  });
  story.run_ms(3000);
  EXPECT_TRUE(failed);
  story.node(wiped).disk().set_fault(nullptr);
  story.expect_recovery();
}

TEST_F(ScenarioVersionTest, AnOldBuildIsRefusedByItsDirectoryAndWithAnEmptyOne) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.follower();
  story.crash(old);
  story.node(old).install(storage::kOldestRunningVersion);
  story.start(old);
  EXPECT_EQ(story.simulation().world().faults.of(Fault::kOldBuildRefused), 1u);
  EXPECT_EQ(story.node(old).node(), nullptr);
  story.node(old).install(storage::kOldestRunningVersion);
  story.wipe(old);
  story.run_ms(5000);
  EXPECT_FALSE(story.node(old).loaded());
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
