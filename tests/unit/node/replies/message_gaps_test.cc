// A subscriber gets every answered message, or is disconnected. A node that is out of touch answers
// nothing about the others.
#include "storage/keyspace/system_string.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class MessageGapsTest : public ThreeNodes {
 protected:
  static std::string left_behind(Member& at) {
    return std::string(storage::system_string(at.node->keyspace(), "left-behind"));
  }
  void hand_over(Member& to) {
    ASSERT_TRUE(cluster_of(*leader()->node).transfer(to.id));
    ASSERT_TRUE(wait_for([&] { return leader() == &to; }));
  }
  void restart(Member& member) {
    kill(member);
    open(member);
  }
  void cut_off_until_outage(Member& member) {
    isolate(member);
    ASSERT_TRUE(wait_for([&] { return cluster_of(*member.node).outage(); }));
  }
  void heal_and_settle() {
    heal();
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
  }
};

// --- Gaps.

TEST_F(MessageGapsTest, TheNextLeaderDisconnectsThoseWhoWereLeftBehind) {
  start_three();
  TestClient &missing = subscriber(*third), &complete = subscriber(*asked);
  TestClient& sentinel = connect(*third);
  ask(sentinel, {"SUBSCRIBE", "+sentinel"});
  isolate(*third);
  EXPECT_THAT(say(*leads, {"PUBLISH", "c", "first"}), StartsWith(":"));
  hand_over(*asked);
  restart(*leads);
  EXPECT_THAT(say(*asked, {"PUBLISH", "c", "second"}), StartsWith(":"));
  heal_and_settle();
  EXPECT_TRUE(missing.closed());
  EXPECT_EQ(missing.take(), "");
  EXPECT_FALSE(sentinel.closed());
  EXPECT_FALSE(complete.closed());
  EXPECT_EQ(complete.take(), message("first") + message("second"));
  EXPECT_EQ(left_behind(*asked), "");
}

