// Published messages reach every node, once and in one order, while nodes and links live.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterMessagesTest : public ThreeNodes {
 protected:
  // Messages of a megabyte, far more than the links and the backlog hold.
  std::string flood(TestClient& publisher) {
    std::string expected;
    for (char letter = 'a'; letter < 'u'; ++letter) {
      publisher.send({"PUBLISH", "c", std::string(1 << 20, letter)});
      expected += message(std::string(1 << 20, letter));
    }
    return expected;
  }
  uint64_t lost() { return leads->node->statistics().messages_lost; }
};

TEST_F(ClusterMessagesTest, AllNodesGetAllKindsInOneOrder) {
  start_three();
  std::vector<TestClient*> subscribers, publishers;
  for (Member* member : alive()) subscribers.push_back(&subscriber(*member));
  for (Member* member : alive()) {
    const std::string id = std::to_string(member->id.value());
    publishers.push_back(&send(
        *member,
        {{"EVAL", "redis.call('incr', 'n') redis.call('publish', 'c', ARGV[1])", "0", "a" + id},
         {"PUBLISH", "c", "b" + id},
         {"MULTI"},
         {"PUBLISH", "c", "c" + id},
         {"EXEC"},
         {"PUBLISH", "c", "d" + id}}));
  }
  for (TestClient* publisher : publishers) all_replies(*publisher);
  const std::string first = subscribers[0]->take();
  EXPECT_EQ(first.size(), 12 * message("a1").size());
  for (const std::string id : {"1", "2", "3"}) {
    const auto at = [&](const char* letter) { return first.find(message(letter + id)); };
    EXPECT_TRUE(at("a") < at("b") && at("b") < at("c") && at("c") < at("d")) << first;
  }
  EXPECT_EQ(subscribers[1]->take(), first);
  EXPECT_EQ(subscribers[2]->take(), first);
}

TEST_F(ClusterMessagesTest, TheReplyWaitsUntilNodesWithSubscribersHaveTheMessage) {
  start_three();
  held = {{leads->id, third->id}};
  EXPECT_EQ(send(*leads, {{"PUBLISH", "c", "nobody"}}).take(), ":0\r\n");
  held.clear();
  run_ms(10);
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = send(*asked, {{"PUBLISH", "c", "m"}});
  run_ms(100);
  EXPECT_EQ(publisher.take(), "");
  held.clear();
  EXPECT_EQ(all_replies(publisher), ":1\r\n");
  EXPECT_EQ(listener.take(), message("m"));
}

TEST_F(ClusterMessagesTest, ANodeThatHangsDelaysOnlyOneReply) {
  start_three();
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = connect(*leads);
  EXPECT_EQ(ask(publisher, {"PUBLISH", "c", "1"}, 400), ":1\r\n");
  EXPECT_EQ(ask(publisher, {"PUBLISH", "c", "2"}, 10), ":1\r\n");
  held.clear();
  run_ms(20);
  EXPECT_EQ(listener.take(), message("1") + message("2"));
}

TEST_F(ClusterMessagesTest, AMessageFollowsTheKeyspaceEventsOfEarlierWrites) {
  start_three({{"notify-keyspace-events", "K$"}});
  std::vector<TestClient*> listeners;
  for (Member* member : {leads, asked, third}) {
    listeners.push_back(&subscriber(*member));
    ask(*listeners.back(), {"SUBSCRIBE", "__keyspace@0__:k"});
  }
  run_ms(10);
  const std::string event = "*3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:k\r\n$3\r\nset\r\n";
  const std::string script = "redis.call('set', 'k', 2) redis.call('publish', 'c', 'm')";
  for (const auto& commands : {std::vector<Words>{{"SET", "k", "1"}, {"PUBLISH", "c", "m"}},
                               std::vector<Words>{{"EVAL", script, "0"}}}) {
    for (Member* member : {leads, asked}) {
      all_replies(send(*member, commands));
      for (TestClient* listener : listeners) EXPECT_EQ(listener->take(), event + message("m"));
    }
  }
}

