// Leading, rule by rule. Section numbers are of Ongaro's dissertation.
#include <gtest/gtest.h>

#include "tests/unit/replication/lone_replica.h"
#include "tests/unit/replication/replica_group.h"

namespace kvorum::replication {
namespace {

using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::Term;

constexpr int64_t kNever = std::numeric_limits<int64_t>::min();

// --- Commit.

// 3.6.2 and figure 3.7.
TEST(ReplicaLeaderTest, ARecordOfAnOldTermIsNotCommittedByCounting) {
  LoneReplica leader = leader_of(3, {2, 2});
  ASSERT_EQ(leader->log().last(), at(3, 3));
  leader.step(2, LoneReplica::ack(3, at(2, 2)));
  EXPECT_EQ(leader->commit(), Position());
  EXPECT_FALSE(leader->settled());
  leader.step(2, LoneReplica::ack(3, at(3, 3)));
  EXPECT_EQ(leader->commit(), at(3, 3));
  EXPECT_TRUE(leader->settled());
}

TEST(ReplicaLeaderTest, ItsOwnDiskIsOneVoteAmongMany) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 2));
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  EXPECT_EQ(leader->commit(), at(1, 1)) << "on one disk";
  leader.step(3, LoneReplica::ack(1, at(1, 2)));
  EXPECT_EQ(leader->commit(), at(1, 2)) << "before its own";
  EXPECT_EQ(leader->durable(), at(1, 1));
}

TEST(ReplicaLeaderTest, AnAckThatIsRepeatedOrLateCountsOnce) {
  LoneReplica leader = leader_of(5);
  for (int i = 0; i < 3; ++i) leader.step(2, LoneReplica::ack(1, at(1, 1)));
  EXPECT_EQ(leader->commit(), Position());
  leader.step(2, LoneReplica::ack(1, {}));
  EXPECT_EQ(progress(leader, 2).match, at(1, 1));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  EXPECT_EQ(leader->commit(), at(1, 1));
}

TEST(ReplicaLeaderTest, AnAckCountsOnlyInItsTerm) {
  LoneReplica leader = leader_of(3, {1});
  leader.step(2, LoneReplica::ack(1, at(2, 2)));
  EXPECT_EQ(leader->commit(), Position());
}

TEST(ReplicaLeaderTest, AnAckOfWhatTheLeaderDoesNotHaveIsIgnored) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 9)));
  leader.step(2, LoneReplica::ack(1, at(0, 1)));
  EXPECT_EQ(progress(leader, 2).match, Position());
}

// docs/internals/replication.md, "Instances".
TEST(ReplicaLeaderTest, AnAckOfAnotherInstanceMovesOnlyItsProgress) {
  LoneReplica leader = leader_of(3);
  leader.step(2, instance_of(99), LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_EQ(progress(leader, 2).match, at(1, 1));
  EXPECT_EQ(leader->commit(), Position());
  EXPECT_EQ(leader->durable_on(2), Position());
  EXPECT_EQ(leader->reachable_voters(), 1u);
}

TEST(ReplicaLeaderTest, AnotherInstanceDoesNotInheritProgress) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  ASSERT_EQ(leader->durable_on(2), at(1, 1));
  leader.step(2, instance_of(99), LoneReplica::ack(1, {}));
  EXPECT_EQ(progress(leader, 2).match, Position());
  EXPECT_EQ(leader->durable_on(2), Position());
}

