// Commands that change no key have a place in the log's order too (docs/internals/ordering.md).
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterPlacesTest : public ThreeNodes {
 protected:
  void stall_followers(bool stall) { asked->disk_stuck = third->disk_stuck = stall; }
  static std::string confirmation(std::string_view command, std::string_view channel, int count) {
    return base::concat("*3\r\n$", command.size(), "\r\n", command, "\r\n$", channel.size(), "\r\n",
                        channel, "\r\n:", count, "\r\n");
  }
  static Words kill_by_id(TestClient& client) {
    return {"CLIENT", "KILL", "ID", std::to_string(client.session().id)};
  }
  static int64_t time_us(const std::string& reply) {
    const std::vector<std::string_view> lines = base::split(reply, "\r\n");
    return *base::parse_integer<int64_t>(lines.at(2)) * 1'000'000 +
           *base::parse_integer<int64_t>(lines.at(4));
  }
};

// --- Subscriptions.

TEST_F(ClusterPlacesTest, ASubscriberThatMissesAMessageFindsItsWrite) {
  start_three({{"notify-keyspace-events", "K$"}});
  stall_followers(true);
  send(*leads, {{"SET", "k", "done"}});
  TestClient& waiter = send(*leads, {{"SUBSCRIBE", "__keyspace@0__:k"}});
  run_ms(100);
  EXPECT_EQ(waiter.take(), "");
  stall_followers(false);
  EXPECT_EQ(all_replies(waiter), confirmation("subscribe", "__keyspace@0__:k", 1));
}

TEST_F(ClusterPlacesTest, AFollowerUnsubscribesAfterTheMessagesThatTheLeaderHasQueued) {
  start_three();
  TestClient& first = subscriber(*asked);
  stall_followers(true);
  send(*leads, {{"MULTI"}, {"SET", "k", "1"}, {"PUBLISH", "c", "m"}, {"EXEC"}});
  first.send({"UNSUBSCRIBE", "c"});
  run_ms(50);
  stall_followers(false);
  EXPECT_EQ(all_replies(first), message("m") + confirmation("unsubscribe", "c", 0));
}

TEST_F(ClusterPlacesTest, AFollowersSubscriberGetsTheEventsBetweenItsTwoCommands) {
  start_three({{"notify-keyspace-events", "K$g"}});
  const std::string channel = "__keyspace@0__:k";
  say(*leads, {"SET", "k", "1"});
  TestClient& client = connect(*third);
  const auto after_write = [&](const Words& write, const std::string& command) {
    held = {{leads->id, third->id}};
    say(*leads, write);
    client.send({command, channel});
    run_ms(10);
    held.clear();
    return all_replies(client);
  };
  EXPECT_EQ(after_write({"DEL", "k"}, "SUBSCRIBE"), confirmation("subscribe", channel, 1));
  EXPECT_EQ(after_write({"SET", "k", "2"}, "UNSUBSCRIBE"),
            base::concat("*3\r\n$7\r\nmessage\r\n$16\r\n", channel, "\r\n$3\r\nset\r\n",
                         confirmation("unsubscribe", channel, 0)));
}

TEST_F(ClusterPlacesTest, AMessageComesBetweenTheEventsOfTheWritesAroundIt) {
  start_three({{"notify-keyspace-events", "E$"}});
  std::vector<TestClient*> listeners;
  for (Member* member : alive()) {
    ask(*listeners.emplace_back(&subscriber(*member)), {"SUBSCRIBE", "__keyevent@0__:set"});
  }
  all_replies(send(*leads, {{"SET", "a", "1"}, {"PUBLISH", "c", "m"}, {"SET", "b", "1"}}));
  run_ms(20);
  const std::string event = "*3\r\n$7\r\nmessage\r\n$18\r\n__keyevent@0__:set\r\n$1\r\n";
  for (TestClient* listener : listeners)
    EXPECT_EQ(listener->take(), event + "a\r\n" + message("m") + event + "b\r\n");
}

