// MEMBER: nodes join, are promoted, and leave, while the rest goes on.
#include "server/cluster/members/membership_change.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/members_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr char kNoMemberReply[] =
    "-CLUSTERDOWN This node is no member of the cluster any more: ask another one\r\n";

class MembersTest : public MembersFixture {
 protected:
  // A removed node says that it is removed, closes the connections of clients that ask for more,
  // and shows no outdated facts.
  void expect_no_member(Member& removed) {
    for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
             {"GET", "k"}, {"SET", "k", "w"}, {"MEMBER", "LIST"}, {"SUBSCRIBE", "news"}}) {
      TestClient& client = connect(removed);
      EXPECT_EQ(ask(client, {"PING"}), "+PONG\r\n");
      EXPECT_FALSE(client.closed());
      EXPECT_EQ(ask(client, words), kNoMemberReply) << words[0];
      EXPECT_TRUE(client.closed()) << words[0];
    }
    EXPECT_THAT(say(removed, {"INFO", "quorum"}),
                AllOf(HasSubstr("node_role:removed\r\n"), Not(HasSubstr("voters"))));
  }
};

TEST_F(MembersTest, ANewNodeIsFedWhileWritesGoOnAndBecomesAVoter) {
  start_three();
  TestClient& client = connect(*leader());
  EXPECT_EQ(ask(client, {"SET", "before", "1"}), "+OK\r\n");
  EXPECT_EQ(say(follower(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  EXPECT_FALSE(membership().is_voter(NodeId{4}));
  Member& added = start_new(4, {2});
  for (int i = 0; i < 50; ++i)
    ASSERT_EQ(ask(client, {"INCR", "count"}), base::concat(":", i + 1, "\r\n"));
  ASSERT_TRUE(wait_for([&] { return is_voter(added); }));
  EXPECT_EQ(say(added, {"GET", "before"}), "$1\r\n1\r\n");
  EXPECT_EQ(say(added, {"SET", "through", "it"}), "+OK\r\n");
  EXPECT_EQ(membership().voters().size(), 4u);
}

// The messages that have arrived meanwhile have not been read yet.
TEST_F(MembersTest, ASuspendedLeaderClosesNoPeersConnection) {
  start_with_learner();
  run_ms(1000);
  Member& leads = *leader();
  const Session& learner = *connections.at({follower().id, leads.id}).session;
  leads.host.wall_now_us += 10'000'000;
  leads.host.monotonic_now_us += 10'000'000;
  leads.node->tick();
  ASSERT_EQ(leader(), &leads);
  EXPECT_TRUE(learner.open());
}

// The log of the new node does not say yet that it is a member, and its leader is gone.
TEST_F(MembersTest, ANewNodeBehindItsAdditionDoesNotConsiderItselfRemoved) {
  start_three();
  TestClient& client = connect(*leader());
  for (int i = 0; i < 60; ++i) {
    ASSERT_EQ(ask(client, {"SET", "k", std::string(1'000'000, 'x')}), "+OK\r\n");
  }
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  Member& added = start_new(4, {2});
  ASSERT_TRUE(wait_for([&] { return added.node->loaded(); }));
  while (added.node->log().commit().lsn == storage::Lsn{0}) {
    if (!pump()) run_ms(5);
  }
  isolate(added);
  run_ms(2000);
  ASSERT_EQ(cluster_of(*added.node).membership().find(added.id), nullptr);
  ASSERT_EQ(cluster_of(*added.node).leader(), NodeId{0});
  EXPECT_THAT(say(added, {"INFO", "quorum"}), HasSubstr("node_role:learner\r\n"));
  heal();
  EXPECT_TRUE(wait_for([&] { return is_voter(added); }));
}

TEST_F(MembersTest, ANodeThatStartsBeforeItIsAddedWaitsAndSaysForWhat) {
  start_three();
  Member& early = start_new(4, {1, 3});
  run_ms(3000);
  EXPECT_FALSE(early.node->loaded());
  EXPECT_THAT(say(early, {"GET", "k"}),
              AllOf(StartsWith("-CLUSTERDOWN"), HasSubstr("MEMBER ADD 4")));
  EXPECT_THAT(say(early, {"INFO", "replication"}), HasSubstr("role:slave\r\n"));
  EXPECT_THAT(say(early, {"HELLO"}), HasSubstr("role\r\n$7\r\nreplica\r\n"));
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4)}), "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return is_voter(early); }));
}

