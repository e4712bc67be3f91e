// Nodes that come back with a backup or an old copy of their data: they have forgotten what they
// acknowledged since.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/data_loss.h"
#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// The files that BACKUP writes on that machine.
Files take_backup(Scenario& story, Endpoint id) {
  const std::string directory = "/backup-" + std::to_string(story.simulation().world().now_us());
  EXPECT_EQ(story.client(id).ask({"BACKUP", directory}), "OK");
  return copy_directory(story.node(id), directory);
}

// Replaces everything that the machine had.
void restore(Scenario& story, Endpoint id, const Files& backup) {
  story.wipe(id);
  for (const auto& [name, contents] : backup) {
    story.node(id).disk().set_contents("data/" + name, contents);
  }
}

bool becomes_voter(Scenario& story, Endpoint id) {
  return story.simulation().run_until(
      [&] { return story.node(id).loaded() && replica_of(story, id).is_voter(); }, 20 * kSecondUs);
}

// Two nodes had an acknowledged record. One is restored from its own older backup, the other one is
// down: the third, which lacks the record, must not become leader by the restored node's vote.
TEST(ScenarioRestoreTest, ANodeRestoredFromABackupHasNoVote) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader(), restored = story.follower(0), behind = story.follower(1);
  const Files backup = take_backup(story, restored);
  story.cut_off(behind);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.run_ms(200);
  story.power_cut(leader);
  restore(story, restored, backup);
  story.reconnect();
  ASSERT_LT(log_of(story, behind).last().lsn.value(), story.simulation().logs().committed());
  story.start(restored);
  story.run_ms(10'000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(story.leader()).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

// A backup can be used again: each use is another instance.
TEST(ScenarioRestoreTest, OneBackupRestoresAnyNodeAsOftenAsItIsNeeded) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "value"}), "OK");
  const Files backup = take_backup(story, story.leader());
  for (int round = 0; round < 4; ++round) {
    EXPECT_EQ(story.client(story.leader()).ask({"SET", "round", std::to_string(round)}), "OK");
    const Endpoint restored = story.follower(round % 2);
    restore(story, restored, backup);
    story.start(restored);
    ASSERT_TRUE(becomes_voter(story, restored));
    EXPECT_EQ(story.client(restored).ask({"GET", "round"}), std::to_string(round));
  }
  story.expect_recovery();
}

