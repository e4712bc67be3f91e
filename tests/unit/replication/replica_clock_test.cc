// How the leader learns what the voters' clocks show, and how followers learn the cluster's time of
// day. How that is computed: cluster_time_test.cc.
#include <gtest/gtest.h>

#include "tests/unit/replication/lone_replica.h"

namespace kvorum::replication {
namespace {

using storage::NodeId;

constexpr int64_t kOneHour = 3'600'000'000;

Message with_clock(Message message, int64_t wall_us) {
  message.wall_us = wall_us;
  return message;
}

// Answers the newest heartbeat; the clock of `from` is this far ahead of the leader's monotonic
// one.
void answer(LoneReplica& leader, uint16_t from, int64_t ahead_us) {
  const Message ack = LoneReplica::ack(leader->term().value(), {}, leader.now_us());
  leader.step(from, with_clock(ack, leader.now_us() + ahead_us));
}

// The start of one of three nodes in a cluster whose voters tell candidates the time of day.
ReplicaStart told_start() {
  ReplicaStart start = start_of(3);
  return start;
}

// How far the cluster's time of day is from the monotonic clock.
int64_t time_of(LoneReplica& replica) { return replica->time().now_us() - replica.now_us(); }

TEST(ReplicaClockTest, ALeaderFollowsMostVotersClocksAndNotItsOwn) {
  LoneReplica leader = leader_of(3);
  for (int i = 0; i < 20; ++i) {
    leader.set_wall_clock(i % 2 == 0 ? kOneHour : -kOneHour);
    answer(leader, 2, 0);
    answer(leader, 3, 0);
    leader.pass(50);
    EXPECT_TRUE(leader->leading());
    EXPECT_EQ(time_of(leader), 0);
  }
}

TEST(ReplicaClockTest, HeartbeatsSayTheTimeOfDayNotTheLeadersClock) {
  LoneReplica leader = leader_of(3);
  answer(leader, 2, 0);
  answer(leader, 3, 0);
  leader.set_wall_clock(kOneHour);
  leader.pass(50);
  for (const Message& heartbeat : leader.sent(MessageKind::kAppend)) {
    EXPECT_EQ(heartbeat.wall_us, leader.now_us());
  }
}

TEST(ReplicaClockTest, LearnersAndOtherDirectoriesOfVotersAreNotAsked) {
  ReplicaStart start = start_of(3);
  start.membership.members.push_back({NodeId{4}, "n", instance_of(4), false});
  LoneReplica leader(std::move(start));
  leader.win({2});
  answer(leader, 2, 0);
  answer(leader, 4, kOneHour);
  const Message ack = LoneReplica::ack(leader->term().value(), {}, leader.now_us());
  leader.step(3, instance_of(33), with_clock(ack, leader.now_us() + kOneHour));
  leader.pass(1);
  EXPECT_EQ(time_of(leader), 0);
  EXPECT_EQ(leader->time().wall_ahead_us(NodeId{3}), 0);
  EXPECT_EQ(leader->time().wall_ahead_us(NodeId{4}), 0);
}

TEST(ReplicaClockTest, AFollowerGoesOnWithTheLeadersTimeAndTakesItAlongWhenItLeads) {
  LoneReplica replica(start_of(3));
  replica.set_wall_clock(kOneHour);
  EXPECT_FALSE(replica->time().known());
  replica.step(2, with_clock(LoneReplica::append(1, {}), replica.now_us()));
  EXPECT_TRUE(replica->time().known());
  EXPECT_EQ(time_of(replica), 0);
  replica.win({3});
  ASSERT_TRUE(replica->leading());
  EXPECT_EQ(time_of(replica), 0) << "though of the two clocks that it has heard one is its own";
}

// The candidate has just started with a wrong clock, or its machine was suspended, so that both its
// clocks stood still. The third node is away, and no third clock says which of the two is right.
TEST(ReplicaClockTest, AVoterThatRemembersTheTimeTellsItToTheNextLeader) {
  for (const bool remembers_too : {false, true}) {
    LoneReplica candidate(told_start());
    if (remembers_too) {
      candidate.step(2, with_clock(LoneReplica::append(1, {}), candidate.now_us() - kOneHour));
    }
    candidate.set_wall_clock(-kOneHour);
    candidate.campaign({2});
    Message vote = LoneReplica::vote(candidate->term(), candidate.attempt());
    vote.time_us = candidate.now_us();
    candidate.step(2, with_clock(vote, candidate.now_us()));
    candidate.lead();
    ASSERT_TRUE(candidate->leading());
    EXPECT_TRUE(candidate->time().known());
    EXPECT_EQ(time_of(candidate), 0);
  }
}

TEST(ReplicaClockTest, AVoterTellsACandidateTheTime) {
  LoneReplica voter(start_of(3));
  voter.pass(1);
  voter.step(2, with_clock(LoneReplica::append(1, {}), voter.now_us() + kOneHour));
  voter.pass(1000);
  voter.sent();
  voter.step(3, LoneReplica::vote_request(2, {}));
  const std::vector<Message> replies = voter.sent(MessageKind::kVoteReply);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].time_us, voter.now_us() + kOneHour);
}

TEST(ReplicaClockTest, TheTimeInAnAppendWithRecordsIsIgnored) {
  LoneReplica replica(start_of(3));
  replica.pass(1);
  replica.step(2, with_clock(LoneReplica::append(1, {}), replica.now_us()));
  replica.pass(2000);
  replica.step(2, with_clock(LoneReplica::append(1, {}, {1}), replica.now_us() - 1'500'000));
  EXPECT_EQ(time_of(replica), 0);
}

TEST(ReplicaClockTest, ALeaderThatDoesNotKnowTheTimeDoesNotSayIt) {
  LoneReplica leader(start_of(3));
  leader.set_wall_clock(kOneHour);
  leader.campaign({2});
  leader.step(2, with_clock(LoneReplica::vote(leader->term(), leader.attempt()), leader.now_us()));
  leader.lead();
  ASSERT_TRUE(leader->leading());
  EXPECT_FALSE(leader->time().known()) << "two clocks, an hour apart";
  leader.pass(60);
  for (const Message& heartbeat : leader.sent(MessageKind::kAppend)) {
    EXPECT_EQ(heartbeat.wall_us, 0);
  }
  answer(leader, 2, 0);
  answer(leader, 3, 0);
  leader.pass(1);
  EXPECT_TRUE(leader->time().known());
  EXPECT_EQ(time_of(leader), 0);
}

}  // namespace
}  // namespace kvorum::replication