TEST_F(ClusterPlacesTest, APublishBehindAnUncommittedMessageWaitsForItsCommit) {
  start_three();
  subscriber(*leads);
  stall_followers(true);
  send(*leads, {{"SET", "k", "1"}});
  EXPECT_EQ(send(*leads, {{"PUBLISH", "c", "plain"}}).take(), ":1\r\n");
  send(*leads, {{"MULTI"}, {"SET", "k", "2"}, {"PUBLISH", "c", "recorded"}, {"EXEC"}});
  TestClient& publisher = send(*leads, {{"PUBLISH", "c", "behind"}});
  run_ms(50);
  EXPECT_EQ(publisher.take(), "");
  stall_followers(false);
  EXPECT_EQ(all_replies(publisher), ":1\r\n");
}

TEST_F(ClusterPlacesTest, ASubscriptionIsConfirmedWhenEveryNodeCountsIt) {
  start_three();
  held = {{asked->id, third->id}};
  TestClient& client = send(*asked, {{"SUBSCRIBE", "c"}});
  run_ms(100);
  EXPECT_EQ(client.take(), "");
  held.clear();
  EXPECT_EQ(all_replies(client), confirmation("subscribe", "c", 1));
  EXPECT_EQ(third->node->pubsub().remote().subscribers(Subscription::kChannel, "c"), 1u);
}

TEST_F(ClusterPlacesTest, ASubscriptionWaitsForTheLeaderEvenWithoutALink) {
  start_three();
  TestClient& client = connect(*asked);
  separate(asked->id, leads->id);
  client.send({"SUBSCRIBE", "c"});
  run_ms(100);
  EXPECT_EQ(client.take(), "");
  heal();
  EXPECT_EQ(all_replies(client), confirmation("subscribe", "c", 1));
}

TEST_F(ClusterPlacesTest, ANodeThatHangsDelaysOnlyOneSubscription) {
  start_three();
  held = {{leads->id, third->id}};
  EXPECT_EQ(ask(connect(*leads), {"SUBSCRIBE", "c"}, 400), confirmation("subscribe", "c", 1));
  EXPECT_EQ(ask(connect(*leads), {"SUBSCRIBE", "c"}, 100), confirmation("subscribe", "c", 1));
}

TEST_F(ClusterPlacesTest, ANodeThatIsCutOffStillKillsAndTellsTheTime) {
  start_three();
  isolate(*third);
  ASSERT_TRUE(wait_for([&] { return cluster_of(*third->node).outage(); }));
  EXPECT_THAT(say(*third, {"TIME"}), testing::StartsWith("*2\r\n"));
  EXPECT_EQ(say(*third, kill_by_id(connect(*third))), ":1\r\n");
}

// --- Kills and pauses.

TEST_F(ClusterPlacesTest, KillAndPauseAnswerWhenTheWritesUnderWayAreCommitted) {
  start_three();
  for (Member* writes_at : {leads, asked}) {
    for (Member* supervises_at : {leads, asked, third}) {
      for (const bool kills : {true, false}) {
        stall_followers(true);
        TestClient& writer = send(*writes_at, {{"INCR", "n"}});
        run_ms(5);
        TestClient& supervisor =
            send(*supervises_at,
                 {kills ? kill_by_id(writer) : Words{"CLIENT", "PAUSE", "9000", "WRITE"}});
        run_ms(50);
        EXPECT_EQ(supervisor.take(), "");
        stall_followers(false);
        EXPECT_EQ(all_replies(supervisor), kills ? ":1\r\n" : "+OK\r\n");
        say(*leads, {"CLIENT", "UNPAUSE"});
      }
    }
  }
}

TEST_F(ClusterPlacesTest, APauseAtALeaderThatIsCutOffIsAnsweredWhenItStopsTheOthers) {
  start_three();
  isolate(*leads);
  TestClient& supervisor = send(*leads, {{"CLIENT", "PAUSE", "9000", "WRITE"}});
  run_ms(450);
  EXPECT_EQ(supervisor.take(), "");
  heal();
  EXPECT_EQ(all_replies(supervisor), "+OK\r\n");
  TestClient& writer = send(*third, {{"INCR", "n"}});
  run_ms(1000);
  EXPECT_EQ(writer.take(), "");
}

