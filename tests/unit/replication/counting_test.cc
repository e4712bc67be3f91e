// What a follower counts when the leader lets it.
#include <gtest/gtest.h>

#include "tests/unit/replication/lone_replica.h"

namespace kvorum::replication {
namespace {

using storage::Lsn;
using storage::NodeId;
using storage::Term;

// Node 1 follows node 2, and has three records of term 1 in memory.
class CountingTest : public ::testing::Test {
 protected:
  CountingTest() : follower_(start_of(3)) { append(1, at(0, 0), {1, 1, 1}); }

  void append(uint64_t term, storage::Position before, const std::vector<uint64_t>& terms) {
    follower_.step(2, LoneReplica::append(term, before, terms));
    follower_->ready();
  }
  void allow(uint64_t through, uint64_t durable, uint64_t commit = 0, uint16_t from = 2) {
    Message message = LoneReplica::ack(1, at(1, durable));
    message.kind = MessageKind::kCountable;
    message.commit = Lsn{commit};
    message.countable = Lsn{through};
    follower_.step(from, message);
  }
  uint64_t commit() { return follower_->commit().lsn.value(); }

  LoneReplica follower_;
};

TEST_F(CountingTest, ItCountsNoFurtherThanWhatIsCountableAndSyncedTwice) {
  allow(2, 1);
  EXPECT_EQ(commit(), 0u);
  follower_.persist();
  EXPECT_EQ(commit(), 1u);
  allow(2, 3);
  EXPECT_EQ(commit(), 2u);
}

TEST_F(CountingTest, OnlyTheLeaderAllowsIt) {
  follower_.persist();
  allow(3, 3, 3, /*from=*/3);
  EXPECT_EQ(commit(), 0u);
}

TEST_F(CountingTest, OnlyTheBoundInstanceCounts) {
  allow(3, 3);
  follower_.step(3, instance_of(9), LoneReplica::ack(1, at(1, 3)));
  EXPECT_EQ(commit(), 0u);
  follower_.step(3, LoneReplica::ack(1, at(1, 3)));
  EXPECT_EQ(commit(), 3u);
}

TEST_F(CountingTest, SyncsOfAnEarlierTermDoNotCount) {
  follower_.step(3, LoneReplica::ack(1, at(1, 3)));
  append(2, at(1, 1), {2, 2});
  follower_.step(3, LoneReplica::ack(1, at(1, 3)));
  Message message = LoneReplica::ack(2, at(2, 3));
  message.kind = MessageKind::kCountable;
  message.countable = Lsn{3};
  follower_.step(2, message);
  EXPECT_EQ(commit(), 0u);
}

TEST_F(CountingTest, TheOtherFollowerIsToldOfSyncsOfCountableRecordsOnly) {
  const auto acks_for_node_3 = [this] {
    return std::ranges::count(follower_.sent(MessageKind::kAck), NodeId{3}, &Message::to);
  };
  allow(3, 0);
  EXPECT_EQ(acks_for_node_3(), 1);
  append(1, at(1, 3), {1});
  EXPECT_EQ(acks_for_node_3(), 0);
}

TEST_F(CountingTest, ItVouchesForAnEarlierProcessOnceTheFirstCountableRecordIsCommitted) {
  EXPECT_EQ(follower_->counted(Term{1}), std::nullopt);
  allow(2, 0);
  EXPECT_EQ(follower_->counted(Term{1}), std::nullopt);
  allow(3, 0, /*commit=*/2);
  EXPECT_EQ(follower_->counted(Term{1}), Lsn{2});
  EXPECT_EQ(follower_->counted(Term{2}), std::nullopt);
  allow(3, 3);
  follower_.persist();
  EXPECT_EQ(follower_->counted(Term{1}), Lsn{3});
}

}  // namespace
}  // namespace kvorum::replication
