// Voters whose log was cut by damage, and whom they may elect: docs/internals/replication.md,
// "Doubtful voters".
#include <gtest/gtest.h>

#include <string>

#include "storage/log/wal.h"
#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using storage::NodeId;

NodeId id_of(Endpoint node) { return NodeId{static_cast<uint16_t>(node)}; }

// A write that only the leader has on its disk.
void write_alone(Scenario& story, Endpoint leader, const std::string& value) {
  story.cut_off(leader);
  const storage::Lsn before = log_of(story, leader).last().lsn;
  story.client(leader).ask({"SET", "key", value}, 0);
  const auto synced = [&] { return log_of(story, leader).wal().synced().lsn > before; };
  ASSERT_TRUE(step_until(story, synced, kSecondUs / 10));
}

// One of three voters was removed. Then the leader of the other two loses the end of its log: the
// removal, a write acknowledged after it, and a record that only it had. So it still takes the
// removed node for a voter, and would vote for nobody who lacks that record. The other node has
// everything that was acknowledged, as both disks were needed for that, and knows that there are
// only two voters: it has to be elected.
TEST(ScenarioDoubtTest, AVoterThatLostAMembershipElectsACandidateThatHasIt) {
  Scenario story(3);
  story.elect();
  const Endpoint damaged = story.leader(), other = story.follower(0);
  ScenarioClient client = story.client(damaged);
  ASSERT_EQ(client.ask({"SET", "key", "value-1"}), "OK");
  ASSERT_EQ(client.ask({"MEMBER", "REMOVE", std::to_string(story.follower(1))}), "OK");
  ASSERT_EQ(client.ask({"SET", "key", "value-2"}), "OK");
  story.run_ms(1500);
  write_alone(story, damaged, "value-3");
  story.power_cut(damaged);  // a kernel that lives on would still send the record
  damage_log(story, story.node(damaged), "value-1");
  story.reconnect();
  story.start(damaged);
  story.wait_for_leader();
  EXPECT_EQ(story.leader(), other);
  EXPECT_EQ(story.client(damaged).ask({"GET", "key"}), "value-2");
  EXPECT_FALSE(replica_of(story, damaged).doubtful());
  story.expect_recovery();
}

// No record is left, but later segments still tell the node's vote and how far its log went. As a
// new instance it would have no vote, and the other voter alone is no majority.
TEST(ScenarioDoubtTest, OneOfTwoVotersStillVotesWhenTheStartOfItsLogIsDamaged) {
  Scenario story(3);
  story.elect();
  const Endpoint damaged = story.leader();
  ScenarioClient client = story.client(damaged);
  ASSERT_EQ(client.ask({"MEMBER", "REMOVE", std::to_string(story.follower(1))}), "OK");
  ASSERT_EQ(client.ask({"SET", "key", "value-1"}), "OK");
  story.crash(damaged);
  story.node(damaged).disk().flip_bit("data/segment-0000000001.wal", 0, 0);
  note_damage(story, story.node(damaged));
  story.start(damaged);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged).ask({"GET", "key"}), "value-1");
  story.expect_recovery();
}

// A wiped node was made a voter again, as another instance. Damage takes its log back to before
// that: by what is left, this instance has no vote.
TEST(ScenarioDoubtTest, AVoterThatLostTheRecordOfItsReadmissionStillVotes) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader(), damaged = story.follower(0), third = story.follower(1);
  ASSERT_EQ(story.client(leader).ask({"SET", "key", "value-1"}), "OK");
  story.wipe(damaged);
  story.start(damaged);
  const auto readmitted = [&] {
    return story.node(damaged).loaded() && replica_of(story, damaged).is_voter();
  };
  ASSERT_TRUE(story.simulation().run_until(readmitted, 20 * kSecondUs));
  ASSERT_EQ(story.client(leader).ask({"MEMBER", "REMOVE", std::to_string(third)}), "OK");
  ASSERT_EQ(story.client(leader).ask({"SET", "key", "value-2"}), "OK");
  story.run_ms(1500);
  story.crash(damaged);
  damage_log(story, story.node(damaged), "value-1");
  story.crash(leader);
  story.start(damaged);
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged).ask({"GET", "key"}), "value-2");
  story.expect_recovery();
}

// The candidate has never heard of the third voter, which has what the damaged one has lost.
TEST(ScenarioDoubtTest, ACandidateThatKnowsTooFewVotersGetsNoVoteFromADamagedOne) {
  Scenario story(3);
  story.elect();
  const Endpoint damaged = story.leader(), behind = story.follower(0), third = story.follower(1);
  const std::string id = std::to_string(third);
  ScenarioClient client = story.client(damaged);
  ASSERT_EQ(client.ask({"MEMBER", "REMOVE", id}), "OK");
  ASSERT_EQ(client.ask({"SET", "key", "value-1"}), "OK");
  story.client(damaged).ask({"MEMBER", "ADD", id, "node-" + id + ":7000"}, 0);
  const auto bound = [&] {
    const replication::Replica& replica = replica_of(story, behind);
    const replication::Member* member = replica.membership().find(id_of(third));
    return replica.membership_committed() && member != nullptr &&
           member->instance != storage::InstanceId{};
  };
  ASSERT_TRUE(step_until(story, bound, 5 * kSecondUs));
  story.cut_off(behind);
  const replication::Replica& replica = replica_of(story, damaged);
  const auto promoted = [&] {
    return replica.membership_committed() && replica.membership().is_voter(id_of(third));
  };
  ASSERT_TRUE(step_until(story, promoted, kSecondUs));
  ASSERT_FALSE(replica_of(story, behind).membership().is_voter(id_of(third)));
  ASSERT_EQ(client.ask({"SET", "key", "value-2"}), "OK");
  story.run_ms(200);
  story.power_cut(third);  // none of their messages is on its way any more
  story.power_cut(damaged);
  damage_log(story, story.node(damaged), "value-1");
  story.reconnect();
  story.start(damaged);
  story.run_ms(5000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(third);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged).ask({"GET", "key"}), "value-2");
  story.expect_recovery();
}

// A leader that is cut off removes a voter, in its own log only. The other two elect a leader and
// acknowledge a write. Then one of them is damaged, and the removed one is down: it still is a
// voter, so there may be no election without it.
TEST(ScenarioDoubtTest, AVoterWhoseRemovalIsNotCommittedMustAnswerToo) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.leader(), damaged = story.follower(0), removed = story.follower(1);
  ASSERT_EQ(story.client(old).ask({"SET", "key", "value-1"}), "OK");
  story.run_ms(300);
  story.cut_off(old);
  story.client(old).ask({"MEMBER", "REMOVE", std::to_string(removed)}, 0);
  const auto written = [&] {
    return log_of(story, old).wal().synced().lsn >= replica_of(story, old).membership_lsn() &&
           replica_of(story, old).membership().voters().size() == 2;
  };
  ASSERT_TRUE(step_until(story, written, kSecondUs / 10));
  const auto deposed = [&] { return story.leader() != 0 && story.leader() != old; };
  ASSERT_TRUE(step_until(story, deposed, 5 * kSecondUs));
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "key", "value-2"}), "OK");
  story.run_ms(200);
  story.power_cut(removed);  // none of their messages is on its way any more
  story.power_cut(damaged);
  damage_behind(story, story.node(damaged), "value-1");
  story.reconnect();
  story.start(damaged);
  story.run_ms(5000);
  EXPECT_EQ(story.leader(), 0u) << "elected without an acknowledged record";
  story.start(removed);
  story.wait_for_leader();
  EXPECT_EQ(story.client(damaged).ask({"GET", "key"}), "value-2");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
