// Early campaigns, after the leader's connection has ended. T is 300 ms, the stagger 18.75 ms.
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "tests/unit/replication/lone_replica.h"
#include "tests/unit/replication/replica_group.h"

namespace kvorum::replication {
namespace {

using storage::NodeId;
using storage::Term;

ReplicaStart start_as(uint16_t id, uint16_t voters, uint64_t seed = 7) {
  ReplicaStart start = start_of(voters, {1});
  start.id = NodeId{id};
  start.instance = instance_of(id);
  start.seed = seed;
  return start;
}

// It has just heard the leader, whose connection has then ended.
LoneReplica left_by(uint16_t leader, ReplicaStart start) {
  LoneReplica replica(std::move(start));
  replica.step(leader, LoneReplica::append(1, at(1, 1)));
  replica.sent();
  replica->connection_ended(NodeId{leader});
  return replica;
}

// Lets time pass until it asks for votes, but at most a second.
int64_t ms_until_it_asks(LoneReplica& replica) {
  int64_t ms = 0;
  for (; ms < 1000 && replica.sent(MessageKind::kVoteRequest).empty(); ++ms) replica.pass(1);
  return ms;
}

TEST(ReplicaEarlyCampaignTest, VotersCampaignInTheOrderOfTheirIdsOnceTheirPromiseEnds) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    std::vector<int64_t> times;
    for (const uint16_t id : {1, 2, 4, 5, 6, 7}) {
      LoneReplica replica = left_by(3, start_as(id, 7, seed));
      times.push_back(ms_until_it_asks(replica));
      EXPECT_TRUE(replica->campaigns_early());
      EXPECT_EQ(replica->term(), Term{1}) << "only a pre-vote";
    }
    EXPECT_EQ(times, (std::vector<int64_t>{300, 319, 338, 357, 375, 394}));
  }
}

TEST(ReplicaEarlyCampaignTest, LearnerNeitherCampaignsNorDelaysOthers) {
  const auto with_learner = [](uint16_t id) {
    ReplicaStart start = start_as(id, 4);
    start.membership.members[0].voter = false;
    return left_by(4, std::move(start));
  };
  LoneReplica learner = with_learner(1), voter = with_learner(2);
  EXPECT_EQ(ms_until_it_asks(learner), 1000);
  EXPECT_EQ(ms_until_it_asks(voter), 300);
}

TEST(ReplicaEarlyCampaignTest, NodeThatMayNotCampaignDoesNot) {
  LoneReplica replica = left_by(3, start_as(1, 3));
  replica->set_may_campaign(false);
  EXPECT_EQ(ms_until_it_asks(replica), 1000);
}

TEST(ReplicaEarlyCampaignTest, PromiseToTheLeaderHolds) {
  LoneReplica voter = left_by(3, start_as(2, 3));
  voter.pass(299);
  voter.step(1, pre(LoneReplica::vote_request(2, at(1, 1))));
  voter.step(1, LoneReplica::vote_request(2, at(1, 1)));
  EXPECT_TRUE(voter.sent().empty());
  EXPECT_EQ(voter->term(), Term{1});
  voter.pass(1);
  voter.step(1, pre(LoneReplica::vote_request(2, at(1, 1))));
  EXPECT_TRUE(granted(voter));
}

TEST(ReplicaEarlyCampaignTest, HearingTheLeaderAgainCancelsIt) {
  LoneReplica replica = left_by(3, start_as(1, 3));
  replica.pass(50);
  replica.step(3, LoneReplica::append(1, at(1, 1)));
  EXPECT_GE(ms_until_it_asks(replica), 300);
  EXPECT_FALSE(replica->campaigns_early());
}

TEST(ReplicaEarlyCampaignTest, ConnectionOfAnotherFollowerDoesNotStartIt) {
  LoneReplica replica(start_as(1, 3));
  replica.step(3, LoneReplica::append(1, at(1, 1)));
  replica->connection_ended(NodeId{2});
  EXPECT_GE(ms_until_it_asks(replica), 300);
  EXPECT_FALSE(replica->campaigns_early());
}

TEST(ReplicaEarlyCampaignTest, TimeAsleepDoesNotBringItNearer) {
  LoneReplica replica = left_by(3, start_as(1, 3));
  replica.oversleep(1000);
  EXPECT_EQ(ms_until_it_asks(replica), 300);
}

