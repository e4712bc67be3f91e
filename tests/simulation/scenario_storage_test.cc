// What nodes conclude from what is on disks: failed syncs, damage, old snapshots, majorities. Each
// scenario is the shortest way to the effect of one planted bug of mutants/.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/engine/persistence/persistence.h"
#include "storage/log/frame.h"
#include "storage/log/wal.h"
#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using storage::Position;

TEST(ScenarioStorageTest, AFailedSyncEndsTheProcess) {
  Scenario story(3);
  story.elect();
  SimulatedNode& leader = story.node(story.leader());
  ScenarioClient client = story.client(leader.id());
  const uint64_t generation = leader.generation();
  leader.fail_next_sync();
  client.ask({"SET", "key", "value"}, 0);
  const auto ended = [&] { return leader.generation() != generation; };
  EXPECT_TRUE(step_until(story, ended, kSecondUs / 2));
  EXPECT_EQ(story.simulation().world().faults.of(Fault::kFailedSync), 1u);
  story.expect_well();
}

// Two of three disks are lost, and the node with the third one is down, so nobody knows which
// cluster it was.
TEST(ScenarioStorageTest, TwoWipedNodesFormNoClusterOfTheirOwn) {
  Scenario story(3);
  story.elect();
  story.crash(3);
  story.wipe(1);
  story.wipe(2);
  story.start(1);
  story.start(2);
  story.run_ms(10'000);
  for (const Endpoint wiped : {1, 2}) {
    ASSERT_NE(story.node(wiped).node(), nullptr);
    EXPECT_FALSE(story.node(wiped).loaded()) << "node " << wiped << " is a member of a new cluster";
  }
  story.expect_well();
}

// A full disk costs a follower records that it has applied. The leader's log begins after the end
// of what is left, and its snapshot is older than what the follower shows.
TEST(ScenarioStorageTest, AFollowerWhoseDiskWasFullInstallsASnapshotOfWhatItHasApplied) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.segment_bytes = 4096;
    parameters.snapshot_wal_bytes = 4096;
  });
  story.elect();
  ScenarioClient client = story.client(story.leader());
  SimulatedNode& behind = story.node(other_than(story.leader()));
  behind.stick_disk(story.simulation().world().now_us() + 3 * kSecondUs);
  const std::string value(3000, 'v');
  for (int i = 0; i < 10; ++i) EXPECT_EQ(client.ask({"SET", "key", value}), "OK");
  const auto snapshot = [&] {
    return story.node(story.leader()).node()->persistence().newest_snapshot();
  };
  story.run_ms(1500);
  ASSERT_NE(snapshot(), nullptr);
  EXPECT_EQ(client.ask({"SET", "key", "newest"}), "OK");
  story.run_ms(100);
  ASSERT_GT(log_of(story, behind.id()).applied().lsn, snapshot()->lsn);
  behind.fill_disk(0);
  story.run_ms(2000);
  ASSERT_LT(log_of(story, behind.id()).last().lsn, snapshot()->lsn);
  behind.free_disk();
  const auto caught_up = [&] {
    return log_of(story, behind.id()).last() == log_of(story, story.leader()).last();
  };
  EXPECT_TRUE(story.simulation().run_until(caught_up, 5 * kSecondUs));
  EXPECT_EQ(client.ask({"GET", "key"}), "newest");
  story.expect_recovery();
}

// With some of these sizes the disk has room for the vote, but not for the term's first record.
TEST(ScenarioStorageTest, TheOnlyMemberIsReadyWithoutAWriteOnceItsDiskHasRoom) {
  int first_records_lost = 0;
  for (uint64_t room_bytes = 0; room_bytes <= 32 << 10; room_bytes += 2 << 10) {
    Scenario story(1, [](Parameters& parameters) {
      parameters.sector_bytes = parameters.segment_bytes = 4096;
    });
    story.elect();
    EXPECT_EQ(story.client(1).ask({"SET", "key", "value"}), "OK");
    story.crash(1);
    SimulatedNode& node = story.node(1);
    node.fill_disk(room_bytes);
    story.start(1);
    story.run_ms(2000);
    if (node.leads() && log_of(story, 1).last().term < cluster_of(*node.node()).term())
      ++first_records_lost;
    node.free_disk();
    story.wait_for_leader();
    EXPECT_EQ(story.client(1).ask({"GET", "key"}), "value");
    story.expect_recovery();
  }
  EXPECT_GT(first_records_lost, 0);
}

TEST(ScenarioStorageTest, StampsGrowThoughEveryClockGoesBack) {
  Scenario story(3);
  story.elect();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "before"}), "OK");
  for (const auto& node : story.simulation().nodes()) {
    node->crash();
    node->clock().jump(story.simulation().world().now_us(), -3600 * kSecondUs);
    node->start();
  }
  story.wait_for_leader();
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "key", "after"}), "OK");
  story.expect_recovery();
}