TEST_F(ClusterPlacesTest, AKilledWorkerGetsNoJob) {
  start_three();
  TestClient& worker = send(*asked, {{"BLPOP", "jobs", "0"}});
  run_ms(10);
  held = {{asked->id, leads->id}};
  TestClient& supervisor = send(*asked, {kill_by_id(worker)});
  run_ms(50);
  EXPECT_EQ(supervisor.take(), "");
  held.clear();
  EXPECT_EQ(all_replies(supervisor), ":1\r\n");
  say(*leads, {"RPUSH", "jobs", "a"});
  EXPECT_EQ(say(*leads, {"LLEN", "jobs"}), ":1\r\n");
}

// --- Time.

TEST_F(ClusterPlacesTest, TimeAtAFollowerIsNotBeforeTheLeaders) {
  start_three();
  // The last heartbeat has then been on its way for a while.
  const auto set_back = [&] {
    held = {{leads->id, asked->id}};
    run_ms(60);
    held.clear();
    pump();
  };
  int64_t newest_us = 0;
  // A plain TIME is forwarded. In a transaction the follower tells its own time.
  const std::vector<Words> plain = {{"TIME"}}, transaction = {{"MULTI"}, {"TIME"}, {"EXEC"}};
  for (int round = 0; round < 10; ++round) {
    set_back();
    for (Member* member : {leads, asked}) {
      TestClient& client = send(*member, round < 5 ? plain : transaction);
      for (int turn = 0; turn < 10; ++turn) pump();  // no time passes
      const std::string replies = client.take();
      const int64_t told_us = time_us(replies.substr(replies.find("*2")));
      EXPECT_GE(told_us, newest_us);
      newest_us = told_us;
    }
  }
}

TEST_F(ClusterPlacesTest, TimeIsToldWhenEveryNodeShowsTheWritesBeforeIt) {
  start_three();
  for (Member* member : {leads, asked}) {
    stall_followers(true);
    send(*leads, {{"INCR", "n"}});
    TestClient& client = send(*member, {{"TIME"}});
    run_ms(50);
    EXPECT_EQ(client.take(), "");
    stall_followers(false);
    EXPECT_THAT(all_replies(client), testing::StartsWith("*2\r\n"));
  }
}

TEST_F(ClusterPlacesTest, TimeAtAFormerLeaderIsNotAheadOfTheNewLeaders) {
  start_three();
  held = {{leads->id, asked->id}, {leads->id, third->id}};
  run_ms(100);  // so the time of both followers lags
  held.clear();
  pump();
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  heal();
  // In a transaction it is told by the node itself.
  const std::string replies = all_replies(send(*leads, {{"MULTI"}, {"TIME"}, {"EXEC"}}));
  const int64_t at_former_us = time_us(replies.substr(replies.find("*2")));
  EXPECT_GE(time_us(send(*leader(), {{"TIME"}}).take()), at_former_us);
}

// --- Behind one address.

TEST_F(ClusterPlacesTest, KeyspaceEventsAreSetAtAllNodes) {
  const auto events_at = [](Member* member) {
    return member->options.values().notify_keyspace_events;
  };
  start_three();
  EXPECT_EQ(say(*asked, {"CONFIG", "SET", "notify-keyspace-events", "Kg", "maxmemory", "1gb"}),
            "+OK\r\n");
  run_ms(20);
  EXPECT_NE(events_at(asked), "");
  for (Member* other : {leads, third}) EXPECT_NE(events_at(other), "");
  EXPECT_EQ(say(*asked, {"CONFIG", "SET", "notify-keyspace-events", ""}), "+OK\r\n");
  run_ms(20);
  for (Member* member : alive()) EXPECT_EQ(events_at(member), "");
}

TEST_F(ClusterPlacesTest, EventsBeginAndEndAtThePlaceOfConfigSetAtEveryNode) {
  start_three();
  std::vector<TestClient*> listeners;
  for (Member* member : alive()) {
    ask(*listeners.emplace_back(&connect(*member)), {"SUBSCRIBE", "__keyevent@0__:set"});
  }
  const auto events = [](const char* flags) {
    return Words{"CONFIG", "SET", "notify-keyspace-events", flags};
  };
  all_replies(send(*leads, {{"SET", "a", "1"},
                            events("E$"),
                            {"SET", "b", "1"},
                            {"MULTI"},
                            events(""),
                            {"SET", "c", "1"},
                            events("E$"),
                            {"SET", "d", "1"},
                            {"EXEC"}}));
  run_ms(20);
  const std::string event = "*3\r\n$7\r\nmessage\r\n$18\r\n__keyevent@0__:set\r\n$1\r\n";
  for (TestClient* listener : listeners)
    EXPECT_EQ(listener->take(), event + "b\r\n" + event + "d\r\n");
}