TEST_F(ClusterMessagesTest, AFullLinkSlowsThePublisherAndDropsNothing) {
  start_three();
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = connect(*leads);
  const std::string expected = flood(publisher);
  run_ms(200);
  EXPECT_GE(publisher.unexecuted(), 10u);
  EXPECT_EQ(say(*leads, {"INCR", "n"}), ":1\r\n") << "others go on";
  held.clear();
  all_replies(publisher);
  ASSERT_TRUE(wait_for([&] { return listener.output().size() >= expected.size(); }));
  EXPECT_TRUE(listener.take() == expected);
  EXPECT_EQ(lost(), 0u);
}

TEST_F(ClusterMessagesTest, ANodeThatTakesNothingIsGivenUpAndItsLossCounted) {
  start_three({{"write-timeout-ms", "600"}});
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = connect(*leads);
  flood(publisher);
  all_replies(publisher);
  EXPECT_TRUE(has_logged(*leads, "published messages are lost for the subscribers of node"));
  held.clear();
  run_ms(500);
  EXPECT_EQ(listener.take().size() / message(std::string(1 << 20, 'a')).size() + lost(), 20u);
  EXPECT_TRUE(listener.closed());
  EXPECT_TRUE(has_logged(*third, "1 subscribers are disconnected: they may have missed messages"));
  TestClient& again = subscriber(*third);
  say(*leads, {"PUBLISH", "c", "again"});
  EXPECT_EQ(again.take(), message("again"));
}

TEST_F(ClusterMessagesTest, WhatWasUnderWayToANodeThatWasGivenUpIsLostWithItsLink) {
  start_three({{"write-timeout-ms", "600"}});
  subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = connect(*leads);
  flood(publisher);
  all_replies(publisher);
  EXPECT_LT(lost(), 20u);
  separate(leads->id, third->id);
  run_ms(10);
  EXPECT_EQ(lost(), 20u);
}

TEST_F(ClusterMessagesTest, WhatALinkHasLostIsSentAgainAndArrivesOnce) {
  start_three();
  TestClient& listener = subscriber(*third);
  held = {{third->id, leads->id}};
  send(*leads, {{"PUBLISH", "c", "unconfirmed"}});
  run_ms(10);
  held = {{leads->id, third->id}, {third->id, leads->id}};
  send(*leads, {{"PUBLISH", "c", "under way"}});
  run_ms(10);
  separate(leads->id, third->id);
  say(*leads, {"PUBLISH", "c", "later"});
  TestClient& newcomer = send(*third, {{"SUBSCRIBE", "c"}});
  heal();
  EXPECT_THAT(all_replies(newcomer), testing::EndsWith(":1\r\n"));
  say(*leads, {"PUBLISH", "c", "last"});
  EXPECT_EQ(listener.take(),
            message("unconfirmed") + message("under way") + message("later") + message("last"));
  EXPECT_EQ(newcomer.take(), message("last"));
  EXPECT_EQ(lost(), 0u);
}

TEST_F(ClusterMessagesTest, MessagesThatTheNextLeadersHaveOvertakenAreNotSentOutOfOrder) {
  start_three();
  TestClient& listener = subscriber(*third);
  separate(leads->id, third->id);
  say(*leads, {"PUBLISH", "c", "first"});
  ASSERT_TRUE(cluster_of(*leads->node).transfer(asked->id));
  ASSERT_TRUE(wait_for([&] { return leader() == asked; }));
  say(*asked, {"PUBLISH", "c", "second"});
  heal();
  ASSERT_TRUE(wait_for([&] { return listener.closed(); }));
  EXPECT_EQ(listener.take(), "");
}