TEST(ReplicaLeaderTest, ALearnerGetsRecordsAndCountsInNoQuorum) {
  ReplicaStart start = start_of(4);
  start.membership.members[3].voter = false;
  LoneReplica leader(std::move(start));
  leader.win({2});
  EXPECT_TRUE(leader->shipment(NodeId{4}, kWideWindow).has_value());
  leader.step(4, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_EQ(progress(leader, 4).match, at(1, 1));
  EXPECT_EQ(leader->commit(), Position());
  EXPECT_EQ(leader->durable_on(2), Position());
  EXPECT_EQ(leader->reads_until_us(), kNever);
}

TEST(ReplicaLeaderTest, DurableOnCountsVotersAndThisOne) {
  LoneReplica leader = leader_of(5);
  leader->propose(at(1, 3));
  leader.step(2, LoneReplica::ack(1, at(1, 3)));
  leader.step(3, LoneReplica::ack(1, at(1, 2)));
  EXPECT_EQ(leader->durable_on(1), at(1, 3));
  EXPECT_EQ(leader->durable_on(2), at(1, 2));
  EXPECT_EQ(leader->durable_on(3), at(1, 1)) << "its own";
  EXPECT_EQ(leader->durable_on(4), Position());
  EXPECT_EQ(leader->durable_on(6), Position());
}

TEST(ReplicaLeaderTest, AFollowerThatLostAcknowledgedRecordsIsProbedAgain) {
  LoneReplica leader = leader_of(3);
  leader->propose(at(1, 4));
  ship(leader, 2, 9);
  leader.step(2, LoneReplica::ack(1, at(1, 4), 100));
  ASSERT_EQ(progress(leader, 2).match, at(1, 4));
  Message reject = LoneReplica::ack(1, at(1, 2), 100);
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  EXPECT_EQ(progress(leader, 2).match, at(1, 4)) << "older than the ack";
  reject.sent_us = 101;
  leader.step(2, reject);
  EXPECT_EQ(progress(leader, 2).match, Position());
  EXPECT_EQ(progress(leader, 2).next, Lsn{3});
}

// Damage took the end of its log, and with it a truncation: the records that this had cut off have
// come back.
TEST(ReplicaLeaderTest, AFollowerWhoseOldRecordsCameBackIsProbedAgain) {
  LoneReplica leader(start_of(3, {1, 1, 1}));
  leader.win({2});
  ship(leader, 2, 9);
  leader.step(2, LoneReplica::ack(2, at(2, 4), 100));
  ASSERT_EQ(progress(leader, 2).match, at(2, 4));
  Message reject = LoneReplica::ack(2, at(1, 4), 101);
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  EXPECT_EQ(progress(leader, 2).match, Position());
}

// --- Staying the leader.

// 6.2.
TEST(ReplicaLeaderTest, ALeaderThatHearsNoMajorityStepsDown) {
  LoneReplica leader = leader_of(5);
  for (int i = 0; i < 20; ++i) {
    leader.pass(50);
    leader.step(2, LoneReplica::ack(1, {}));
    leader.step(3, LoneReplica::ack(1, {}));
  }
  EXPECT_TRUE(leader->leading());
  for (int i = 0; i < 6; ++i) {
    leader.pass(50);
    leader.step(2, LoneReplica::ack(1, {}));
  }
  EXPECT_EQ(leader->role(), Role::kFollower);
  EXPECT_EQ(leader->leader(), NodeId{0});
}

TEST(ReplicaLeaderTest, ALeaderStepsDownFirstAfterALongPause) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  leader.pass(10'000);
  EXPECT_FALSE(leader->leading());
  EXPECT_EQ(leader->reads_until_us(), kNever);
}

// After a pause of this length the others may still have been waiting for the leader.
TEST(ReplicaLeaderTest, AfterAShortSleepALeaderReadsItsMessagesBeforeItStepsDown) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  const int64_t lease_us = leader->reads_until_us();
  leader.oversleep(590);
  EXPECT_TRUE(leader->leading());
  EXPECT_EQ(leader->reads_until_us(), lease_us) << "no lease gets longer";
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  for (int i = 0; i < 5; ++i) leader.pass(50);
  EXPECT_TRUE(leader->leading());
  leader.pass(100);
  EXPECT_FALSE(leader->leading()) << "silence that it has heard";

  LoneReplica paused = leader_of(3);
  paused.step(2, LoneReplica::ack(1, at(1, 1)));
  paused.oversleep(600);
  EXPECT_FALSE(paused->leading());
}