TEST(ReplicaEarlyCampaignTest, VotersThatHaveNotAnsweredAreAskedAgainForTwoHeartbeats) {
  LoneReplica replica = left_by(5, start_as(1, 5));
  replica.pass(300);
  const int64_t attempt = replica.sent(MessageKind::kVoteRequest).at(0).sent_us;
  replica.step(2, pre(LoneReplica::vote(Term{2}, attempt)));
  for (int64_t ms = 10; ms <= 140; ms += 10) {
    replica.pass(10);
    std::set<uint16_t> asked;
    for (const Message& request : replica.sent()) {
      EXPECT_TRUE(request.pre_vote && request.sent_us == attempt);
      asked.insert(request.to.value());
    }
    EXPECT_EQ(asked, (ms <= 100 ? std::set<uint16_t>{3, 4, 5} : std::set<uint16_t>{})) << ms;
  }
  replica.step(3, pre(LoneReplica::vote(Term{2}, attempt)));
  EXPECT_EQ(replica->role(), Role::kCandidate);
}

// The candidate may die too. Then the random timer runs out no later than usual.
TEST(ReplicaEarlyCampaignTest, GrantingAPreVoteCancelsIt) {
  std::set<int64_t> times;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    LoneReplica voter = left_by(3, start_as(2, 3, seed));
    voter.pass(300);
    voter.step(1, pre(LoneReplica::vote_request(2, at(1, 1))));
    EXPECT_TRUE(granted(voter));
    times.insert(300 + ms_until_it_asks(voter));
  }
  EXPECT_GE(*times.begin(), 450);
  EXPECT_LE(*times.rbegin(), 600);
  EXPECT_GT(times.size(), 10u);
}

TEST(ReplicaEarlyCampaignTest, RefusingAPreVoteDoesNotCancelIt) {
  LoneReplica voter = left_by(3, start_as(2, 3));
  voter.pass(300);
  voter.step(1, pre(LoneReplica::vote_request(2, {})));
  EXPECT_FALSE(granted(voter));
  EXPECT_EQ(ms_until_it_asks(voter), 19);
}

TEST(ReplicaEarlyCampaignTest, PreCandidateGivesWayToANewerLogOrElseALowerId) {
  const auto role_after_request = [](uint16_t from, storage::Position last) {
    LoneReplica replica(start_as(2, 3));
    replica.pass(600);
    replica.sent();
    replica.step(from, pre(LoneReplica::vote_request(2, last)));
    return replica->role();
  };
  EXPECT_EQ(role_after_request(1, at(1, 1)), Role::kFollower);
  EXPECT_EQ(role_after_request(3, at(1, 2)), Role::kFollower);
  EXPECT_EQ(role_after_request(3, at(1, 1)), Role::kPreCandidate);
  EXPECT_EQ(role_after_request(1, {}), Role::kPreCandidate);
}

TEST(ReplicaEarlyCampaignTest, NodesThatAllAskAtOnceNeedOneTerm) {
  for (const uint16_t nodes : {3, 5, 7}) {
    ReplicaGroup group({.nodes = nodes});
    group.tick(0, 600);
    group.deliver_all();
    EXPECT_EQ(group.leader(), 1) << nodes;
    EXPECT_EQ(group.replica(1).term(), Term{1});
  }
}

// Any set of followers lacks the last record, and any set has heard the leader a heartbeat later.
TEST(ReplicaEarlyCampaignTest, OneElectionWhateverTheLogsAndPromises) {
  constexpr uint16_t kNodes = 5;
  for (uint32_t sets = 0; sets < 256; ++sets) {
    ReplicaGroup group({.nodes = kNodes, .seed = sets});
    const uint16_t old = group.settle();
    const Term term = group.replica(old).term();
    const auto reach_only = [&](uint32_t bits) {
      for (uint16_t id = 1; id <= kNodes; ++id) {
        if (id != old && (bits >> (id < old ? id - 1 : id - 2) & 1) == 0) group.cut(old, id);
      }
    };
    reach_only(sets);
    group.propose(old, "last");
    group.deliver_all();
    group.heal();
    reach_only(sets >> 4);
    group.run(50);
    group.crash(old);
    for (auto& [id, node] : group.nodes()) {
      if (id != old) node.replica->connection_ended(NodeId{old});
    }
    ASSERT_TRUE(group.run_until([&] { return group.leader() != 0; }, 350)) << sets;
    EXPECT_EQ(group.replica(group.leader()).term(), term.next()) << sets;
  }
}

}  // namespace
}  // namespace kvorum::replication