TEST_F(ClusterMessagesTest, SubscribersAreDisconnectedIfTheirNodeWasAwayForTooLong) {
  start_three();
  TestClient& listener = subscriber(*third);
  separate(leads->id, third->id);
  say(*leads, {"PUBLISH", "c", "given up"});
  run_ms(MessageSender::kKeptUs / 1000, 50);
  EXPECT_EQ(lost(), 1u);
  TestClient& newcomer = send(*third, {{"SUBSCRIBE", "c"}});
  heal();
  ASSERT_TRUE(wait_for([&] { return listener.closed(); }));
  EXPECT_EQ(listener.take(), "");
  EXPECT_THAT(all_replies(newcomer), testing::EndsWith(":1\r\n"));
  EXPECT_FALSE(newcomer.closed());
}

TEST_F(ClusterMessagesTest, WhatIsGivenUpIsCountedIfTheNodeHadSubscribers) {
  start_three();
  subscriber(*third);
  for (Member* away : {third, asked}) {
    separate(leads->id, away->id);
    say(*leads, {"PUBLISH", "c", "given up"});
    run_ms(MessageSender::kKeptUs / 1000, 50);
    heal();
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  EXPECT_TRUE(has_logged(*leads, "it may have missed 1"));
  EXPECT_THAT(say(*leads, {"INFO", "stats"}), testing::HasSubstr("pubsub_messages_lost:1\r\n"));
}

TEST_F(ClusterMessagesTest, APublishWhoseLeaderDiesArrivesOnceEverywhere) {
  start_three();
  TestClient &here = subscriber(*asked), &there = subscriber(*third);
  held = {{leads->id, asked->id}};
  TestClient& publisher =
      send(*asked, {{"PUBLISH", "c", "1"}, {"INCR", "n"}, {"PUBLISH", "c", "2"}});
  run_ms(20);
  EXPECT_EQ(there.take(), message("1") + message("2"));
  kill(*leads);
  held.clear();
  EXPECT_EQ(all_replies(publisher), ":2\r\n:1\r\n:2\r\n");
  EXPECT_EQ(here.take(), message("1") + message("2"));
  EXPECT_EQ(there.take(), "");
}

TEST_F(ClusterMessagesTest, LateOnesOfAFormerLeaderReachNoNewSubscriber) {
  start_three();
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  say(*leads, {"PUBLISH", "c", "1"});
  ASSERT_TRUE(cluster_of(*leads->node).transfer(asked->id));
  ASSERT_TRUE(wait_for([&] { return listener.closed(); }));
  TestClient& again = subscriber(*third);
  held.clear();
  run_ms(20);
  EXPECT_EQ(again.take(), "");
  EXPECT_TRUE(again.closed()) << "its node cannot tell when the message was published";
  TestClient& last = subscriber(*third);
  say(*asked, {"PUBLISH", "c", "2"});
  EXPECT_EQ(last.take(), message("2"));
}

TEST_F(ClusterMessagesTest, AClientOfAFormerLeaderDoesNotOvertakeItself) {
  start_three();
  TestClient& listener = subscriber(*third);
  held = {{leads->id, third->id}};
  TestClient& publisher = send(*leads, {{"PUBLISH", "c", "1"}});
  ASSERT_TRUE(cluster_of(*leads->node).transfer(asked->id));
  publisher.send({"PUBLISH", "c", "2"});
  run_ms(100);
  ASSERT_EQ(leader(), leads) << "the hand-over waits for the confirmation";
  held.clear();
  all_replies(publisher);
  EXPECT_EQ(leader(), asked);
  EXPECT_EQ(listener.take(), message("1") + message("2"));
}

TEST_F(ClusterMessagesTest, AnExecThatMayHavePublishedIsNotAnsweredNil) {
  start_three();
  TestClient& publisher = connect(*asked);
  ask(publisher, {"WATCH", "k"});
  held = {{leads->id, asked->id}};
  for (const Words& words : std::vector<Words>{{"MULTI"}, {"PUBLISH", "c", "m"}, {"EXEC"}})
    publisher.send(words);
  run_ms(20);
  say(*leads, {"SET", "k", "1"});
  kill(*leads);
  held.clear();
  EXPECT_THAT(all_replies(publisher), testing::HasSubstr("QUEUED\r\n-TIMEOUT"));
}

TEST_F(ClusterMessagesTest, AForwardedPublishIsNotAnsweredWhileItsMessageMayBeDropped) {
  start_three();
  asked->disk_stuck = third->disk_stuck = true;
  send(*leads, {{"SET", "k", "uncommitted"}});
  TestClient& publisher = send(*asked, {{"PUBLISH", "c", "m"}});
  run_ms(50);
  EXPECT_EQ(publisher.take(), "");
  asked->disk_stuck = third->disk_stuck = false;
  EXPECT_EQ(all_replies(publisher), ":0\r\n");
}

TEST_F(ClusterMessagesTest, APublishBehindAnUndoneWriteIsNotAnsweredAsDone) {
  start_three();
  held = {{leads->id, asked->id}, {leads->id, third->id}};
  TestClient& publisher = send(*leads, {{"SET", "k", "undone"}, {"PUBLISH", "c", "dropped"}});
  run_ms(5);
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  heal();
  EXPECT_THAT(all_replies(publisher), testing::HasSubstr("\r\n-TIMEOUT"));
}

TEST_F(ClusterMessagesTest, ALeaderThatIsCutOffAnswersNoPublishUntilItIsBack) {
  for (const int cut_off_for_ms : {0, 260}) {
    start_three();
    TestClient& listener = subscriber(*third);
    isolate(*leads);
    run_ms(cut_off_for_ms);
    TestClient& publisher = send(*leads, {{"PUBLISH", "c", "m"}});
    run_ms(450 - cut_off_for_ms);
    EXPECT_EQ(publisher.take(), "");
    heal();
    EXPECT_THAT(all_replies(publisher), testing::StartsWith(":"));
    EXPECT_EQ(listener.take(), message("m"));
    for (Member* member : alive()) kill(*member);
    members.clear();
  }
}

TEST_F(ClusterMessagesTest, AFormerLeadersMessageReachesOnlyThoseWhoSubscribedBeforeTheNext) {
  start_three();
  TestClient& earlier = subscriber(*third);
  held = {{asked->id, leads->id}, {third->id, leads->id}};
  TestClient& publisher = send(*leads, {{"SET", "k", "1"}, {"PUBLISH", "c", "m"}});
  run_ms(5);
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  TestClient& listener = subscriber(*leader());
  heal();
  EXPECT_THAT(all_replies(publisher), testing::StartsWith("+OK\r\n:"));
  run_ms(100);
  EXPECT_EQ(earlier.take(), message("m"));
  EXPECT_EQ(listener.take(), "");
}

TEST_F(ClusterMessagesTest, AnAnsweredMessageThatWasStuckOnALinkReachesNoLaterSubscriber) {
  start_three();
  for (Member* other : {asked, third}) {
    held.push_back({leads->id, other->id});
    held.push_back({other->id, leads->id});
  }
  ASSERT_EQ(send(*leads, {{"PUBLISH", "c", "m"}}).take(), ":0\r\n");
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  TestClient& listener = subscriber(*leader());
  TestClient& of_other_channel = connect(*leader());
  ask(of_other_channel, {"SUBSCRIBE", "other"});
  heal();
  run_ms(100);
  EXPECT_EQ(listener.take(), "");
  EXPECT_TRUE(listener.closed()) << "a suspended leader may have published it only now";
  EXPECT_FALSE(of_other_channel.closed());
}

TEST_F(ClusterMessagesTest, ALeaderThatIsCutOffHoldsAPublishEvenIfItKnowsNoSubscriber) {
  start_three();
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return !cluster_of(*leads->node).replica().hears_majority(); }));
  ASSERT_TRUE(cluster_of(*leads->node).leads());
  TestClient& publisher = send(*leads, {{"PUBLISH", "c", "m"}});
  EXPECT_EQ(publisher.take(), "");
  heal();
  EXPECT_EQ(all_replies(publisher), ":0\r\n");
}

