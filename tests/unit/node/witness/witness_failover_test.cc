// Any one of two data nodes and a witness may fail.
#include "tests/unit/node/witness_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr int64_t kTimeoutMs = 300;  // election-timeout-ms

class WitnessFailoverTest : public WitnessFixture {
 protected:
  // `other` hears nothing more, but its connections stay.
  void let_other_lag() { held.emplace_back(leads->id, other->id); }
  void kill_leader() {
    kill(*leads);
    heal();
  }
};

TEST_F(WitnessFailoverTest, WritesGoOnWithoutEitherFollower) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  for (Member* follower : {other, witness}) {
    kill(*follower);
    EXPECT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
    open(*follower);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
}

TEST_F(WitnessFailoverTest, ADataNodeThatHasEverythingIsElectedAtOnce) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  write_keys(0, 3);
  run_ms(100);
  const storage::Term term = cluster_of(*other->node).term();
  kill_leader();
  EXPECT_LE(ms_until_leading(*other), kTimeoutMs + 20);
  EXPECT_EQ(cluster_of(*other->node).term(), term.next());
}

TEST_F(WitnessFailoverTest, TheWitnessGivesALaggingDataNodeTheAnsweredWrites) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  let_other_lag();
  write_keys(0, 3);
  kill_leader();
  TestClient& at_witness = send(*witness, {{"GET", "key2"}});
  TestClient& at_other = send(*other, {{"INCR", "count"}});
  EXPECT_LE(ms_until_leading(*other), kTimeoutMs + 50);
  EXPECT_TRUE(has_logged(*witness, "this witness is the caretaker"));
  EXPECT_EQ(all_replies(at_witness), bulk(value_of(2)));
  EXPECT_EQ(all_replies(at_other), ":1\r\n");
}

TEST_F(WitnessFailoverTest, AfterALongAbsenceTheDataNodeGetsTheWitnessesSnapshot) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  kill(*other);
  write_keys(0, 600);
  ASSERT_GT(witness->node->log().wal().oldest_lsn(), storage::Lsn{100});
  const storage::Digest digest = leads->node->keyspace().digest();
  kill_leader();
  open(*other);
  ms_until_leading(*other);
  EXPECT_TRUE(has_logged(*witness, "sending node"));
  EXPECT_EQ(other->node->keyspace().digest(), digest);
  EXPECT_EQ(say(*witness, {"DBSIZE"}), ":600\r\n");
}

TEST_F(WitnessFailoverTest, ATransferFromTheDeadLeaderDelaysNobody) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  kill(*other);
  write_keys(0, 600);
  open(*other);
  ASSERT_TRUE(wait_for([&] { return other->node->loaded(); }));
  other->background_stuck = true;
  ASSERT_TRUE(wait_for([&] { return cluster_of(*other->node).snapshots().receiving(); }));
  run_ms(kTimeoutMs);
  kill_leader();
  other->background_stuck = false;
  EXPECT_LE(ms_until_leading(*other), kTimeoutMs + 150);
}

TEST_F(WitnessFailoverTest, AWitnessCampaignsWhileItFetchesASnapshot) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  witness->background_stuck = true;
  const auto fetches = [&] {
    return cluster_of(*witness->node).snapshots().received().total_bytes;
  };
  for (int i = 0; i < 1000 && fetches() == 0; ++i) write_keys(i, i + 1);
  ASSERT_GT(fetches(), 0u);
  let_other_lag();
  write_keys(0, 1);
  kill_leader();
  EXPECT_LE(ms_until_leading(*other), kTimeoutMs + 50);
}

TEST_F(WitnessFailoverTest, ACaretakerIsNobodysLeader) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  let_other_lag();
  write_keys(0, 1);
  kill_leader();
  Cluster& caretaker = cluster_of(*witness->node);
  // Turn by turn, so that the data node's disk hangs as soon as it has voted.
  for (int ms = 0; ms < 2 * kTimeoutMs && !caretaker.is_caretaker(); ++ms) {
    for (Member* member : alive()) {
      member->host.monotonic_now_us += 1000;
      member->node->tick();
    }
    pump();
  }
  other->disk_stuck = true;
  run_ms(10 * kTimeoutMs);
  ASSERT_TRUE(caretaker.is_caretaker());
  for (Member* member : {other, witness}) {
    EXPECT_EQ(cluster_of(*member->node).leader(), storage::kNobody);
    EXPECT_THAT(say(*member, {"SET", "k", "v"}),
                StartsWith("-CLUSTERDOWN The cluster has no leader until its witness, node 3,"));
    EXPECT_EQ(say(*member, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "test"}), "*-1\r\n");
  }
  EXPECT_THAT(say(*witness, {"INFO", "quorum"}), HasSubstr("node_role:caretaker"));
  other->disk_stuck = false;
  ms_until_leading(*other);
}

TEST_F(WitnessFailoverTest, APriorityOfZeroDoesNotKeepTheLastDataNodeFromLeading) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  set(*other, "replica-priority", "0");
  set(*witness, "replica-priority", "1");
  run_ms(5000);
  EXPECT_EQ(leader(), leads);
  let_other_lag();
  write_keys(0, 1);
  kill_leader();
  EXPECT_LE(ms_until_leading(*other), kTimeoutMs + 50);
}

TEST_F(WitnessFailoverTest, NoHandOverChoosesTheWitness) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  EXPECT_EQ(say(*leads, {"FAILOVER", "TO", "127.0.0.1", "7003"}),
            "-ERR FAILOVER target is a witness, which cannot lead.\r\n");
  EXPECT_THAT(say(*witness, {"REPLICAOF", "NO", "ONE"}), HasSubstr("it is a witness"));
  kill(*other);
  run_ms(2 * kTimeoutMs);
  EXPECT_THAT(say(*leads, {"FAILOVER"}), StartsWith("-ERR FAILOVER requires a replica"));
  EXPECT_THAT(say(*witness, {"SENTINEL", "FAILOVER", "test"}), StartsWith("-NOGOODSLAVE"));
}

TEST_F(WitnessFailoverTest, ALeaderThatRemovesItselfHandsOverToTheDataNode) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  EXPECT_EQ(say(*leads, {"MEMBER", "REMOVE", std::to_string(leads->id.value())}), "+OK\r\n");
  EXPECT_LE(ms_until_leading(*other), 50);
  EXPECT_EQ(say(*other, {"MEMBER", "REMOVE", std::to_string(other->id.value())}),
            "-ERR it is the last voter that is not a witness\r\n");
}

}  // namespace
}  // namespace kvorum::server