// By the clock of its log it leads in the same millisecond in which it wrote its last record.
TEST(ScenarioStorageTest, StampsGrowWhereTheOnlyMemberLeadsAtOnce) {
  Scenario story(3);
  story.elect();
  const Endpoint last = story.leader();
  for (Endpoint id = 1; id <= 3; ++id) {
    if (id == last) continue;
    EXPECT_EQ(story.client(last).ask({"MEMBER", "REMOVE", std::to_string(id)}), "OK");
  }
  EXPECT_EQ(story.client(last).ask({"SET", "key", "before"}), "OK");
  SimulatedNode& node = story.node(last);
  node.crash();
  node.clock().jump(story.simulation().world().now_us(), -3600 * kSecondUs);
  node.start();
  story.wait_for_leader();
  EXPECT_EQ(story.client(last).ask({"SET", "key", "after"}), "OK");
  story.expect_recovery();
}

std::string newest_segment(SimulatedNode& node) {
  std::string newest;
  const auto names = node.disk().list("data");
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    if (name.starts_with("segment-")) newest = std::max(newest, "data/" + name);
  }
  return newest;
}

// Two of three nodes have acknowledged records. One of them is damaged before these, the other one
// is down: the third, which lacks them, must not be elected by the damaged node's vote.
TEST(ScenarioStorageTest, DamageInTheMiddleIsNotTakenForTheEndOfTheLog) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader(), behind = story.follower(1);
  SimulatedNode& damaged = story.node(story.follower(0));
  story.cut_off(behind);
  ScenarioClient client = story.client(leader);
  for (const char* value : {"value-1", "value-2", "value-3", "value-4", "value-5"}) {
    ASSERT_EQ(client.ask({"SET", "key", value}), "OK");
  }
  story.run_ms(200);
  damaged.crash();
  story.power_cut(leader);  // none of its messages is on its way any more
  damage_log(story, damaged, "value-2");
  story.reconnect();
  damaged.start();
  story.run_ms(5000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged.id()).ask({"GET", "key"}), "value-5");
  story.expect_recovery();
}

storage::SegmentStart newest_start(SimulatedNode& node) {
  storage::SegmentStart start;
  const std::string contents = node.disk().contents(newest_segment(node));
  EXPECT_TRUE(storage::decode_segment_start(
      std::string_view(contents).substr(storage::kFrameHeaderBytes, storage::kSegmentStartBytes),
      start));
  return start;
}

// Changes the newest segment as if it had begun while this membership was being written, and a
// power cut had torn that.
void name_membership(SimulatedNode& node, storage::Lsn membership) {
  storage::SegmentStart start = newest_start(node);
  start.membership = membership;
  const std::string path = newest_segment(node);
  std::string contents = node.disk().contents(path);
  storage::FrameHeader header;
  ASSERT_EQ(storage::decode_frame_header({}, contents, header), storage::FrameError::kNone);
  storage::encode_segment_start(start, contents.data() + storage::kFrameHeaderBytes);
  storage::seal_frame({}, header, contents.data(), storage::frame_bytes(header.payload_bytes));
  node.disk().set_contents(path, contents);
}

// The power fails after a membership was written, before the next segment names it. The segment
// that the next start begins has to name it.
TEST(ScenarioStorageTest, TheNewestSegmentNamesTheMembership) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader();
  const storage::Lsn before = log_of(story, leader).last().lsn;
  story.client(leader).ask({"MEMBER", "REMOVE", std::to_string(story.follower())}, 0);
  const auto written = [&] { return log_of(story, leader).wal().written().lsn > before; };
  ASSERT_TRUE(step_until(story, written, kSecondUs));
  ASSERT_EQ(replica_of(story, leader).membership_lsn(), before.next());
  EXPECT_EQ(log_of(story, leader).wal().synced().lsn, before);
  story.power_cut(leader);
  EXPECT_LE(newest_start(story.node(leader)).membership, before);
  story.start(leader);
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(leader).loaded(); }, kSecondUs));
  EXPECT_EQ(newest_start(story.node(leader)).membership, before.next());
  story.expect_recovery();
}

TEST(ScenarioStorageTest, ATornMembershipIsNotNamedByTheNextSegment) {
  Scenario story(3);
  story.elect();
  SimulatedNode& node = story.node(story.follower());
  const storage::Lsn membership = replica_of(story, node.id()).membership_lsn();
  node.crash();
  node.start();  // with a segment in which no vote follows
  story.run_ms(500);
  node.crash();
  name_membership(node, storage::Lsn{1000});
  node.start();
  ASSERT_TRUE(step_until(
      story, [&] { return node.loaded(); }, kSecondUs));
  EXPECT_EQ(newest_start(node).membership, membership);
  story.expect_recovery();
}