TEST_F(ClusterMessagesTest, AnAnsweredMessageBehindAWaitingOneReachesNoLaterSubscriber) {
  start_three();
  held = {{asked->id, leads->id}, {third->id, leads->id}};
  send(*leads, {{"SET", "k", "1"}, {"PUBLISH", "other", "waits"}});
  run_ms(5);
  isolate(*leads);
  ASSERT_EQ(send(*leads, {{"PUBLISH", "c", "m"}}).take(), ":0\r\n");
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  TestClient& listener = subscriber(*leader());
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  ASSERT_EQ(say(*leads, {"GET", "k"}), "$1\r\n1\r\n");
  run_ms(100);
  EXPECT_EQ(listener.take(), "");
  EXPECT_FALSE(listener.closed()) << "the sender tells how long it has waited";
}

TEST_F(ClusterMessagesTest, ANewLeaderPublishesAfterTheMessagesOfEarlierRecords) {
  start_three();
  TestClient &at_next = subscriber(*asked), &at_other = subscriber(*third);
  held = {{asked->id, leads->id}, {third->id, leads->id}};
  send(*leads, {{"MULTI"}, {"INCR", "n"}, {"PUBLISH", "c", "first"}, {"EXEC"}});
  run_ms(5);
  kill(*leads);
  Member* next = nullptr;
  // One turn at a time, to meet the new leader before its first commit.
  for (int turn = 0; turn < 10'000 && next == nullptr; ++turn) {
    for (Member* member : alive()) {
      member->host.monotonic_now_us += 1000;
      member->node->tick();
      if (cluster_of(*member->node).leads()) next = member;
    }
    if (next == nullptr) pump();
  }
  ASSERT_NE(next, nullptr);
  ASSERT_FALSE(cluster_of(*next->node).replica().settled());
  all_replies(send(*next, {{"PUBLISH", "c", "second"}}));
  for (TestClient* listener : {&at_next, &at_other})
    EXPECT_EQ(listener->take(), message("first") + message("second"));
}