// Two nodes had an acknowledged record. One starts on an old copy of its directory: the same
// instance, whose vote counts, without that record. Nodes that have seen a later start of it refuse
// it.
TEST(ScenarioRestoreTest, AnOldCopyOfADirectoryIsRefusedByNodesThatSawALaterStart) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint copied = story.follower(0), behind = story.follower(1), leader = story.leader();
  story.crash(copied);
  const Files old_copy = copy_directory(story.node(copied));
  for (int i = 0; i < 2; ++i) {
    story.start(copied);
    story.run_ms(2000);
    story.crash(copied);
  }
  story.start(copied);
  story.run_ms(2000);
  ASSERT_EQ(story.leader(), leader);
  story.cut_off(behind);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.run_ms(200);
  story.power_cut(leader);
  restore(story, copied, old_copy);
  story.reconnect();
  ASSERT_LT(log_of(story, behind).last().lsn.value(), story.simulation().logs().committed());
  story.start(copied);
  story.run_ms(10'000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  // As the refusal says: start with an empty directory.
  story.wipe(copied);
  story.start(copied);
  story.start(leader);
  ASSERT_TRUE(becomes_voter(story, copied));
  EXPECT_EQ(story.client(copied).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

// The same, but by its boot counter this start is the next one: only the files show that they are a
// copy.
TEST(ScenarioRestoreTest, AnOldCopyOfADirectoryVotesForNobodyBeforeItHasCaughtUp) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint copied = story.follower(0), behind = story.follower(1), leader = story.leader();
  const Files old_copy = copy_directory(story.node(copied));
  story.cut_off(behind);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.run_ms(200);
  story.power_cut(leader);
  restore(story, copied, old_copy);
  story.reconnect();
  ASSERT_LT(log_of(story, behind).last().lsn.value(), story.simulation().logs().committed());
  story.start(copied);
  story.run_ms(10'000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(copied).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

// Only the leader and `copied` have a write. Both die, and `copied` starts on `copy`. The third
// node has just started, so it does not know what `copied` was before.
void expect_no_vote_from(Scenario& story, Endpoint copied, const Files& copy, bool in_place) {
  ASSERT_TRUE(becomes_voter(story, copied));
  story.run_ms(500);
  if (story.leader() == copied) story.hand_over();
  const Endpoint leader = story.leader(), behind = other_than(leader, copied);
  // With this record `behind` stores that the membership is committed. Otherwise it would not tell
  // `copied` of it after a restart, and a copy that is a learner by its own log refuses any vote.
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "earlier"}), "OK");
  story.run_ms(200);
  story.crash(behind);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.crash(leader);
  story.crash(copied);
  if (in_place) {
    for (const auto& [name, text] : copy) story.node(copied).disk().overwrite("data/" + name, text);
    note_damage(story, story.node(copied));
  } else {
    restore(story, copied, copy);
  }
  story.start(copied);
  story.start(behind);
  story.run_ms(5000);
  if (!in_place) {
    EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  }
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(copied).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

TEST(ScenarioRestoreTest, ACopyFromBeforeTheFoundingDoesNotVote) {
  for (const bool in_place : {false, true}) {
    Scenario story(3);
    story.start(2);
    story.run_ms(500);
    const Files copy = copy_directory(story.node(2));
    story.elect();
    expect_no_vote_from(story, 2, copy, in_place);
  }
}

TEST(ScenarioRestoreTest, ACopyFromBeforeAReadmissionDoesNotVote) {
  for (const bool from_backup : {false, true}) {
    Scenario story(3);
    story.elect();
    const Endpoint copied = story.follower();
    restore(story, copied, from_backup ? take_backup(story, story.leader()) : Files());
    story.start(copied);
    const Files copy = copy_directory(story.node(copied));
    expect_no_vote_from(story, copied, copy, /*in_place=*/false);
  }
}

TEST(ScenarioRestoreTest, NodesThatRestartBeforeTheFoundingHaveNoDoubt) {
  Scenario story(3);
  for (const Endpoint id : {2, 3}) {
    story.start(id);
    story.run_ms(100);
    story.crash(id);
    story.start(id);
  }
  story.run_ms(500);
  story.start(1);
  const auto all_loaded = [&] {
    return story.node(1).loaded() && story.node(2).loaded() && story.node(3).loaded();
  };
  ASSERT_TRUE(step_until(story, all_loaded, 5 * kSecondUs));
  for (const Endpoint id : {1, 2, 3}) EXPECT_FALSE(replica_of(story, id).doubtful());
  story.expect_recovery();
}

// A whole cluster may be moved to other disks: the copies together have everything.
TEST(ScenarioRestoreTest, AClusterOfCopiedDirectoriesServesWhenAllNodesAreUp) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "value"}), "OK");
  for (const Endpoint id : {1, 2, 3}) story.crash(id);
  for (const Endpoint id : {1, 2, 3}) restore(story, id, copy_directory(story.node(id)));
  story.start(1);
  story.start(2);
  story.run_ms(5000);
  EXPECT_EQ(story.leader(), 0u) << "the third one may have more";
  story.start(3);
  story.wait_for_leader();
  EXPECT_EQ(story.client(story.leader()).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

TEST(ScenarioRestoreTest, CopiesBesideAnEmptyNodeSayThatTheyCanNeverElect) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "value"}), "OK");
  for (const Endpoint id : {1, 2, 3}) story.crash(id);
  const Files third = copy_directory(story.node(3));
  for (const Endpoint id : {1, 2}) restore(story, id, copy_directory(story.node(id)));
  story.start(1);
  story.start(2);
  story.run_ms(6000);
  EXPECT_EQ(story.client(1).ask({"SET", "key", "new"}), "-CLUSTERDOWN The cluster has no leader");
  story.wipe(3);
  story.start(3);
  story.run_ms(7000);
  for (const Endpoint id : {1, 2, 3}) {
    for (const char* command : {"INCR", "GET"}) {
      EXPECT_THAT(
          story.client(id).ask({command, "key"}),
          testing::HasSubstr("no leader, and can never elect one: node 3 has a new data "
                             "directory; nodes 1 2 may have lost acknowledged writes; put"));
    }
  }
  restore(story, 3, third);
  story.start(3);
  story.wait_for_leader();
  EXPECT_EQ(story.client(1).ask({"GET", "key"}), "value");
  EXPECT_EQ(cluster_of(*story.node(1).node()).why_cannot_elect(), "");
  story.expect_recovery();
}

TEST(ScenarioRestoreTest, ALoginThatAwaitsTheUsersIsToldThatNoLeaderWillCome) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"ACL", "SETUSER", "app", "on", ">pw"}), "OK");
  story.run_ms(1000);
  for (const Endpoint id : {1, 2, 3}) story.crash(id);
  for (const Endpoint id : {1, 2}) restore(story, id, copy_directory(story.node(id)));
  story.wipe(3);
  for (const Endpoint id : {1, 2, 3}) story.start(id);
  story.run_ms(8000);
  EXPECT_THAT(story.client(3).ask({"AUTH", "app", "pw"}), testing::HasSubstr("can never elect"));
}

// Whatever several power cuts leave of the first start, the next start completes it.
TEST(ScenarioRestoreTest, AFirstStartInterruptedByAPowerCutIsRepeated) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "value"}), "OK");
  const Endpoint restored = story.follower();
  restore(story, restored, take_backup(story, story.leader()));
  for (uint64_t calls = 0; calls < 30; ++calls) {
    SimulatedNode& node = story.node(restored);
    node.lose_power_after(calls);
    node.start();
    story.run_ms(50);
    story.crash(restored);
  }
  story.start(restored);
  ASSERT_TRUE(becomes_voter(story, restored));
  EXPECT_EQ(story.client(restored).ask({"GET", "key"}), "value");
  story.expect_recovery();
}

TEST(ScenarioRestoreTest, ABackupHasEveryAcknowledgedWriteOrFails) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader(), behind = story.follower();
  story.cut_off(behind);
  ASSERT_EQ(story.client(leader).ask({"SET", "key", "acknowledged"}), "OK");
  ScenarioClient client = story.client(behind);
  EXPECT_TRUE(client.ask({"BACKUP", "/old"}).starts_with("-ERR this node may lack acknowledged"));
  storage::SimulatedDisk& disk = story.node(behind).disk();
  EXPECT_TRUE(disk.list("/old")->empty());
  EXPECT_EQ(client.ask({"BACKUP", "/new"}, 100), "silence");
  story.reconnect();
  ASSERT_EQ(client.answer(), "OK");
  const std::string snapshot = disk.contents("/new/" + disk.list("/new")->back());
  EXPECT_NE(snapshot.find("acknowledged"), std::string::npos);
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