TEST_F(MembersTest, APermanentLearnerStaysOneUntilItIsPromoted) {
  start_three();
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4), "LEARNER"}), "+OK\r\n");
  Member& learner = start_new(4, {1, 2, 3});
  EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] {
    return learner.node->loaded() &&
           learner.node->log().applied().lsn == leader()->node->log().last().lsn;
  }));
  EXPECT_EQ(say(learner, {"GET", "k"}), "$1\r\nv\r\n");
  run_ms(5000);
  EXPECT_FALSE(is_voter(learner));
  EXPECT_THAT(say(learner, {"MEMBER", "LIST"}), HasSubstr("learner"));
  EXPECT_THAT(say(*leader(), {"INFO", "replication"}), HasSubstr("connected_slaves:3"));
  EXPECT_EQ(say(learner, {"MEMBER", "PROMOTE", "4"}), "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return is_voter(learner); }));
  EXPECT_THAT(say(learner, {"MEMBER", "PROMOTE", "4"}), HasSubstr("a voter already"));
}

TEST_F(MembersTest, AClusterThatHasShrunkToOneMemberGrowsAgain) {
  for (const bool restarted : {false, true}) {
    members.clear();
    connections.clear();
    start(2);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    Member* one = leader();
    const auto id = static_cast<uint16_t>(follower().id.value());
    EXPECT_EQ(say(*one, {"MEMBER", "REMOVE", std::to_string(id)}), "+OK\r\n");
    EXPECT_EQ(say(*one, {"SET", "alone", "1"}), "+OK\r\n");
    if (restarted) {
      kill(*one);
      open(*one);
      ASSERT_TRUE(wait_for([&] { return leader() == one; }));
    }
    EXPECT_EQ(say(*one, {"SET", "alone", "2"}), "+OK\r\n");
    EXPECT_EQ(say(*one, {"MEMBER", "ADD", std::to_string(id), address(id)}), "+OK\r\n");
    EXPECT_EQ(say(*one, {"SET", "together", "3"}), "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return is_voter(node(id)); }));
    TestClient& reader = connect(node(id));
    EXPECT_EQ(ask(reader, {"CLIENT", "CONSISTENCY", "linearizable"}), "+OK\r\n");
    EXPECT_EQ(ask(reader, {"MGET", "alone", "together"}), "*2\r\n$1\r\n2\r\n$1\r\n3\r\n");
  }
}

TEST_F(MembersTest, TheOnlyVoterAnswersReadsWithAFullDisk) {
  start_with_learner();
  Member& voter = *leader();
  EXPECT_EQ(say(voter, {"SET", "k", "kept"}), "+OK\r\n");
  voter.host.disk.set_capacity(voter.host.disk.used_bytes());
  TestClient& writer = connect(voter);
  // More than the room by which the log's file has grown ahead.
  writer.send({"SET", "k", std::string(400'000, 'x')});
  ASSERT_TRUE(wait_for([&] { return voter.node->log().disk().full(); }));
  run_ms(100);
  EXPECT_FALSE(cluster_of(*voter.node).leads()) << "the learner may have what was lost";
  EXPECT_EQ(say(voter, {"GET", "k"}), "$4\r\nkept\r\n");
  voter.host.disk.set_capacity(UINT64_MAX);
  ASSERT_TRUE(wait_for([&] { return leader() == &voter; }));
  EXPECT_EQ(say(voter, {"SET", "k", "new"}), "+OK\r\n");
}

TEST_F(MembersTest, MessagesReachLearnersOfTheOnlyVoter) {
  start_with_learner({{"notify-keyspace-events", "E$"}});
  Member& voter = *leader();
  Member& learner = follower();
  TestClient& listener = connect(learner);
  ask(listener, {"PSUBSCRIBE", "*"});
  say(voter, {"PUBLISH", "news", "hello"});
  say(voter, {"SET", "k", "v"});
  run_ms(100);
  EXPECT_THAT(listener.take(), AllOf(HasSubstr("hello"), HasSubstr("__keyevent@0__:set")));
}

TEST_F(MembersTest, ALearnerStopsThoughItsRecordsAreNotCommitted) {
  start_with_learner();
  Member& voter = *leader();
  Member& learner = follower();
  voter.disk_stuck = true;
  connect(voter).send({"SET", "k", "v"});
  const storage::Lsn before = learner.node->log().last().lsn;
  ASSERT_TRUE(wait_for([&] { return learner.node->log().last().lsn > before; }));
  learner.node->shut_down().begin(/*snapshot=*/false, /*force=*/false);
  EXPECT_TRUE(wait_for([&] { return learner.host.exit_code == 0; }, 3000));
}

TEST_F(MembersTest, ALearnerCountsInNoQuorum) {
  start_three({{"write-timeout-ms", "300"}});
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "4", address(4), "LEARNER"}), "+OK\r\n");
  Member& learner = start_new(4, {1, 2, 3});
  ASSERT_TRUE(wait_for([&] {
    return learner.node->loaded() &&
           learner.node->log().applied().lsn == leader()->node->log().last().lsn;
  }));
  for (Member* member : alive()) member->disk_stuck = member != leader() && member != &learner;
  EXPECT_THAT(say(*leader(), {"SET", "k", "v"}), StartsWith("-TIMEOUT"));
}

TEST_F(MembersTest, OneChangeAtATime) {
  start_three();
  for (Member* member : alive()) member->disk_stuck = member != leader();
  TestClient& first = connect(*leader());
  first.send({"MEMBER", "ADD", "4", address(4)});
  run_ms(50);
  EXPECT_EQ(first.output(), "") << "its record is not committed";
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "5", address(5)}),
            "-TRYAGAIN another change of the membership is under way\r\n");
  for (Member* member : alive()) member->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return !first.output().empty(); }));
  EXPECT_EQ(first.take(), "+OK\r\n");
  EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", "5", address(5)}), "+OK\r\n");
}