TEST_F(ClusterMessagesTest, NobodyMissesUnnoticedWhatIsCommittedAfterAnOutage) {
  start_three();
  for (const int outage_ms : {10'000, 70'000}) {
    Member& old = *leader();
    Member& other = follower();
    TestClient &at_leader = subscriber(old), &at_follower = subscriber(other);
    for (Member* member : alive()) member->disk_stuck = member != &old;
    send(old, {{"MULTI"}, {"INCR", "n"}, {"PUBLISH", "c", "m"}, {"EXEC"}});
    run_ms(5);
    isolate(old);
    isolate(other);
    run_ms(outage_ms, 50);
    for (Member* member : alive()) member->disk_stuck = false;
    heal();
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    ASSERT_EQ(say(old, {"GETDEL", "n"}), "$1\r\n1\r\n");
    run_ms(1000, 10);
    EXPECT_TRUE(at_leader.closed());
    EXPECT_EQ(at_follower.closed(), outage_ms > 60'000);
    EXPECT_EQ(at_follower.take(), outage_ms > 60'000 ? "" : message("m"));
  }
}

TEST_F(ClusterMessagesTest, WithoutALeaderNothingIsPublished) {
  start_three();
  TestClient& listener = subscriber(*asked);
  kill(*leads);
  kill(*third);
  TestClient& publisher = connect(*asked);
  EXPECT_THAT(ask(publisher, {"PUBLISH", "c", "1"}), testing::StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(ask(publisher, {"PUBLISH", "c", "2"}, 10), testing::StartsWith("-CLUSTERDOWN"));
  EXPECT_EQ(listener.take(), "");
}

TEST_F(ClusterMessagesTest, AStartingNodeConfirmsASubscriptionWhenMessagesCanReachIt) {
  start_three();
  kill(*third);
  run_ms(1000);
  open(*third);
  TestClient& listener = send(*third, {{"SUBSCRIBE", "c"}});
  ASSERT_TRUE(wait_for([&] { return !listener.take().empty(); }));
  say(*asked, {"PUBLISH", "c", "m"});
  run_ms(10);
  EXPECT_EQ(listener.take(), message("m"));
}

}  // namespace
}  // namespace kvorum::server