TEST(ReplicaLeaderTest, ReachableVotersAreThoseHeardOfWithinAnElectionTimeout) {
  LoneReplica leader = leader_of(3);
  EXPECT_EQ(leader->reachable_voters(), 2u) << "itself and who voted";
  leader.pass(200);
  leader.step(3, LoneReplica::ack(1, {}));
  leader.pass(150);
  EXPECT_EQ(leader->reachable_voters(), 2u);
  leader.step(2, LoneReplica::ack(1, {}));
  EXPECT_EQ(leader->reachable_voters(), 3u);
}

// --- Reads: 6.4.

TEST(ReplicaLeaderTest, TheLeaseCountsFromTheSendTimeOfTheHeartbeat) {
  LoneReplica leader = leader_of(3);
  const int64_t sent_us = leader.now_us();
  EXPECT_EQ(leader->reads_until_us(), kNever);
  leader.pass(100);
  leader.step(2, LoneReplica::ack(1, {}, sent_us));
  EXPECT_EQ(leader->reads_until_us(), kNever) << "nothing of its term is committed";
  leader.step(2, LoneReplica::ack(1, at(1, 1), sent_us));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000);
  leader.step(2, LoneReplica::ack(1, at(1, 1), sent_us - 50));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000) << "late";
  leader.step(3, LoneReplica::ack(1, {}, leader.now_us() + 1));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000) << "was never sent";
  leader.step(3, LoneReplica::ack(1, {}, sent_us + 90'000));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000) << "it may have a shorter timeout";
  leader.step(3, LoneReplica::ack(1, at(1, 1), sent_us + 90'000));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 330'000);
}

TEST(ReplicaLeaderTest, TheLeaseNeedsAMajority) {
  LoneReplica leader = leader_of(5);
  const int64_t sent_us = leader.now_us();
  leader.step(2, LoneReplica::ack(1, at(1, 1), sent_us));
  leader.step(3, LoneReplica::ack(1, at(1, 1), sent_us));
  leader.pass(100);
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000);
}

TEST(ReplicaLeaderTest, LearnersAndOtherInstancesDoNotExtendTheLease) {
  ReplicaStart start = start_of(4);
  start.membership.members[3].voter = false;
  LoneReplica leader(std::move(start));
  leader.win({2});
  const int64_t sent_us = leader.now_us();
  leader.step(2, LoneReplica::ack(1, at(1, 1), sent_us));
  leader.pass(100);
  leader.step(4, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  leader.step(3, instance_of(99), LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_EQ(leader->reads_until_us(), sent_us + 240'000);
}

TEST(ReplicaLeaderTest, AfterTimeoutNowThereIsNoLeaseInThatTerm) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  ASSERT_GT(leader->reads_until_us(), leader.now_us());
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  EXPECT_EQ(leader.sent(MessageKind::kTimeoutNow).size(), 1u);
  EXPECT_EQ(leader->reads_until_us(), leader.now_us());
  const int64_t sent_us = leader.now_us() + 5000;
  leader.pass(10);
  leader.step(3, LoneReplica::ack(1, at(1, 1), sent_us));
  EXPECT_EQ(leader->reads_until_us(), sent_us) << "read index";
}

TEST(ReplicaLeaderTest, WithoutALeaseAReadNeedsAHeartbeatSentAfterIt) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  ASSERT_TRUE(leader->lease_covers(leader.now_us()));
  leader->set_lease_based_reads(false);
  EXPECT_FALSE(leader->lease_covers(leader.now_us()));
  // The clock stands still: neither read is confirmed by what was sent before it.
  const int64_t first_us = leader->confirm_leadership(leader.now_us());
  EXPECT_GT(first_us, leader->reads_until_us());
  EXPECT_EQ(leader->confirm_leadership(leader.now_us()), first_us) << "one round for both";
  const std::vector<Message> round = leader.sent(MessageKind::kAppend);
  ASSERT_EQ(round.size(), 2u);
  const int64_t second_us = leader->confirm_leadership(leader.now_us());
  leader.step(3, LoneReplica::ack(1, at(1, 1), round[0].sent_us));
  EXPECT_GE(leader->reads_until_us(), first_us);
  EXPECT_LT(leader->reads_until_us(), second_us);
  leader->set_lease_based_reads(true);
  EXPECT_TRUE(leader->lease_covers(leader.now_us()));
}

TEST(ReplicaLeaderTest, TheOnlyVoterAlwaysHasTheLease) {
  LoneReplica alone(start_of(1));
  alone.pass(1);
  alone.lead();
  EXPECT_TRUE(alone->settled());
  EXPECT_GT(alone->reads_until_us(), alone.now_us());
}

TEST(ReplicaLeaderTest, ConfirmingSendsHeartbeatsAtOnce) {
  LoneReplica leader = leader_of(3);
  leader.sent();
  EXPECT_FALSE(leader->has_ready());
  leader->confirm_leadership(leader.now_us());
  EXPECT_EQ(leader.sent(MessageKind::kAppend).size(), 2u);
}

TEST(ReplicaLeaderTest, ReadsShareTheNextRoundUnlessTheFollowersAreFar) {
  for (const int64_t round_ms : {0, 1}) {
    LoneReplica leader = leader_of(3);
    const int64_t sent_us = leader.now_us();
    leader.sent();
    leader.pass(round_ms);
    leader.step(2, LoneReplica::ack(1, at(1, 1), sent_us));
    leader.sent();
    leader->confirm_leadership(leader.now_us());
    const std::vector<Message> first = leader.sent(MessageKind::kAppend);
    ASSERT_EQ(first.size(), 2u);
    const int64_t later_us = leader->confirm_leadership(leader.now_us());
    EXPECT_GT(later_us, first[0].sent_us);
    EXPECT_EQ(leader.sent(MessageKind::kAppend).size(), round_ms == 0 ? 0u : 2u);
    leader.step(2, LoneReplica::ack(1, at(1, 1), first[0].sent_us));
    EXPECT_EQ(leader.sent(MessageKind::kAppend).size(), round_ms == 0 ? 2u : 0u);
  }
}

TEST(ReplicaLeaderTest, ARoundForReadsGoesToOneNearVoterUntilThatIsLate) {
  ReplicaStart start = start_of(3);
  start.commit_news_delay_us = 1000;
  LoneReplica leader(start);
  leader.win({2});
  leader.sent();
  for (const uint16_t id : {2, 3}) leader.step(id, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  leader.pass(1);
  leader.sent();
  const auto round = [&] {
    std::vector<uint16_t> asked;
    for (const Message& each : leader.sent(MessageKind::kAppend)) asked.push_back(each.to.value());
    return asked;
  };
  const int64_t read_us = leader->confirm_leadership(leader.now_us());
  EXPECT_EQ(round(), std::vector<uint16_t>{2});
  EXPECT_TRUE(leader->read_round_pending());
  leader.pass(2);
  EXPECT_EQ(round(), (std::vector<uint16_t>{2, 3}));
  EXPECT_FALSE(leader->read_round_pending());
  leader.step(3, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_GE(leader->reads_until_us(), read_us);
  leader->confirm_leadership(leader.now_us());
  EXPECT_EQ(round(), std::vector<uint16_t>{3});
}

TEST(ReplicaLeaderTest, OnlyABoundVoterOfThreeIsAMajorityWithTheLeader) {
  LoneReplica leader = leader_of(3);
  EXPECT_FALSE(leader->is_majority_with(NodeId{2}, instance_of(2))) << "it has committed nothing";
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_TRUE(leader->is_majority_with(NodeId{2}, instance_of(2)));
  EXPECT_FALSE(leader->is_majority_with(NodeId{2}, instance_of(9)));
  EXPECT_FALSE(leader->is_majority_with(NodeId{4}, instance_of(4)));
}

// --- Handing over: 3.10.

TEST(ReplicaLeaderTest, TimeoutNowWaitsUntilTheTargetHasEverything) {
  LoneReplica leader = leader_of(3);
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty());
  EXPECT_TRUE(leader->transferring());
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  EXPECT_EQ(leader.sent(MessageKind::kTimeoutNow).size(), 1u);
}

TEST(ReplicaLeaderTest, ATransferIsGivenUpAfterAnElectionTimeout) {
  LoneReplica leader = leader_of(3);
  leader->transfer(NodeId{2});
  for (int i = 0; i < 3; ++i) {
    leader.pass(100);
    leader.step(3, LoneReplica::ack(1, {}));
  }
  EXPECT_TRUE(leader->leading());
  EXPECT_FALSE(leader->transferring());
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty());
}

TEST(ReplicaLeaderTest, AHurriedTransferDoesNotWaitForTheTarget) {
  LoneReplica leader = leader_of(3);
  leader->hurry_transfer();
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty()) << "no transfer is under way";
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  EXPECT_FALSE(leader->transfer_announced());
  leader->hurry_transfer();
  EXPECT_TRUE(leader->transfer_announced());
  EXPECT_EQ(leader.sent(MessageKind::kTimeoutNow).size(), 1u);
  leader->hurry_transfer();
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty()) << "once is enough";
}