TEST_F(MembersTest, ARemovedNodeIsToldAndDisturbsNobody) {
  start_three();
  Member& removed = follower();
  TestClient& client = connect(removed);
  EXPECT_EQ(ask(client, {"SET", "k", "v"}), "+OK\r\n");
  EXPECT_EQ(ask(client, {"MEMBER", "REMOVE", std::to_string(removed.id.value())}), "+OK\r\n");
  const storage::Term term = cluster_of(*leader()->node).term();
  ASSERT_TRUE(wait_for([&] { return cluster_of(*removed.node).removed(); }));
  expect_no_member(removed);
  run_ms(5000);
  EXPECT_EQ(cluster_of(*leader()->node).term(), term);
  EXPECT_EQ(membership().members.size(), 2u);
  EXPECT_EQ(say(*leader(), {"SET", "k", "w"}), "+OK\r\n");
}

// So the connections of a client's pool go to other nodes before a command fails.
TEST_F(MembersTest, ARemovedNodeClosesItsClientsConnectionsWhenTheyAreAnswered) {
  start_three();
  Member& removed = follower();
  TestClient &idle = connect(removed), &busy = connect(removed), &listener = connect(removed);
  EXPECT_EQ(ask(idle, {"PING"}), "+PONG\r\n");
  ask(listener, {"SUBSCRIBE", "news"});
  for (Member* member : alive()) member->disk_stuck = member != leader();
  busy.send({"SET", "k", "v"});
  run_ms(20);
  TestClient& admin = connect(*leader());
  admin.send({"MEMBER", "REMOVE", std::to_string(removed.id.value())});
  run_ms(20);
  EXPECT_FALSE(idle.closed()) << "its removal is not committed";
  for (Member* member : alive()) member->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return idle.closed() && busy.closed() && listener.closed(); }));
  EXPECT_EQ(busy.take(), "+OK\r\n");
}

TEST_F(MembersTest, AWriteThatWaitsForTheLeaderIsToldThatItsNodeWasRemoved) {
  start_three();
  Member& removed = follower();
  TestClient& waiting = connect(removed);
  separated.push_back({removed.id, leader()->id});
  cut(removed.id, leader()->id);
  waiting.send({"SET", "k", "v"});
  run_ms(5);
  ASSERT_EQ(waiting.session().forwarding.commands, 1u);
  EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(removed.id.value())}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return waiting.closed(); }));
  EXPECT_EQ(waiting.take(), kNoMemberReply);
}

TEST_F(MembersTest, MembersAreChangedThroughAFollowerThatRefusesWrites) {
  start_three({{"follower-writes", "readonly"}});
  Member& asked = follower();
  EXPECT_THAT(say(asked, {"SET", "k", "v"}), StartsWith("-READONLY"));
  EXPECT_EQ(say(asked, {"MEMBER", "ADD", "4", address(4), "LEARNER"}), "+OK\r\n");
  EXPECT_EQ(say(asked, {"MEMBER", "REMOVE", "4"}), "+OK\r\n");
}

