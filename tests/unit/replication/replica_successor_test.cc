// Which node takes over when a leader hands over, and when it is told to campaign: 3.10.
#include <gtest/gtest.h>

#include "tests/unit/replication/lone_replica.h"

namespace kvorum::replication {
namespace {

using storage::NodeId;

// The leader is not told why: the node's disk is full, or its keyspace differs.
TEST(ReplicaSuccessorTest, AVoterThatDidNotTakeOverIsNotChosenNext) {
  LoneReplica leader = leader_of(3);
  for (const uint16_t id : {2, 3}) leader.step(id, LoneReplica::ack(1, at(1, 1)));
  ASSERT_EQ(leader->successor(), NodeId{2});
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  for (int i = 0; i < 3; ++i) {
    leader.pass(100);
    for (const uint16_t id : {2, 3}) leader.step(id, LoneReplica::ack(1, at(1, 1)));
  }
  ASSERT_FALSE(leader->transferring());
  EXPECT_EQ(leader->successor(), NodeId{3});
  EXPECT_EQ(leader->successor({NodeId{3}}), NodeId{2}) << "rather than nobody";
}

TEST(ReplicaSuccessorTest, AVoterRemembersAFailedTransferUntilItsTargetLeads) {
  LoneReplica voter(start_of(3));
  const auto campaigns = [&](uint64_t term) {
    Message request = LoneReplica::vote_request(term, at(0, 0));
    request.transfer = true;
    voter.step(2, request);
    voter.step(3, LoneReplica::append(term + 1, at(0, 0)));
  };
  uint64_t term = 0;
  for (const int64_t pause_ms : {10'000, 20'000, 40'000}) {
    campaigns(term += 2);
    voter.pass(pause_ms - 1);
    EXPECT_TRUE(voter->transfer_failed_lately(NodeId{2}));
    voter.pass(1);
    EXPECT_FALSE(voter->transfer_failed_lately(NodeId{2}));
  }
  campaigns(term += 2);
  voter.step(2, LoneReplica::append(term + 2, at(0, 0)));
  EXPECT_FALSE(voter->transfer_failed_lately(NodeId{2}));
}

TEST(ReplicaSuccessorTest, ReadsWithoutALeaseAreConfirmedBeforeTheNextAttempt) {
  LoneReplica leader = leader_of(3);
  const auto acknowledge = [&](uint16_t id, int64_t sent_us) {
    leader.step(id, LoneReplica::ack(1, at(1, 1), sent_us));
  };
  acknowledge(2, leader.now_us());
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  for (int i = 0; i < 3; ++i) {
    leader.pass(100);
    acknowledge(2, leader.now_us());
    acknowledge(3, leader.now_us());
  }
  ASSERT_FALSE(leader->transferring());
  leader.pass(10);
  const int64_t read_us = leader.now_us();
  leader.sent();
  ASSERT_TRUE(leader->transfer(NodeId{3}));
  const std::vector<Message> sent = leader.sent();
  EXPECT_EQ(sent.size(), 2u);
  for (const Message& message : sent) EXPECT_EQ(message.kind, MessageKind::kAppend);
  acknowledge(2, read_us);
  EXPECT_EQ(leader->reads_until_us(), read_us);
  EXPECT_EQ(leader.sent(MessageKind::kTimeoutNow).size(), 1u);
}

TEST(ReplicaSuccessorTest, ALaterLeadersTimeoutDoesNotProlongTheLease) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  const int64_t until_us = leader->reads_until_us();
  Membership later = leader->membership();
  later.election_timeout_ms = 10'000;
  leader->note_committed(later, storage::Lsn{5});
  EXPECT_EQ(leader->reads_until_us(), until_us);
  leader.pass(300);
  EXPECT_FALSE(leader->leading());
  EXPECT_EQ(leader->election_timeout_us(), 10'000'000);
}

TEST(ReplicaSuccessorTest, AVoterThatIsFarBehindIsNoSuccessor) {
  LoneReplica leader = leader_of(3);
  for (const uint16_t id : {2, 3}) leader.step(id, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 10'002));
  leader.persist();
  EXPECT_EQ(leader->readiness(NodeId{2}), Readiness::kReady) << "nobody has more";
  leader.step(3, LoneReplica::ack(1, at(1, 10'002)));
  EXPECT_EQ(leader->readiness(NodeId{2}), Readiness::kBehind);
  EXPECT_EQ(leader->successor(), NodeId{3});
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  EXPECT_EQ(leader->readiness(NodeId{2}), Readiness::kReady);
  leader->need_snapshot(NodeId{2});
  EXPECT_EQ(leader->readiness(NodeId{2}), Readiness::kAway);
  EXPECT_EQ(leader->successor({NodeId{3}}), NodeId{0});
}

}  // namespace
}  // namespace kvorum::replication
