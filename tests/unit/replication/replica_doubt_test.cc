// Voters that may have lost what they acknowledged: docs/internals/replication.md, "Doubtful
// voters".
#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/replication/lone_replica.h"

namespace kvorum::replication {
namespace {

using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::Term;

LoneReplica doubtful(Position claim, bool unknown = false) {
  ReplicaStart start = start_of(3, {1});
  start.claim = claim;
  start.claim_unknown = unknown;
  return LoneReplica(std::move(start));
}

TEST(ReplicaDoubtTest, VotesOnlyForALogThatReachesItsClaim) {
  LoneReplica voter = doubtful(at(1, 5));
  voter.step(2, LoneReplica::vote_request(2, at(1, 4)));
  const auto replies = voter.sent(MessageKind::kVoteReply);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_FALSE(replies[0].granted);
  EXPECT_EQ(replies[0].claim, at(1, 5)) << "the only reason";
  voter.step(3, LoneReplica::vote_request(2, at(1, 5)));
  EXPECT_TRUE(granted(voter));
}

TEST(ReplicaDoubtTest, ARefusalForAnotherReasonHasNoClaim) {
  LoneReplica voter = doubtful(at(1, 5));
  voter.step(2, LoneReplica::vote_request(2, {}));
  EXPECT_EQ(voter.sent(MessageKind::kVoteReply).at(0).claim, Position());
}

TEST(ReplicaDoubtTest, DoesNotVoteForItselfEither) {
  LoneReplica candidate = doubtful(at(1, 5));
  candidate.campaign({2, 3});
  ASSERT_EQ(candidate->role(), Role::kCandidate);
  candidate.step(2, LoneReplica::vote(Term{2}, candidate.attempt()));
  EXPECT_FALSE(candidate->leading());
  candidate.step(3, LoneReplica::vote(Term{2}, candidate.attempt()));
  EXPECT_TRUE(candidate->leading());
}

TEST(ReplicaDoubtTest, DoubtIsWaivedOnlyInTheAttemptThatTheVoterAnswered) {
  LoneReplica voter = doubtful(at(1, 5), true);
  Message request = LoneReplica::vote_request(2, at(1, 1));
  request.everyone = true;
  voter.step(2, request);
  EXPECT_FALSE(granted(voter)) << "asked this node nothing since it started";
  voter.step(2, pre(LoneReplica::vote_request(3, at(1, 1))));
  voter.sent();
  request.term = Term{3};
  voter.step(2, request);
  EXPECT_TRUE(granted(voter));
}

Message doubted(int64_t attempt, Position last) {
  Message answer = pre(LoneReplica::vote(Term{1}, attempt));
  answer.granted = false;
  answer.position = last;
  answer.claim = at(1, 9);
  return answer;
}

TEST(ReplicaDoubtTest, EveryVoterMustHaveAnsweredAndNoneMayHaveMore) {
  for (const Position last_of_third : {at(1, 1), at(1, 2)}) {
    LoneReplica candidate(start_of(3, {1}));
    candidate.pass(600);
    const int64_t attempt = candidate.sent().at(0).sent_us;
    candidate.step(2, doubted(attempt, at(1, 1)));
    EXPECT_EQ(candidate->role(), Role::kPreCandidate) << "the third has not answered";
    candidate.step(3, doubted(attempt, last_of_third));
    const bool elects = last_of_third == at(1, 1);
    EXPECT_EQ(candidate->role(), elects ? Role::kCandidate : Role::kPreCandidate);
    const auto requests = candidate.sent(MessageKind::kVoteRequest);
    for (const Message& request : requests) EXPECT_TRUE(request.everyone);
  }
}

TEST(ReplicaDoubtTest, ARefusalForAnotherReasonIsNotOverruled) {
  LoneReplica candidate(start_of(3, {1}));
  candidate.pass(600);
  const int64_t attempt = candidate.sent().at(0).sent_us;
  candidate.step(2, doubted(attempt, at(1, 1)));
  Message refusal = doubted(attempt, at(1, 1));
  refusal.claim = {};
  candidate.step(3, refusal);
  EXPECT_EQ(candidate->role(), Role::kPreCandidate);
}

TEST(ReplicaDoubtTest, EndsWhenTheLogReachesTheClaimOnDisk) {
  LoneReplica follower = doubtful(at(1, 3));
  follower.step(2, LoneReplica::append(1, at(1, 1), {1, 1}));
  EXPECT_TRUE(follower->doubtful()) << "not on disk yet";
  follower.persist();
  EXPECT_FALSE(follower->doubtful());
}

TEST(ReplicaDoubtTest, AnUnknownClaimEndsAtACommitOfTheLeadersTerm) {
  LoneReplica follower = doubtful({}, true);
  follower.step(2, LoneReplica::append(2, at(1, 1), {1, 2}, 1));
  follower.persist();
  follower.sent();
  EXPECT_TRUE(follower->doubtful()) << "the leader has committed nothing of its own";
  follower.step(2, LoneReplica::append(2, at(2, 3), {}, 3));
  EXPECT_FALSE(follower->doubtful());
}

TEST(ReplicaDoubtTest, AHeartbeatTellsAFollowerThatLagsTheWholeCommit) {
  LoneReplica leader = leader_of(3);
  for (int i = 0; i < 8; ++i) leader.propose();
  leader.sent();
  leader.step(2, LoneReplica::ack(1, at(1, 9)));
  leader.step(3, LoneReplica::ack(1, at(1, 1)));
  leader.sent();
  leader.pass(100);
  const Message heartbeat = leader.sent(MessageKind::kAppend).back();
  ASSERT_EQ(heartbeat.to, NodeId{3});
  LoneReplica follower = doubtful({}, true);
  follower.step(2, heartbeat);
  EXPECT_TRUE(follower->doubtful());
  EXPECT_EQ(follower->commit(), at(1, 1));
}

TEST(ReplicaDoubtTest, TheCommitOfARejectedAppendHasToBeReachedToo) {
  LoneReplica follower = doubtful({}, true);
  follower.step(2, LoneReplica::append(1, at(1, 3), {}, 3));
  follower.step(2, LoneReplica::append(1, at(1, 1), {}, 1));  // with an outdated commit
  EXPECT_TRUE(follower->doubtful());
  follower.step(2, LoneReplica::append(1, at(1, 1), {1, 1}, 3));
  follower.persist();
  EXPECT_FALSE(follower->doubtful());
}

TEST(ReplicaDoubtTest, ADoubtfulNodeAloneElectsItself) {
  ReplicaStart start = start_of(1, {1});
  start.claim = at(1, 5);
  LoneReplica alone(std::move(start));
  alone.pass(1);
  alone.lead();
  EXPECT_TRUE(alone->leading());
}

ReplicaStart cut_by_damage(uint16_t voters, uint64_t known_membership) {
  ReplicaStart start = start_of(voters, {1});
  start.membership_lsn = storage::Lsn{1};
  start.claim = at(1, 5);
  start.cut_by_damage = true;
  start.known_membership = storage::Lsn{known_membership};
  return start;
}

TEST(ReplicaDoubtTest, TheOnlyVoterDoesNotLeadWithADamagedLog) {
  LoneReplica alone(cut_by_damage(1, 1));
  for (int i = 0; i < 5; ++i) {
    alone.pass(600);
    alone.lead();
    ASSERT_FALSE(alone->leading());
  }
  // Before the damage the log had more records than this one, which makes the node the only voter.
  alone.step(2, LoneReplica::append(2, at(1, 1), {1, 1, 1, 1, 2}));
  alone.sent();
  EXPECT_FALSE(alone->doubtful());
  EXPECT_TRUE(alone->may_waive_doubt());
}

// It has to get a snapshot from that leader.
TEST(ReplicaDoubtTest, TheOnlyVoterKeepsToALeaderThatItHears) {
  LoneReplica alone(cut_by_damage(1, 1));
  alone.step(2, LoneReplica::append(2, at(1, 5)));
  alone.pass(1);
  EXPECT_EQ(alone->leader(), NodeId{2});
  alone.pass(600);
  EXPECT_EQ(alone->leader(), NodeId{0}) << "silent for too long";
}

TEST(ReplicaDoubtTest, OnlyANodeThatKnowsAllVotersMayWaiveItsDoubt) {
  struct Case {
    uint64_t known;
    bool may;
  };
  for (const Case& each : {Case{1, true}, Case{2, false}, Case{0, false}}) {
    SCOPED_TRACE(each.known);
    LoneReplica voter(cut_by_damage(3, each.known));
    voter.step(2, pre(LoneReplica::vote_request(2, at(1, 1))));
    EXPECT_EQ(voter.sent(MessageKind::kVoteReply).at(0).claim, each.may ? at(1, 5) : Position());
    voter.step(2, pre(LoneReplica::vote_request(2, at(1, 5))));
    EXPECT_TRUE(voter.sent(MessageKind::kVoteReply).at(0).granted) << "it has everything";

    LoneReplica candidate(cut_by_damage(3, each.known));
    candidate.pass(600);
    const int64_t attempt = candidate.sent().at(0).sent_us;
    candidate.step(2, doubted(attempt, at(1, 1)));
    candidate.step(3, doubted(attempt, at(1, 1)));
    EXPECT_EQ(candidate->role(), each.may ? Role::kCandidate : Role::kPreCandidate);
  }
}

// --- Knowing all voters.

Message asked_by(Membership& members, uint64_t lsn) {
  Message request = pre(LoneReplica::vote_request(2, at(1, 1)));
  request.membership = &members;
  request.membership_lsn = Lsn{lsn};
  return request;
}

TEST(ReplicaDoubtTest, AVoterThatLostAMembershipTrustsANewerOneOfTheCandidate) {
  for (const uint64_t lsn : {3, 4, 5}) {
    SCOPED_TRACE(lsn);
    LoneReplica voter(cut_by_damage(3, 4));
    Membership members = start_of(2).membership;
    voter.step(2, asked_by(members, lsn));
    const Position claim = voter.sent(MessageKind::kVoteReply).at(0).claim;
    EXPECT_EQ(claim, lsn >= 4 ? at(1, 5) : Position()) << "there was a newer one here";
  }
}

TEST(ReplicaDoubtTest, AVoterThatMayHaveLostAnyMembershipTrustsNoCandidate) {
  LoneReplica voter(cut_by_damage(3, 0));
  Membership members = start_of(2).membership;
  voter.step(2, asked_by(members, 9));
  EXPECT_EQ(voter.sent(MessageKind::kVoteReply).at(0).claim, Position());
}

TEST(ReplicaElectionTest, ANodeVotesIfTheCandidatesNewerMembershipMakesItAVoter) {
  ReplicaStart start = start_of(3, {1});
  start.membership_lsn = Lsn{2};
  start.membership.members[0].instance = instance_of(9);  // this id's voter, before it was wiped
  for (const uint64_t lsn : {2, 3}) {
    LoneReplica voter(start);
    Membership members = start_of(2).membership;
    voter.step(2, asked_by(members, lsn));
    EXPECT_EQ(granted(voter), lsn == 3);
    members.members[0].voter = false;
    voter.step(2, asked_by(members, lsn));
    EXPECT_FALSE(granted(voter)) << "a learner";
  }
}

// Node 3 was removed by a record that may not be committed: then it may have been needed for the
// commit of others.
TEST(ReplicaDoubtTest, AVoterOfTheCommittedMembershipHasToAnswerToo) {
  for (const bool committed : {false, true}) {
    SCOPED_TRACE(committed);
    ReplicaStart start = start_of(2, {1, 1});
    start.membership_lsn = Lsn{2};
    start.earlier_membership = start_of(3).membership;
    start.earlier_membership_lsn = Lsn{1};
    if (committed) start.commit = at(1, 2);
    LoneReplica candidate(std::move(start));
    candidate.pass(600);
    const auto requests = candidate.sent(MessageKind::kVoteRequest);
    ASSERT_EQ(requests.size(), committed ? 1u : 2u);
    const int64_t attempt = requests[0].sent_us;
    candidate.step(2, doubted(attempt, at(1, 1)));
    EXPECT_EQ(candidate->role(), committed ? Role::kCandidate : Role::kPreCandidate);
    if (committed) continue;
    candidate.step(3, doubted(attempt, at(1, 1)));
    EXPECT_EQ(candidate->role(), Role::kCandidate);
    EXPECT_EQ(candidate.sent(MessageKind::kVoteRequest).size(), 1u) << "it has no vote any more";
  }
}

// --- The last copy.

LoneReplica with_commit(uint64_t lsn) {
  ReplicaStart start = start_of(3, {1, 1, 1, 1});
  start.commit = at(1, lsn);
  return LoneReplica(std::move(start));
}

TEST(ReplicaLastCopyTest, CommittedRecordsAreNeitherReplacedNorContinued) {
  for (const Message& append :
       {LoneReplica::append(2, at(1, 1), {1, 2}), LoneReplica::append(2, at(2, 4), {2})}) {
    LoneReplica follower = with_commit(4);
    follower.step(2, append);
    EXPECT_TRUE(follower->has_last_copy());
    follower.step(2, LoneReplica::append(2, {}));
    EXPECT_EQ(follower->leader(), NodeId{0});
    EXPECT_EQ(follower->log().last(), at(1, 4));
    EXPECT_TRUE(follower.sent().empty());
  }
}

TEST(ReplicaLastCopyTest, ItShowsBeforeASnapshotReplacesTheLog) {
  for (const uint64_t commit : {2, 3}) {
    LoneReplica leader = leader_of(3, {1, 1});
    for (int i = 0; i < 7; ++i) leader.propose();
    leader.sent();
    leader.step(2, LoneReplica::ack(2, at(2, 10)));
    leader->compacted(Lsn{9});
    leader.pass(100);
    leader.sent();
    LoneReplica follower = with_commit(commit);
    follower.step(2, LoneReplica::append(2, {}));
    leader.step(3, follower.sent().at(0));
    for (const Message& message : leader.sent()) {
      if (message.to == NodeId{3}) follower.step(2, message);
    }
    EXPECT_EQ(follower->has_last_copy(), commit == 3);
  }
}

}  // namespace
}  // namespace kvorum::replication