// The record of its removal never reaches the node: it learns of it when its HELLO is refused.
TEST_F(MembersTest, ANodeThatWasAwayWhenItWasRemovedIsTold) {
  start_three();
  Member& removed = follower();
  kill(removed);
  run_ms(1000);
  EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(removed.id.value())}), "+OK\r\n");
  const storage::Term term = cluster_of(*leader()->node).term();
  open(removed);
  ASSERT_TRUE(
      wait_for([&] { return removed.node->loaded() && cluster_of(*removed.node).removed(); }));
  expect_no_member(removed);
  run_ms(5000);
  EXPECT_EQ(cluster_of(*removed.node).term(), term);
  EXPECT_EQ(cluster_of(*leader()->node).term(), term);
}

// The node that called it removed was behind and did not know it as a member yet. And only this
// node can become leader.
TEST_F(MembersTest, ANodeThatWasWronglyCalledRemovedCampaigns) {
  start_three();
  Member& behind = follower();
  isolate(behind);
  EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), "+OK\r\n");
  kill(*leader());
  Member& restarted = *alive()[alive()[0] == &behind ? 1 : 0];
  kill(restarted);
  heal();
  held = {{restarted.id, behind.id}};
  open(restarted);
  ASSERT_TRUE(wait_for([&] { return connections.contains({restarted.id, behind.id}); }));
  restarted.host.unsent.erase(behind.id);
  restarted.host.channels().received(behind.id.value(), "+CHALLENGE abc\r\n");
  peer::PartAssembler hello;
  ASSERT_TRUE(hello.add({.last = true, .bytes = restarted.host.unsent[behind.id]}).ok());
  const auto proof = peer::Proof::check("secret", "abc", hello.arguments());
  ASSERT_TRUE(proof.has_value());
  restarted.host.channels().received(
      behind.id.value(),
      "-" + proof->refusal("REMOVED node id 1 is no member of the cluster") + "\r\n");
  ASSERT_TRUE(cluster_of(*restarted.node).removed());
  heal();
  cut(restarted.id, behind.id);
  EXPECT_TRUE(wait_for([&] { return leader() == &restarted; }));
  EXPECT_EQ(say(behind, {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(MembersTest, ALeaderThatRemovesItselfHandsOver) {
  start_three();
  Member& old = *leader();
  TestClient& client = connect(old);
  EXPECT_EQ(ask(client, {"SET", "k", "v"}), "+OK\r\n");
  EXPECT_EQ(ask(client, {"MEMBER", "REMOVE", std::to_string(old.id.value())}), "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }, 100));
  expect_no_member(old);
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
  EXPECT_EQ(membership().voters().size(), 2u);
}

// The other node is the only voter then, and may already be the leader.
TEST_F(MembersTest, ALeavingLeaderReadsUnderItsLeaseOnly) {
  start(2);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  Member& leaving = *leader();
  Member& stays = follower();
  TestClient& reader = connect(leaving);
  EXPECT_EQ(ask(reader, {"SET", "k", "v"}), "+OK\r\n");
  stays.disk_stuck = true;
  connect(leaving).send({"MEMBER", "REMOVE", std::to_string(leaving.id.value())});
  run_ms(50);
  ASSERT_TRUE(cluster_of(*leaving.node).being_removed());
  held = {{stays.id, leaving.id}};
  const replication::Replica& replica = cluster_of(*leaving.node).replica();
  ASSERT_TRUE(
      wait_for([&] { return replica.reads_until_us() < leaving.host.monotonic_now_us; }, 300));
  ASSERT_TRUE(cluster_of(*leaving.node).leads());
  reader.send({"GET", "k"});
  run_ms(5);
  EXPECT_EQ(reader.take(), "");
}

TEST_F(MembersTest, WritesLostByALeavingLeadersFullDiskAreOfUnknownOutcome) {
  start(2);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  Member& leaving = *leader();
  Member& stays = follower();
  TestClient& writer = connect(leaving);
  leaving.disk_stuck = true;
  held = {{stays.id, leaving.id}};
  leaving.host.disk.set_capacity(leaving.host.disk.used_bytes());
  // More than the room by which the log's file has grown ahead.
  writer.send({"SET", "k", std::string(400'000, 'x')});
  run_ms(10);
  connect(leaving).send({"MEMBER", "REMOVE", std::to_string(leaving.id.value())});
  run_ms(10);
  ASSERT_TRUE(cluster_of(*leaving.node).being_removed());
  leaving.disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return leaving.node->log().disk().full(); }, 100));
  EXPECT_EQ(writer.take(), "");
  held.clear();
  ASSERT_TRUE(wait_for([&] { return leader() == &stays; }));
  EXPECT_EQ(say(stays, {"STRLEN", "k"}), ":400000\r\n");
  ASSERT_TRUE(wait_for([&] { return !writer.output().empty(); }));
  EXPECT_THAT(writer.take(), StartsWith("-TIMEOUT")) << "nobody tells a node that is no member";
}

// The disk also loses the record that makes another node a voter, and that node has both records.
TEST_F(MembersTest, WritesLostByAFullDiskWithAPromotionAreOfUnknownOutcome) {
  start_with_learner();
  Member& alone = *leader();
  Member& learner = follower();
  run_ms(200);
  alone.disk_stuck = true;
  alone.host.disk.set_capacity(alone.host.disk.used_bytes());
  // More than the room by which the log's file has grown ahead.
  connect(alone).send({"SET", "before", std::string(400'000, 'x')});
  run_ms(10);
  connect(alone).send({"MEMBER", "PROMOTE", std::to_string(learner.id.value())});
  ASSERT_TRUE(wait_for([&] { return cluster_of(*alone.node).voters() == 2; }, 100));
  TestClient& writer = connect(alone);
  writer.send({"INCR", "n"});
  run_ms(10);
  held = {{learner.id, alone.id}};
  alone.disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return alone.node->log().disk().full(); }, 100));
  EXPECT_THAT(writer.take(), Not(HasSubstr("not executed")));
}

TEST_F(MembersTest, ARemovedNodeComesBackWithAnotherDirectoryOrItsOwn) {
  for (const bool wiped : {true, false}) {
    SCOPED_TRACE(wiped);
    if (members.empty()) start_three();
    Member& away = follower();
    const std::string id = std::to_string(away.id.value());
    EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", id}), "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return cluster_of(*away.node).removed(); }));
    EXPECT_EQ(say(*leader(), {"SET", "k", id}), "+OK\r\n");
    if (wiped) {
      kill(away);
      empty_disk(away);
      open(away);
    }
    EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", id, address(away.id.value())}), "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return is_voter(away) && !cluster_of(*away.node).removed(); }));
    EXPECT_EQ(say(away, {"GET", "k"}), base::concat("$1\r\n", id, "\r\n"));
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
}