TEST(ReplicaLeaderTest, AnAbortedTransferSendsNothing) {
  LoneReplica leader = leader_of(3);
  ASSERT_TRUE(leader->transfer(NodeId{2}));
  leader->abort_transfer();
  EXPECT_FALSE(leader->transferring());
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty());
  EXPECT_TRUE(leader->leading());
}

TEST(ReplicaLeaderTest, TheMostUpToDateVoterIsChosen) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, {}));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  EXPECT_EQ(leader->successor(), NodeId{3});
  EXPECT_EQ(leader->successor({NodeId{3}}), NodeId{2});
  EXPECT_FALSE(leader->transfer(NodeId{9}));
  EXPECT_FALSE(leader->transfer(NodeId{1}));
}

TEST(ReplicaLeaderTest, ALostTailEndsTheLeadership) {
  LoneReplica leader = leader_of(3);
  leader->propose(at(1, 3));
  leader.step(2, LoneReplica::ack(1, at(1, 3)));
  leader.step(3, LoneReplica::ack(1, at(1, 3)));
  ASSERT_EQ(leader->commit(), at(1, 3)) << "on the others' disks";
  leader->lost_tail(at(1, 1));
  EXPECT_EQ(leader->role(), Role::kFollower);
  EXPECT_EQ(leader->log().last(), at(1, 1));
  EXPECT_EQ(leader->commit(), at(1, 1));
}