// Two voters are a majority only together. So each has what the other one has lost, and both know
// that there is no other voter.
TEST(ScenarioStorageTest, OneOfTwoVotersMayBeDamaged) {
  Scenario story(2);
  story.elect();
  ScenarioClient client = story.client(story.leader());
  for (const char* value : {"value-1", "value-2", "value-3"}) {
    ASSERT_EQ(client.ask({"SET", "key", value}), "OK");
  }
  story.run_ms(200);
  SimulatedNode& damaged = story.node(story.follower());
  story.crash(story.leader());
  damaged.crash();
  damage_log(story, damaged, "value-2", /*header=*/true);
  story.start(1);
  story.start(2);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged.id()).ask({"GET", "key"}), "value-3");
  story.expect_recovery();
}

// The cluster once had only one node, `last`, while two values were written. Then `back` became a
// voter again.
struct OnceAlone {
  Endpoint last = 0, back = 0;
};

OnceAlone shrink_and_grow(Scenario& story) {
  story.elect();
  const OnceAlone nodes{story.leader(), story.follower(0)};
  ScenarioClient client = story.client(nodes.last);
  for (const Endpoint each : {nodes.back, story.follower(1)}) {
    EXPECT_EQ(client.ask({"MEMBER", "REMOVE", std::to_string(each)}), "OK");
  }
  for (const char* value : {"value-1", "value-2"}) {
    EXPECT_EQ(client.ask({"SET", "key", value}), "OK");
  }
  const std::string id = std::to_string(nodes.back);
  EXPECT_EQ(client.ask({"MEMBER", "ADD", id, "node-" + id + ":7000"}), "OK");
  EXPECT_TRUE(story.simulation().run_until([&] { return replica_of(story, nodes.back).is_voter(); },
                                           20'000'000));
  EXPECT_EQ(client.ask({"SET", "key", "value-3"}), "OK");
  story.run_ms(500);
  return nodes;
}

// Damage takes a log back to the time when its node was the only voter. What it says about that is
// not true any more.
TEST(ScenarioStorageTest, ADamagedNodeDoesNotLeadByAMembershipOfWhenItWasAlone) {
  Scenario story(3);
  const auto [last, back] = shrink_and_grow(story);
  story.crash(last);
  story.crash(back);
  damage_log(story, story.node(last), "value-1");
  story.start(last);
  story.run_ms(5000);
  EXPECT_EQ(replica_of(story, last).membership().voters().size(), 1u);
  EXPECT_EQ(story.leader(), 0u);
  ScenarioClient reader = story.client(last);
  EXPECT_EQ(reader.ask({"GET", "key"}), "-CLUSTERDOWN The cluster has no leader");
  ASSERT_EQ(reader.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  EXPECT_EQ(reader.ask({"GET", "key"}), "nil") << "what is left can be read";
  story.start(back);
  story.wait_for_leader();
  EXPECT_EQ(story.leader(), back);
  EXPECT_EQ(story.client(last).ask({"GET", "key"}), "value-3");
  EXPECT_FALSE(replica_of(story, last).doubtful());
  story.expect_recovery();
}

// Nothing readable follows the damage, so it looks like a power cut.
TEST(ScenarioStorageTest, ANodeDamagedAtTheEndDoesNotLeadByAnOldMembershipEither) {
  Scenario story(3);
  const auto [last, back] = shrink_and_grow(story);
  story.crash(last);
  story.crash(back);
  damage_behind(story, story.node(last), "value-2");
  story.start(last);
  story.run_ms(5000);
  EXPECT_EQ(story.leader(), 0u);
  story.start(back);
  story.wait_for_leader();
  EXPECT_EQ(story.client(last).ask({"GET", "key"}), "value-3");
  story.expect_recovery();
}

// The same as the first, but the leader has the lost records only in a snapshot.
TEST(ScenarioStorageTest, ANodeThatBelievesToBeTheOnlyVoterInstallsASnapshot) {
  Scenario story(3);
  const auto [last, back] = shrink_and_grow(story);
  story.crash(back);
  story.start(back);  // with a new segment
  story.wait_for_leader();
  story.run_ms(1000);
  story.client(back).ask({"BGREWRITEAOF"});
  const auto retired = [&, node = back] {
    return log_of(story, node).wal().oldest_lsn() > replica_of(story, node).membership_lsn();
  };
  ASSERT_TRUE(story.simulation().run_until(retired, 5 * kSecondUs));
  story.crash(back);  // and loses the records in its memory
  story.crash(last);
  damage_log(story, story.node(last), "value-1");
  story.start(back);
  story.start(last);
  story.wait_for_leader();
  EXPECT_EQ(story.leader(), back);
  EXPECT_EQ(story.client(last).ask({"GET", "key"}), "value-3");
  story.expect_recovery();
}

// Figure 8 of the Raft paper. A leader brings a record of its earlier term to a majority and dies
// before a record of its new term follows. A rival with a record of the term between is elected: so
// what the majority had was not committed.
// `played` stays false if, with this seed, the leader's own record leaves before the leader fails.
void play_record_of_an_old_term(uint64_t seed, bool& played) {
  Scenario story(3, [seed](Parameters& parameters) {
    parameters.seed = seed;
    parameters.segment_bytes = 1 << 20;
    parameters.snapshot_wal_bytes = 64 << 20;
  });
  story.elect();
  story.run_ms(300);
  const Endpoint first = story.leader();
  story.cut_off(first);
  const Position before = log_of(story, first).last();
  // Longer than a block of records: it travels in an append of its own.
  ScenarioClient client = story.client(first);
  client.ask({"SET", "key", std::string(100'000, 'x')}, 0);
  const auto synced = [&] { return log_of(story, first).wal().synced().lsn > before.lsn; };
  ASSERT_TRUE(step_until(story, synced, kSecondUs));
  const Position record = log_of(story, first).last();
  ASSERT_EQ(record.lsn, before.lsn.next());
  story.power_cut(first);

  // The rival leads just long enough to write its own first record.
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0; }, 10 * kSecondUs));
  const Endpoint rival = story.leader(), third = other_than(first, rival);
  cut_off(story, rival, third);
  story.run_ms(50);
  ASSERT_GT(log_of(story, rival).wal().synced().lsn, before.lsn);
  ASSERT_EQ(log_of(story, third).last(), before);
  story.power_cut(rival);

  story.reconnect();
  story.start(first);
  const storage::NodeId third_id{static_cast<uint16_t>(third)};
  const auto acknowledged = [&] {
    return story.node(first).leads() &&
           replica_of(story, first).progress().at(third_id).match == record;
  };
  ASSERT_TRUE(step_until(story, acknowledged, 10 * kSecondUs));
  EXPECT_LT(log_of(story, first).commit().lsn, record.lsn);
  story.power_cut(first);
  story.run_ms(50);
  if (log_of(story, third).last() != record) return;

  played = true;
  story.start(rival);
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() == rival; }, 10 * kSecondUs));
  story.run_ms(1000);
  story.expect_recovery();
}

