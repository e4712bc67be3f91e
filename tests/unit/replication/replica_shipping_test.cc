// What a leader sends its followers, and when it sends it again.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "tests/unit/replication/lone_replica.h"
#include "tests/unit/replication/replica_group.h"

namespace kvorum::replication {
namespace {

using storage::Lsn;
using storage::NodeId;
using storage::Position;
using State = Progress::State;

TEST(ReplicaShippingTest, ProbesWithOneMessageUntilTheLogsMatch) {
  LoneReplica leader = leader_of(3, {1, 1, 1});
  EXPECT_EQ(ship(leader, 2), 1u);
  leader->propose(at(2, 9));
  EXPECT_EQ(ship(leader, 2), 0u);
  leader.step(2, LoneReplica::ack(2, at(2, 4)));
  EXPECT_EQ(progress(leader, 2).state, State::kReplicate);
  EXPECT_EQ(ship(leader, 2), 5u);
}

// The appends without records to node 2 that ask how far it is.
std::vector<Message> questions(LoneReplica& leader) {
  std::vector<Message> found = leader.sent(MessageKind::kAppend);
  std::erase_if(found, [](const Message& m) { return !m.in_order || m.to != NodeId{2}; });
  return found;
}

TEST(ReplicaShippingTest, AProbeWithoutAnAnswerIsAskedAboutAfterAHeartbeat) {
  LoneReplica leader = leader_of(3);
  EXPECT_EQ(ship(leader, 2), 1u);
  leader.pass(10);
  EXPECT_TRUE(questions(leader).empty());
  leader.pass(50);
  EXPECT_EQ(questions(leader).size(), 1u);
  EXPECT_EQ(ship(leader, 2), 0u);
  Message reject = LoneReplica::ack(1, {}, leader.now_us() - 1);
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 0u) << "of an earlier message";
  reject.sent_us = leader.now_us();
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 1u);
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 0u) << "again";
}

TEST(ReplicaShippingTest, ARejectionGoesBackByAWholeTerm) {
  LoneReplica leader = leader_of(3, {1, 1, 3, 3, 3});
  Message reject = LoneReplica::ack(4, at(2, 4));
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  EXPECT_EQ(progress(leader, 2).next, Lsn{3}) << "our newest record of a term up to 2 is 1.2";
  EXPECT_EQ(leader->shipment(NodeId{2}, kWideWindow)->previous, at(1, 2));
}

TEST(ReplicaShippingTest, TheWindowIsBoundedInBytes) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 2000));
  EXPECT_EQ(ship(leader, 2, 1, 3 * kRecordBytes), 3u);
  leader.step(2, LoneReplica::ack(1, at(1, 3)));
  EXPECT_EQ(progress(leader, 2).inflight_bytes, kRecordBytes);
  EXPECT_EQ(ship(leader, 2, 5, 3 * kRecordBytes), 1u);
  EXPECT_EQ(ship(leader, 2, 1, 1006 * kRecordBytes), 1000u) << "not in messages";
  EXPECT_EQ(progress(leader, 3).inflight_bytes, 0u) << "the other one is another matter";
}

TEST(ReplicaShippingTest, ALostLinkGoesBackToWhatIsAcknowledged) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 5));
  ship(leader, 2);
  leader->link_lost(NodeId{2});
  EXPECT_EQ(progress(leader, 2).next, Lsn{2});
  EXPECT_EQ(progress(leader, 2).inflight.size(), 0u);
}

// The follower may be receiving or writing a long record.
TEST(ReplicaShippingTest, AWindowThatDoesNotMoveIsAskedAboutAndNotShippedAgain) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 3));
  EXPECT_EQ(ship(leader, 2), 2u);
  for (int i = 1; i <= 24; ++i) {
    leader.pass(50);
    const std::vector<Message> asked = questions(leader);
    ASSERT_EQ(asked.size(), i % 6 == 0 ? 1u : 0u) << "once in an election timeout";
    for (const Message& question : asked) EXPECT_EQ(question.position, at(1, 3)) << "the last one";
    leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
    EXPECT_EQ(ship(leader, 2), 0u);
  }
}

// The follower's answers take longer than a heartbeat, so each comes after the next question.
TEST(ReplicaShippingTest, RecordsThatADistantFollowerDroppedAreSentAgain) {
  LoneReplica leader = leader_of(3);
  Message reject = LoneReplica::ack(1, {}, leader.now_us());
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  leader->propose(at(1, 3));
  EXPECT_EQ(ship(leader, 2), 1u) << "it is probed";
  leader.pass(50);
  ASSERT_EQ(questions(leader).size(), 1u);
  reject.sent_us = leader.now_us();
  leader.pass(50);
  ASSERT_EQ(questions(leader).size(), 1u);
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 1u);
}

TEST(ReplicaShippingTest, LostRecordsAreSentAgain) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  leader->propose(at(1, 3));
  EXPECT_EQ(ship(leader, 2), 2u);
  Message reject = LoneReplica::ack(1, at(1, 2));
  reject.kind = MessageKind::kReject;
  leader.step(2, reject);
  ASSERT_TRUE(leader->shipment(NodeId{2}, kWideWindow).has_value());
  EXPECT_EQ(leader->shipment(NodeId{2}, kWideWindow)->first, Lsn{3});
}

// Each message after a lost one is rejected, and a heartbeat may come between two rejections.
TEST(ReplicaShippingTest, ALateRejectionAfterAHeartbeatsAnswerResendsNothing) {
  LoneReplica leader = leader_of(3);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  for (int i = 0; i < 3; ++i) leader.propose();
  EXPECT_EQ(ship(leader, 2), 3u);
  Message reject = LoneReplica::ack(1, at(1, 1), leader.now_us());
  reject.kind = MessageKind::kReject;
  leader.pass(10);
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 1u) << "the lost one";
  leader.step(2, LoneReplica::ack(1, at(1, 1), leader.now_us()));
  EXPECT_EQ(ship(leader, 2), 2u) << "and those after it";
  leader.step(2, reject);
  EXPECT_EQ(ship(leader, 2), 0u);
}