TEST_F(MessageGapsTest, ANodeThatWasLeftBehindDisconnectsItsOwnWhenItLeads) {
  start_three();
  TestClient& missing = subscriber(*third);
  separate(leads->id, third->id);
  say(*leads, {"PUBLISH", "c", "m"});
  kill(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  EXPECT_TRUE(wait_for([&] { return missing.closed(); }));
  TestClient& again = subscriber(*third);
  hand_over(leader() == third ? *asked : *third);
  say(*third, {"PUBLISH", "c", "later"});
  EXPECT_FALSE(again.closed());
  EXPECT_EQ(again.take(), message("later"));
}

TEST_F(MessageGapsTest, ANodeThatWasLeftBehindDeliversNoLaterMessageFromARecord) {
  start_three();
  TestClient& missing = subscriber(*third);
  isolate(*third);
  EXPECT_THAT(say(*leads, {"PUBLISH", "c", "first"}), StartsWith(":"));
  all_replies(send(*leads, {{"MULTI"}, {"INCR", "n"}, {"PUBLISH", "c", "second"}, {"EXEC"}}));
  kill(*leads);
  heal();
  EXPECT_TRUE(wait_for([&] { return missing.closed(); }));
  EXPECT_EQ(missing.take(), "");
}

TEST_F(MessageGapsTest, ALeaderThatHasNeverHeardOfTheSubscribersLeavesTheirNodeBehindToo) {
  start_three();
  TestClient& missing = subscriber(*third);
  isolate(*third);
  restart(*leads);
  restart(*asked);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  Member& publishing = *leader();
  EXPECT_EQ(say(publishing, {"PUBLISH", "c", "m"}), ":0\r\n");
  restart(publishing);
  heal_and_settle();
  EXPECT_TRUE(missing.closed());
}

TEST_F(MessageGapsTest, ANodeThatHasCaughtUpKeepsItsSubscribersThroughAFailover) {
  start_three();
  TestClient& listener = subscriber(*third);
  isolate(*third);
  say(*leads, {"PUBLISH", "c", "first"});
  EXPECT_EQ(left_behind(*asked), std::to_string(third->id.value()));
  heal_and_settle();
  kill(*leads);
  say(*asked, {"PUBLISH", "c", "second"});
  EXPECT_FALSE(listener.closed());
  EXPECT_EQ(listener.take(), message("first") + message("second"));
}

TEST_F(MessageGapsTest, AnOutageInWhichNothingIsPublishedCostsNoSubscriber) {
  start_three();
  TestClient& listener = subscriber(*third);
  cut_off_until_outage(*third);
  hand_over(*asked);
  restart(*leads);
  heal_and_settle();
  say(*leads, {"PUBLISH", "c", "m"});
  EXPECT_EQ(listener.take(), message("m"));
}

TEST_F(MessageGapsTest, ADeposedLeaderDoesNotConfirmAMessageThatOthersLack) {
  start_three();
  subscriber(*third);
  isolate(*leads);
  EXPECT_THAT(say(*leads, {"PUBLISH", "c", "m"}), StartsWith("-TIMEOUT"));
}

TEST_F(MessageGapsTest, AFailedMessageOfADeposedLeaderDisconnectsNobodyLater) {
  start_three();
  TestClient& listener = subscriber(*third);
  isolate(*leads);
  ASSERT_THAT(say(*leads, {"PUBLISH", "c", "failed"}), StartsWith("-TIMEOUT"));
  say(*asked, {"PUBLISH", "c", "later"});
  heal_and_settle();
  EXPECT_FALSE(listener.closed());
  EXPECT_EQ(listener.take(), message("later"));
}

TEST_F(MessageGapsTest, APublishIsNotRepeatedBehindTheRecordedMessageOfALaterCommand) {
  start_three();
  TestClient& listener = subscriber(*asked);
  held = {{leads->id, asked->id}};
  TestClient& publisher =
      send(*asked, {{"PUBLISH", "c", "1"},
                    {"EVAL", "redis.call('incr', 'n') redis.call('publish', 'c', '2')", "0"}});
  run_ms(20);
  kill(*leads);
  held.clear();
  EXPECT_THAT(all_replies(publisher), StartsWith("-TIMEOUT"));
  run_ms(500);
  EXPECT_EQ(listener.take(), message("2"));
}

TEST_F(MessageGapsTest, AFormerLeaderDisconnectsThoseWhoseMessageWasUndoneAndRepeated) {
  start_three();
  TestClient &at_former = subscriber(*leads), &at_other = subscriber(*third);
  held = {{leads->id, asked->id}, {leads->id, third->id}};
  TestClient& publisher = send(*asked, {{"SET", "k", "1"}, {"PUBLISH", "c", "m"}});
  run_ms(5);
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  heal_and_settle();
  EXPECT_THAT(all_replies(publisher), StartsWith("+OK\r\n:"));
  EXPECT_EQ(at_other.take(), message("m"));
  EXPECT_TRUE(at_former.closed());
}

// --- Counts.

TEST_F(MessageGapsTest, OneAnswerOfAMajorityServesAWholePipeline) {
  start_three();
  TestClient& client = connect(*leads);
  client.session().connection.inputs = 1;
  const std::string first = ask(client, {"PUBSUB", "NUMPAT"});
  for (const uint64_t inputs : {1, 2}) {
    client.session().connection.inputs = inputs;
    run_ms(5);
    held = {{leads->id, asked->id}, {leads->id, third->id}};
    client.send({"PUBSUB", "NUMPAT"});
    run_ms(10);
    EXPECT_EQ(client.take(), inputs == 1 ? first : "");
  }
}

TEST_F(MessageGapsTest, AMessageArrivesIfItsPublishHasCountedTheLeavingSubscriber) {
  const std::string script = "redis.call('incr', 'n') return redis.call('publish', 'c', 'm')";
  start_three();
  for (const Words& leave : {Words{"UNSUBSCRIBE", "c"}, Words{"UNSUBSCRIBE"}, Words{"RESET"}}) {
    TestClient& listener = subscriber(*third);
    listener.send(leave);
    std::vector<TestClient*> publishers;
    for (int turn = 0; turn < 12; ++turn) {
      publishers.push_back(&send(*leads, {{"EVAL", script, "0"}}));
      pump();
    }
    std::string counted;
    for (TestClient* publisher : publishers)
      counted += all_replies(*publisher) == ":1\r\n" ? message("m") : "";
    EXPECT_THAT(all_replies(listener), StartsWith(counted)) << leave[0];
    EXPECT_NE(counted, "");
    EXPECT_EQ(say(*asked, {"PUBSUB", "NUMSUB", "c"}), "*2\r\n$1\r\nc\r\n:0\r\n");
  }
}

// --- Nodes that are out of touch.

TEST_F(MessageGapsTest, ASubscriptionOutlastsAnOutageAndGetsNothingFromBefore) {
  for (const bool has_users : {false, true}) {
    start_three();
    if (has_users) {
      ASSERT_EQ(say(*leads, {"ACL", "SETUSER", "app", "on", ">pw"}), "+OK\r\n");
    }
    TestClient& listener = connect(*third);
    cut_off_until_outage(*third);
    listener.send({"SUBSCRIBE", "c"});
    say(*leads, {"PUBLISH", "c", "before"});
    run_ms(20'000, 50);
    EXPECT_EQ(listener.take(), "");
    heal_and_settle();
    EXPECT_EQ(listener.take(), "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
    EXPECT_EQ(say(*asked, {"PUBLISH", "c", "after"}), ":1\r\n");
    EXPECT_EQ(listener.take(), message("after"));
    for (Member* member : alive()) kill(*member);
    members.clear();
  }
}

TEST_F(MessageGapsTest, ALeaderThatWasJustCutOffAnswersNothingAboutTheOthers) {
  start_three();
  isolate(*leads);
  TestClient& listener = send(*leads, {{"SUBSCRIBE", "c"}});
  TestClient& counter = send(*leads, {{"PUBSUB", "NUMSUB", "c"}});
  TestClient& pauser = send(*leads, {{"CLIENT", "PAUSE", "60000", "WRITE"}});
  EXPECT_THAT(all_replies(counter), StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(all_replies(pauser), StartsWith("-CLUSTERDOWN"));
  EXPECT_EQ(listener.take(), "");
  heal_and_settle();
  EXPECT_EQ(say(*leads, {"SET", "k", "1"}), "+OK\r\n");
}

TEST_F(MessageGapsTest, WhatConcernsOnlyItsNodeWorksAtOnceInAnOutage) {
  start_three();
  TestClient& listener = subscriber(*third);
  cut_off_until_outage(*third);
  listener.send({"UNSUBSCRIBE", "c"});
  listener.pump();
  EXPECT_THAT(listener.take(), HasSubstr("unsubscribe"));
  EXPECT_THAT(send(*third, {{"SUBSCRIBE", "+switch-master"}}).take(), HasSubstr(":1"));
  EXPECT_THAT(send(*third, {{"PSUBSCRIBE", "[-+]sdown"}}).take(), HasSubstr(":1"));
  const std::string id = std::to_string(listener.session().id);
  EXPECT_EQ(send(*third, {{"CLIENT", "KILL", "ID", id}}).take(), ":1\r\n");
}

TEST_F(MessageGapsTest, AKillForAllNodesEndsTheOwnClientsAndSaysThatItIsIncomplete) {
  start_three();
  TestClient &own = subscriber(*third), &other = subscriber(*asked);
  cut_off_until_outage(*third);
  EXPECT_THAT(say(*third, {"CLIENT", "KILL", "TYPE", "pubsub"}),
              testing::AllOf(StartsWith("-CLUSTERDOWN"), HasSubstr("1 clients were killed")));
  EXPECT_TRUE(own.closed());
  EXPECT_FALSE(other.closed());
}

TEST_F(MessageGapsTest, TransactionsAndScriptsAreNoWayAround) {
  start_three();
  cut_off_until_outage(*third);
  for (const Words& words :
       {Words{"PUBLISH", "c", "m"}, Words{"PUBSUB", "NUMPAT"}, Words{"CLIENT", "PAUSE", "10"}}) {
    EXPECT_THAT(all_replies(send(*third, {{"MULTI"}, words, {"EXEC"}})), HasSubstr("CLUSTERDOWN"));
  }
  EXPECT_THAT(
      all_replies(send(*third, {{"CLIENT", "CONSISTENCY", "prefix"},
                                {"EVAL_RO", "return redis.call('pubsub', 'numpat')", "0"}})),
      HasSubstr("CLUSTERDOWN"));
}

}  // namespace
}  // namespace kvorum::server
