// What happens at a follower between dropping its keys and having loaded the leader's snapshot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "server/engine/persistence/persistence.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

class ScenarioInstallTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    leader = story.leader();
    behind = story.follower();
    ScenarioClient client = story.client(leader);
    ASSERT_EQ(client.ask({"SET", "key", "old"}), "OK");
    story.run_ms(2000);
  }
  server::Node& node() { return *story.node(behind).node(); }
  bool dropped() { return cluster_of(node()).snapshots().keyspace_dropped(); }
  bool soon(const std::function<bool()>& condition) {
    return step_until(story, condition, 30 * kSecondUs);
  }

  void write_much() {
    ScenarioClient client = story.client(story.leader());
    for (int i = 0; i < 60; ++i) {
      ASSERT_EQ(client.ask({"SET", "filler", std::string(60'000, 'f')}), "OK");
    }
    story.run_ms(2000);
  }
  void fall_behind() {
    for (const auto& each : story.simulation().nodes()) each->set_option("backlog-size", "1mb");
    story.cut_off(behind);
    ASSERT_EQ(story.client(leader).ask({"SET", "key", "new"}), "OK");
    write_much();
    story.reconnect();
  }
  void differ() {
    story.simulation().node_observer().keyspace_damaged(story.node(behind));
    storage::Inverse inverse;
    node().keyspace().apply({.key = "key", .value = "wrong"},
                            node().keyspace().find(0, "key")->stamp(), inverse);
    ASSERT_EQ(story.client(leader).ask({"SET", "other", "value"}), "OK");
  }
  // Occupies the background thread for about so long. The log's thread goes on.
  void delay_background(int64_t seconds) {
    const auto work = [this, seconds] {
      // The host ends a job after a quarter of the disk's delay.
      story.node(behind).stick_disk(story.simulation().world().now_us() + 4 * seconds * kSecondUs);
      story.node(behind).after(0, [this] { story.node(behind).stick_disk(0); });
    };
    node().host().run(server::Lane::kBackground, work, [] {});
  }
  void drop_for(int64_t seconds) {
    ASSERT_TRUE(soon([&] { return dropped(); })) << story.simulation().world().verdict.text();
    delay_background(seconds);
    // A short snapshot can arrive before this node has dialled the leader again.
    ASSERT_TRUE(soon([&] { return !cluster_of(node()).outage(); }));
  }
  void expect_installed() {
    ASSERT_TRUE(dropped());
    ASSERT_TRUE(soon([&] { return !dropped(); }));
    EXPECT_NE(node().keyspace().find(0, "key"), nullptr);
  }
  double info(Endpoint id, const std::string& field) {
    const std::string text = story.client(id).ask({"INFO", "stats", "memory"});
    const size_t at = text.find("\n" + field + ":");
    return at == std::string::npos ? -1 : std::stod(text.substr(at + field.size() + 2));
  }
  ScenarioClient prefix_reader() {
    ScenarioClient client = story.client(behind);
    EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
    return client;
  }

  Scenario story{3};
  Endpoint leader = 0, behind = 0;
};

TEST_F(ScenarioInstallTest, KeysAreFreedAndReadsAreForwarded) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(2));
  ScenarioClient client = prefix_reader();
  EXPECT_EQ(client.ask({"GET", "key"}), "new");
  EXPECT_EQ(client.ask({"DBSIZE"}), "2");
  EXPECT_EQ(node().keyspace().keys_of_clients() + node().keyspace().unreclaimed(), 0u);
  expect_installed();
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, InfoCountsASnapshot) {
  ASSERT_EQ(story.client(leader).ask({"CONFIG", "RESETSTAT"}), "OK");
  fall_behind();
  ASSERT_TRUE(soon([&] { return node().keyspace().find(0, "filler") != nullptr; }));
  story.run_ms(1000);
  EXPECT_GE(info(leader, "sync_full"), 1);
  EXPECT_GE(info(leader, "sync_partial_err"), 1);
  EXPECT_EQ(info(behind, "sync_full"), 0);
  EXPECT_GT(info(behind, "total_net_repl_input_bytes"), 60'000);
  ASSERT_EQ(story.client(leader).ask({"CONFIG", "RESETSTAT"}), "OK");
  EXPECT_EQ(info(leader, "sync_full"), 0);
  EXPECT_EQ(info(leader, "sync_partial_err"), 0);
}

TEST_F(ScenarioInstallTest, InfoCountsAFollowerThatNeedsOnlyTheLog) {
  ASSERT_EQ(story.client(leader).ask({"CONFIG", "RESETSTAT"}), "OK");
  story.crash(behind);
  story.run_ms(200);
  story.start(behind);
  story.run_ms(3000);
  EXPECT_EQ(info(leader, "sync_partial_ok"), 1);
  EXPECT_EQ(info(leader, "sync_full"), 0);
  ASSERT_EQ(story.client(leader).ask({"SET", "key", std::string(10'000, 'v')}), "OK");
  story.run_ms(300);
  EXPECT_GT(info(leader, "total_net_repl_output_bytes"), 20'000);
  EXPECT_GT(info(behind, "total_net_repl_input_bytes"), 10'000);
  EXPECT_GT(info(leader, "instantaneous_output_repl_kbps"), 1);
  EXPECT_GT(info(behind, "instantaneous_input_repl_kbps"), 1);
  EXPECT_GT(info(leader, "mem_replication_backlog"), 0);
}

TEST_F(ScenarioInstallTest, UsersAndOptionsStayInForce) {
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"ACL", "SETUSER", "bob", "on", ">word", "~key", "+@all"}), "OK");
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory-policy", "volatile-ttl"}), "OK");
  story.run_ms(200);
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(5));
  ScenarioClient bob = story.client(behind);
  EXPECT_THAT(bob.ask({"AUTH", "bob", "wrong"}), StartsWith("-WRONGPASS"));
  EXPECT_EQ(bob.ask({"AUTH", "bob", "word"}), "OK");
  EXPECT_EQ(bob.ask({"GET", "key"}), "new");
  EXPECT_THAT(bob.ask({"GET", "filler"}), StartsWith("-NOPERM"));
  EXPECT_EQ(node().options().values().maxmemory_policy, "volatile-ttl");
  expect_installed();
  story.expect_recovery();
}

// A transfer is given up after ten seconds of silence, but not a load.
TEST_F(ScenarioInstallTest, WithoutALeaderReadsAreRefusedAndTheLoadGoesOn) {
  ScenarioClient client = prefix_reader();
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(15));
  story.cut_off(behind);
  story.run_ms(12'000);
  EXPECT_THAT(client.ask({"GET", "key"}), StartsWith("-LOADING"));
  EXPECT_EQ(replica_of(story, behind).role(), replication::Role::kFollower);
  expect_installed();
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, ANewLeadersSnapshotWaitsForTheLoad) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(15));
  const storage::Lsn written = log_of(story, leader).last().lsn;
  write_much();
  story.hand_over(other_than(leader, behind));
  story.run_ms(3000);
  expect_installed();
  EXPECT_LE(node().log().applied().lsn, written);
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, TheLeaderKeepsTheLogThatFollowsTheSnapshot) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(15));
  write_much();
  const storage::Lsn written = log_of(story, leader).last().lsn;
  expect_installed();
  ASSERT_TRUE(soon([&] { return dropped() || node().log().applied().lsn >= written; }));
  EXPECT_FALSE(dropped()) << "a second snapshot";
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, TheLeaderKeepsNoLogForAFollowerThatHasStalled) {
  const auto pins = [&] {
    int count = 0;
    story.node(leader).node()->log().pins().for_each([&](storage::Lsn) { ++count; });
    return count;
  };
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(140));
  story.run_ms(100'000);
  EXPECT_EQ(pins(), 1);
  story.run_ms(30'000);
  EXPECT_EQ(pins(), 0);
  expect_installed();
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, AStartAfterAPowerCutLoadsTheSnapshot) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(2));
  story.power_cut(behind);
  story.cut_off(behind);
  story.start(behind);
  ASSERT_TRUE(soon([&] { return story.node(behind).loaded(); }));
  EXPECT_EQ(node().keyspace().keys_of_clients(), 2u);
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, ACleanStopDoesNotWaitForTheLoad) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(60));
  story.node(behind).stop_cleanly();
  ASSERT_TRUE(soon([&] { return story.node(behind).node() == nullptr; }));
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, SaveWaitsForTheInstall) {
  story.node(behind).set_option("write-dump", "no");  // a dump waits only for write-timeout-ms
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(3));
  ScenarioClient client = story.client(behind);
  EXPECT_EQ(client.ask({"SAVE"}, 300), "silence");
  EXPECT_FALSE(node().persistence().writes_snapshot());
  expect_installed();
  EXPECT_EQ(client.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, AnOwnSnapshotGivesWay) {
  fall_behind();
  server::Persistence& persistence = node().persistence();
  ASSERT_TRUE(soon([&] {
    persistence.want_snapshot();
    return dropped();
  }));
  const uint64_t taken = persistence.figures().snapshots_taken;
  expect_installed();
  EXPECT_EQ(persistence.figures().snapshots_taken, taken);
  EXPECT_TRUE(persistence.last_snapshot_written());
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, WatchAndTrackingNoticeSkippedWrites) {
  fall_behind();
  ASSERT_NO_FATAL_FAILURE(drop_for(2));
  ScenarioClient watcher = story.client(behind), cache = story.client(behind);
  cache.ask({"HELLO", "3"});
  EXPECT_EQ(cache.ask({"CLIENT", "TRACKING", "on"}), "OK");
  std::string last_heard;
  cache.listen([&](const std::string& reply) { last_heard = reply; });
  cache.send({"GET", "key"});
  EXPECT_EQ(watcher.ask({"WATCH", "key"}), "OK");
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "newer"}), "OK");
  expect_installed();
  watcher.ask({"MULTI"});
  watcher.ask({"SET", "key", "lost"});
  EXPECT_EQ(watcher.ask({"EXEC"}), "nil");
  EXPECT_THAT(last_heard, StartsWith("[invalidate"));
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, RecordsAreAcknowledgedAndAppliedLater) {
  differ();
  ASSERT_NO_FATAL_FAILURE(drop_for(3));
  const storage::Position applied = node().log().applied();
  story.crash(other_than(leader, behind));
  EXPECT_EQ(story.client(leader).ask({"APPEND", "key", "er"}), "5");
  story.run_ms(1500);
  EXPECT_EQ(node().log().applied(), applied);
  expect_installed();
  EXPECT_EQ(prefix_reader().ask({"GET", "key"}), "older");
  story.expect_recovery();
}

TEST_F(ScenarioInstallTest, RecordsInMemoryAreBounded) {
  story.node(behind).set_option("backlog-size", "1mb");
  differ();
  ASSERT_NO_FATAL_FAILURE(drop_for(15));
  write_much();
  EXPECT_LT(node().log().recent().bytes(), 5u << 19);
  expect_installed();
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