// How many messages on their way to node `id` have records that follow `previous`.
size_t on_their_way(ReplicaGroup& group, uint16_t id, Position previous) {
  return static_cast<size_t>(
      std::count_if(group.network().begin(), group.network().end(), [&](const Packet& packet) {
        return packet.message.to == NodeId{id} && packet.message.position == previous &&
               !packet.records.empty();
      }));
}

// Delivers the first message of this kind from `from` to `to` for which `fits`.
void deliver_first(ReplicaGroup& group, uint16_t from, uint16_t to,
                   const std::function<bool(const Packet&)>& fits) {
  for (size_t i = 0; i < group.network().size(); ++i) {
    const Packet& packet = group.network()[i];
    if (packet.message.from != NodeId{from} || packet.message.to != NodeId{to}) continue;
    if (fits(packet)) return group.deliver(i);
  }
  FAIL() << "no such message";
}

TEST(ReplicaShippingTest, ARejectionNamesItsAppendThoughAHeartbeatOvertookIt) {
  ReplicaGroup group({.batch = 1});
  const uint16_t leader = group.settle();
  ASSERT_NE(leader, 0);
  const uint16_t follower = leader == 1 ? 2 : 1;
  group.deliver_all();
  const Position before = group.replica(leader).log().last();
  const auto after = [&](uint64_t records) {
    return [=](const Packet& packet) {
      return !packet.records.empty() &&
             packet.message.position.lsn.value() == before.lsn.value() + records;
    };
  };
  const auto rejects = [](const Packet& packet) {
    return packet.message.kind == MessageKind::kReject;
  };
  for (const char* record : {"lost", "short", "long"}) group.propose(leader, record);
  std::erase_if(group.network(), [&](const Packet& packet) {
    return packet.message.to == NodeId{follower} && after(0)(packet);
  });
  deliver_first(group, leader, follower, after(1));
  deliver_first(group, follower, leader, rejects);
  ASSERT_EQ(on_their_way(group, follower, before), 1u) << "once more";

  group.tick(0, 60);
  deliver_first(group, leader, follower, [](const Packet& packet) {
    return packet.records.empty() && !packet.message.in_order && packet.message.sent_us != 0;
  });
  deliver_first(group, leader, follower, after(2));
  deliver_first(group, follower, leader, rejects);
  EXPECT_EQ(on_their_way(group, follower, before), 1u);
}

TEST(ReplicaShippingTest, AFollowerBehindTheLogsBeginningNeedsASnapshot) {
  LoneReplica leader = leader_of(3);
  leader->propose(at(1, 9));
  leader.persist();
  leader.step(2, LoneReplica::ack(1, at(1, 9)));
  leader->compacted(Lsn{6});
  Message reject = LoneReplica::ack(1, {});
  reject.kind = MessageKind::kReject;
  leader.step(3, reject);
  EXPECT_EQ(progress(leader, 3).state, State::kSnapshot);
  EXPECT_FALSE(leader->shipment(NodeId{3}, kWideWindow).has_value());
  leader->link_lost(NodeId{3});
  EXPECT_EQ(progress(leader, 3).state, State::kSnapshot);
  leader->snapshot_done(NodeId{3}, false, {});
  EXPECT_EQ(progress(leader, 3).state, State::kSnapshot) << "there is no other way";
  leader->snapshot_done(NodeId{3}, true, at(1, 7));
  EXPECT_EQ(leader->shipment(NodeId{3}, kWideWindow)->previous, at(1, 7));
}

TEST(ReplicaShippingTest, RecordsThatAreGoneMeanASnapshot) {
  LoneReplica leader = leader_of(3);
  leader->need_snapshot(NodeId{3});
  EXPECT_FALSE(leader->shipment(NodeId{3}, kWideWindow).has_value());
  leader->snapshot_done(NodeId{3}, false, {});
  EXPECT_EQ(progress(leader, 3).state, State::kProbe);
}

TEST(ReplicaShippingTest, ACommitIsToldToThoseWhoHaveEverything) {
  LoneReplica leader = leader_of(3);
  ship(leader, 2);
  leader.step(2, LoneReplica::ack(1, at(1, 1)));
  const auto news = leader.sent(MessageKind::kAppend);
  ASSERT_EQ(news.size(), 1u);
  EXPECT_EQ(news[0].to, NodeId{2});
  EXPECT_EQ(news[0].commit, Lsn{1});
  EXPECT_EQ(news[0].sent_us, 0);
}

TEST(ReplicaShippingTest, AHeartbeatClaimsOnlyWhatMatches) {
  LoneReplica leader = leader_of(5);
  leader->propose(at(1, 5));
  leader.persist();
  for (const uint16_t id : {2, 3}) leader.step(id, LoneReplica::ack(1, at(1, 4)));
  leader.step(4, LoneReplica::ack(1, at(1, 2)));
  ASSERT_EQ(leader->commit(), at(1, 4));
  leader->confirm_leadership(leader.now_us());
  for (const Message& heartbeat : leader.sent(MessageKind::kAppend)) {
    const Position match = leader->progress().at(heartbeat.to).match;
    EXPECT_EQ(heartbeat.position, match);
    EXPECT_EQ(heartbeat.commit, Lsn{4}) << "the follower applies it only up to the position";
  }
}

}  // namespace
}  // namespace kvorum::replication