// The other node may have the lost records: other records in their place need a new term.
TEST(ReplicaLeaderTest, LosingTheRecordThatMadeItTheOnlyMemberEndsTheLeadershipToo) {
  LoneReplica leader = leader_of(2);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  ASSERT_TRUE(leader->settled());
  leader->propose(at(1, 2));
  Membership alone = leader->membership();
  alone.members.pop_back();
  leader->propose(at(1, 3), &alone);
  leader->lost_tail(at(1, 1));
  EXPECT_FALSE(leader->leading());
  EXPECT_EQ(leader->membership().members.size(), 2u);
}

TEST(ReplicaLeaderTest, TheOnlyMemberGoesOnAfterALostTail) {
  LoneReplica leader = leader_of(2);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  Membership alone = leader->membership();
  alone.members.pop_back();
  leader->propose(at(1, 2), &alone);
  leader->propose(at(1, 3));
  leader->lost_tail(at(1, 2));
  EXPECT_TRUE(leader->leading());
}

// --- Membership: 4.1 and 4.2.

Membership without(const Membership& membership, std::vector<uint16_t> ids) {
  Membership changed = membership;
  for (const uint16_t id : ids) changed.members[id - 1].voter = false;
  return changed;
}

TEST(ReplicaLeaderTest, AMembershipIsInForceWhenItIsProposed) {
  LoneReplica leader = leader_of(4);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  ASSERT_TRUE(leader->settled());
  const Membership smaller = without(leader->membership(), {4});
  leader->propose(at(1, 2), &smaller);
  leader.persist();
  EXPECT_TRUE(leader->ready().membership_changed);
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  EXPECT_EQ(leader->commit(), at(1, 2)) << "two of three";
}