TEST_F(ClusterPlacesTest, WithClusterScopeListAndKillCoverAllNodes) {
  start_three({{"client-scope", "cluster"}});
  std::vector<TestClient*> workers;
  for (int i = 0; i < 900; ++i) {  // more than one message holds
    TestClient& worker = send(*alive()[i % 3], {{"CLIENT", "SETNAME", "worker"}});
    worker.session().connection.address = base::concat("10.0.0.1:", 1000 + i);
    workers.push_back(&worker);
  }
  TestClient& supervisor = connect(*asked);
  const std::string list = ask(supervisor, {"CLIENT", "LIST", "NAME", "worker"});
  EXPECT_EQ(std::ranges::count(list, '\n'), 900 + 2);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(ask(supervisor, {"CLIENT", "KILL", base::concat("10.0.0.1:", 1000 + i)}), "+OK\r\n");
    EXPECT_TRUE(workers[i]->closed());
  }
  EXPECT_EQ(ask(supervisor, {"CLIENT", "KILL", "10.0.0.1:1"}), "-ERR No such client\r\n");
  Words by_ids = {"CLIENT", "KILL", "ID"};
  for (int i = 3; i < 6; ++i) by_ids.push_back(std::to_string(workers[i]->session().id));
  EXPECT_EQ(ask(supervisor, by_ids), ":3\r\n");
  EXPECT_EQ(ask(supervisor, {"CLIENT", "KILL", "NAME", "worker"}), ":894\r\n");
  EXPECT_TRUE(settled());
}

TEST_F(ClusterPlacesTest, ASilentNodeIsLeftOutOfTheListAndFailsAKill) {
  start_three({{"client-scope", "cluster"}});
  for (Member* member : alive()) send(*member, {{"CLIENT", "SETNAME", "worker"}});
  held = {{third->id, asked->id}};
  EXPECT_EQ(std::ranges::count(say(*asked, {"CLIENT", "LIST", "NAME", "worker"}), '\n'), 2 + 2);
  EXPECT_THAT(say(*asked, {"CLIENT", "KILL", "NAME", "worker"}), testing::StartsWith("-TIMEOUT"));
  separate(asked->id, third->id);
  EXPECT_THAT(say(*asked, {"CLIENT", "KILL", "NAME", "worker"}), testing::StartsWith("-TRYAGAIN"));
  const uint64_t gone = connect(*asked).session().id + 1'000'000'000;
  EXPECT_EQ(say(*asked, {"CLIENT", "KILL", "ID", std::to_string(gone)}), ":0\r\n") << "its own";
}

TEST_F(ClusterPlacesTest, AThousandKillsAreKeptForANodeThatIsAway) {
  start_three({{"client-scope", "cluster"}});
  TestClient& last_kept = send(*third, {{"CLIENT", "SETNAME", "worker-1000"}});
  TestClient& not_kept = send(*third, {{"CLIENT", "SETNAME", "worker-1001"}});
  TestClient& supervisor = connect(*leads);
  // A kill is kept only if it matches a client.
  const auto kill_new_worker = [&](int number) {
    const std::string name = base::concat("worker-", number);
    send(*leads, {{"CLIENT", "SETNAME", name}});
    return ask(supervisor, {"CLIENT", "KILL", "NAME", name});
  };
  isolate(*third);
  run_ms(2000);
  for (int number = 1; number <= 1000; ++number) ASSERT_EQ(kill_new_worker(number), ":1\r\n");
  EXPECT_THAT(kill_new_worker(1001),
              testing::StartsWith(
                  base::concat("-TIMEOUT The command was passed on to node ", third->id.value())));
  EXPECT_EQ(kill_new_worker(1), ":1\r\n") << "a repeat needs no room";

  heal();
  ASSERT_TRUE(wait_for([&] { return settled() && last_kept.closed(); }));
  run_ms(2000);
  EXPECT_FALSE(not_kept.closed());
  isolate(*third);
  run_ms(100);
  EXPECT_EQ(kill_new_worker(1002), ":1\r\n");
}

}  // namespace
}  // namespace kvorum::server