TEST(ScenarioStorageTest, ARecordOfAnOldTermIsNotCommittedByAMajorityAlone) {
  bool played = false;
  for (uint64_t seed = 1; seed <= 30 && !played && !HasFailure(); ++seed) {
    play_record_of_an_old_term(seed, played);
  }
  EXPECT_TRUE(played);
}

// Sends a snapshot over the leader's own link, as if it had still been sending it.
void send_snapshot(Scenario& story, Endpoint from, Endpoint to,
                   const server::PublishedSnapshot& snapshot) {
  server::peer::SnapshotChunk chunk;
  chunk.term = replica_of(story, from).term();
  chunk.cut = {*replica_of(story, from).log().term_at(snapshot.lsn), snapshot.lsn};
  chunk.bytes = story.node(from).disk().contents(snapshot.path);
  chunk.total_bytes = chunk.bytes.size();
  story.node(from).post([&story, from, to, chunk]() mutable {
    server::PeerLink* link =
        cluster_of(*story.node(from).node()).ready_link(storage::NodeId{static_cast<uint16_t>(to)});
    ASSERT_NE(link, nullptr);
    link->send_bulk(std::move(chunk));
  });
}

TEST(ScenarioStorageTest, AnOlderSnapshotIsNotInstalled) {
  Scenario story(3, [](Parameters& parameters) { parameters.snapshot_wal_bytes = 64 << 20; });
  story.elect();
  const Endpoint leader = story.leader();
  SimulatedNode& follower = story.node(story.follower());
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"SET", "key", "old"}), "OK");
  client.ask({"BGREWRITEAOF"});
  story.run_ms(1000);
  const server::PublishedSnapshot* snapshot =
      story.node(leader).node()->persistence().newest_snapshot();
  ASSERT_NE(snapshot, nullptr);
  for (int i = 0; i < 20; ++i) ASSERT_EQ(client.ask({"SET", "key", "new"}), "OK");
  story.run_ms(500);
  Position newest = follower.node()->log().applied();
  ASSERT_GT(newest.lsn, snapshot->lsn);
  send_snapshot(story, leader, follower.id(), *snapshot);
  const auto goes_back = [&] {
    const Position now = follower.node()->log().applied();
    newest = std::max(newest, now);
    return now < newest || follower.node()->persistence().newest_snapshot() != nullptr;
  };
  EXPECT_FALSE(step_until(story, goes_back, 2 * kSecondUs));
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