// All nodes that its configuration and its log name are gone; the present members find it.
TEST_F(MembersTest, ANodeThatWasAwayWhileAllOthersWereReplacedIsFound) {
  start_three();
  Member& away = follower();
  kill(away);
  run_ms(1000);
  for (const uint16_t id : {4, 5}) {
    EXPECT_EQ(say(*leader(), {"MEMBER", "ADD", std::to_string(id), address(id)}), "+OK\r\n");
    Member& added = start_new(id, {1, 2, 3});
    ASSERT_TRUE(wait_for([&] { return is_voter(added); }));
  }
  for (uint16_t id = 1; id <= 3; ++id) {
    if (NodeId{id} == away.id) continue;
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
    Member& stays = leader() == &node(id) ? node(4) : *leader();
    EXPECT_EQ(say(stays, {"MEMBER", "REMOVE", std::to_string(id)}), "+OK\r\n");
    kill(node(id));
  }
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), "+OK\r\n");
  open(away);
  ASSERT_TRUE(wait_for(
      [&] { return away.node->loaded() && cluster_of(*away.node).leader() != NodeId{0}; }));
  ASSERT_TRUE(
      wait_for([&] { return away.node->log().applied().lsn == leader()->node->log().last().lsn; }));
  EXPECT_EQ(say(away, {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(MembersTest, ChangesThatWouldStopTheClusterAreRefused) {
  start_three({{"write-quorum", "3"}});
  const std::string one = std::to_string(follower().id.value());
  EXPECT_THAT(say(*leader(), {"MEMBER", "REMOVE", one}),
              AllOf(StartsWith("-ERR"), HasSubstr("write quorum is 3")))
      << "no write could be answered";
  EXPECT_THAT(say(*leader(), {"MEMBER", "REMOVE", "9"}), HasSubstr("not a member"));
  EXPECT_THAT(say(*leader(), {"MEMBER", "ADD", "2", address(9)}), HasSubstr("a member already"));
  EXPECT_THAT(say(*leader(), {"MEMBER", "ADD", "9", address(2)}), HasSubstr("has the address"));
  EXPECT_THAT(say(*leader(), {"MEMBER", "ADD", "9", "nowhere"}), StartsWith("-ERR the address"));
  EXPECT_THAT(say(*leader(), {"MEMBER", "ADD", "0", address(9)}), StartsWith("-ERR a node's id"));
  EXPECT_THAT(say(*leader(), {"MEMBER", "ADD", "9", address(9), "VOTER"}),
              StartsWith("-ERR syntax"));
}

// The two others outvoted its clock. As the only voter it would expire every key that has less than
// a day left.
TEST_F(MembersTest, AVoterWithAWrongClockCannotBecomeTheOnlyOne) {
  start_three();
  constexpr int64_t kDayUs = 86'400'000'000;
  const NodeId one = follower().id;
  const NodeId other{static_cast<uint16_t>(6 - one.value() - leader()->id.value())};
  const auto remove = [&](NodeId node) {
    const std::string answer = say(*leader(), {"MEMBER", "REMOVE", std::to_string(node.value())});
    run_ms(1000);
    return answer;
  };
  EXPECT_EQ(say(*leader(), {"SET", "k", "v", "EX", "3600"}), "+OK\r\n");
  leader()->host.wall_now_us += kDayUs;
  run_ms(1000);
  EXPECT_EQ(remove(one), "+OK\r\n");
  EXPECT_THAT(remove(other), HasSubstr("86400000 ms ahead: correct it first"));
  leader()->host.wall_now_us -= kDayUs;
  run_ms(1000);
  EXPECT_EQ(remove(other), "+OK\r\n");
  EXPECT_EQ(say(*leader(), {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(MembersTest, AVoterThatIsNeededIsNotRemoved) {
  start_three();
  Member& down = follower();
  const NodeId id = down.id;
  kill(down);
  run_ms(1000);
  Member& up = follower();
  EXPECT_THAT(say(*leader(), {"MEMBER", "REMOVE", std::to_string(up.id.value())}),
              HasSubstr("no majority"));
  EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(id.value())}), "+OK\r\n");
  EXPECT_EQ(say(*leader(), {"MEMBER", "REMOVE", std::to_string(up.id.value())}), "+OK\r\n");
  EXPECT_THAT(say(*leader(), {"MEMBER", "REMOVE", std::to_string(leader()->id.value())}),
              HasSubstr("the last voter"));
  EXPECT_EQ(say(*leader(), {"SET", "k", "v"}), "+OK\r\n");
}

TEST_F(MembersTest, ASecondClusterRefusesClientsOnceItHearsTheFirst) {
  start(2);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  for (const uint16_t id : {3, 4, 5}) {
    ASSERT_EQ(say(node(1), {"MEMBER", "ADD", std::to_string(id), address(id)}), "+OK\r\n");
    Member& added = start_new(id, {1, 2});
    ASSERT_TRUE(wait_for([&] { return is_voter(added) && settled(); }));
  }
  ASSERT_EQ(say(node(1), {"SET", "k", "v"}), "+OK\r\n");
  const auto wipe_founders = [this] {
    for (const int index : {0, 1}) {
      kill(*members[index]);
      empty_disk(*members[index]);
      open(*members[index]);
    }
  };
  for (const uint16_t id : {3, 4, 5}) {
    for (const uint16_t founder : {1, 2}) separate(NodeId{founder}, NodeId{id});
  }
  wipe_founders();
  ASSERT_TRUE(wait_for([&] { return is_voter(node(1)) && is_voter(node(2)); }));
  heal();
  run_ms(20'000);
  for (const uint16_t id : {1, 2})
    EXPECT_THAT(say(node(id), {"GET", "k"}), StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(node(1).host.log_lines,
              testing::Contains(testing::ContainsRegex(
                  "there are two clusters.* empty directories while the other is up")));
  EXPECT_EQ(say(node(3), {"GET", "k"}), "$1\r\nv\r\n");
  wipe_founders();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(say(node(1), {"GET", "k"}), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