// If the power failed now, perhaps no node would know that node 3 is a voter.
TEST(ReplicaLeaderTest, AMembershipCommitsNothingBeforeItIsOnTheLeadersDisk) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  const Membership smaller = without(leader->membership(), {3});
  leader->propose(at(1, 2), &smaller);
  leader.persist();
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  leader->propose(at(1, 3));
  leader.persist();
  leader.step(3, LoneReplica::ack(1, at(1, 3)));
  ASSERT_EQ(leader->commit(), at(1, 2)) << "only node 3 has more";
  const Membership larger = start_of(3).membership;
  leader->propose(at(1, 4), &larger);
  leader.step(3, LoneReplica::ack(1, at(1, 3)));
  EXPECT_EQ(leader->commit(), at(1, 2));
  leader.persist();
  EXPECT_EQ(leader->commit(), at(1, 3));
}

TEST(ReplicaLeaderTest, ARemovedLeaderStepsDownWhenThatIsCommitted) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  const Membership smaller = without(leader->membership(), {1});
  leader->propose(at(1, 2), &smaller);
  leader.persist();
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  EXPECT_TRUE(leader->leading()) << "it does not count itself";
  leader.sent();
  leader.step(3, LoneReplica::ack(1, at(1, 2)));
  leader.pass(0);
  const Ready ready = leader->ready();
  EXPECT_EQ(ready.commit, at(1, 2));
  EXPECT_FALSE(ready.role_changed) << "the driver has to answer for that commit first";
  leader.pass(0);
  EXPECT_FALSE(leader->leading());
}

TEST(ReplicaLeaderTest, ARemovedLeaderHandsOverToTheMostUpToDateVoter) {
  LoneReplica leader = leader_of(4);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  Membership smaller = leader->membership();
  smaller.members.erase(smaller.members.begin());
  leader->propose(at(1, 2), &smaller);
  leader->propose(at(1, 3));
  leader.persist();
  leader.step(2, LoneReplica::ack(1, at(1, 2)));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty()) << "not committed";
  leader.step(4, LoneReplica::ack(1, at(1, 3)));
  EXPECT_TRUE(leader.sent(MessageKind::kTimeoutNow).empty()) << "the last record is not committed";
  leader.step(3, LoneReplica::ack(1, at(1, 3)));
  leader.sent();
  leader.pass(0);
  EXPECT_FALSE(leader->leading());
  const std::vector<Message> told = leader.sent(MessageKind::kTimeoutNow);
  ASSERT_EQ(told.size(), 1u);
  EXPECT_EQ(told[0].to, NodeId{3}) << "node 2 lacks a record";
}

TEST(ReplicaLeaderDeathTest, AMembershipChangesOneVoterAtATimeInASettledTerm) {
  LoneReplica leader = leader_of(5);
  const Membership one = without(leader->membership(), {5});
  const Membership two = without(leader->membership(), {4, 5});
  Membership rebound = leader->membership();
  rebound.members[4].instance = instance_of(99);
  EXPECT_DEATH(leader->propose(at(1, 2), &one), "before a record of the term is committed");
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  EXPECT_DEATH(leader->propose(at(1, 2), &two), "more than one voter");
  EXPECT_DEATH(leader->propose(at(1, 2), &rebound), "more than one voter");
  leader->propose(at(1, 2), &one);
  EXPECT_DEATH(leader->propose(at(1, 3), &one), "two memberships");
}

}  // namespace
}  // namespace kvorum::replication
