// WATCH with connections at several nodes, and across changes of leader.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterWatchTest : public ThreeNodes {
 protected:
  static constexpr std::string_view kRan = "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n";
  static constexpr std::string_view kAborted = "+OK\r\n+QUEUED\r\n*-1\r\n";

  void stall_followers(bool stall) { asked->disk_stuck = third->disk_stuck = stall; }
  TestClient& watcher(Member& at, const std::string& key) {
    TestClient& client = connect(at);
    EXPECT_EQ(ask(client, {"WATCH", key}), "+OK\r\n");
    return client;
  }
  static void send_transaction(TestClient& client) {
    client.send({"MULTI"});
    client.send({"INCR", base::concat("by-", client.session().id)});
    client.send({"EXEC"});
  }
  std::string transact(TestClient& client) {
    send_transaction(client);
    return all_replies(client);
  }
  void hand_over(Member& to) {
    ASSERT_EQ(say(*leader(), {"FAILOVER", "TO", "127.0.0.1", std::to_string(7000 + to.id.value())}),
              "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return leader() == &to && settled(); }));
  }
  // The leader is cut off while it executes what `act` sends. Then it follows the next leader,
  // which has meanwhile executed `write`.
  void depose_leader(const std::function<void()>& act, const Words& write = {"PING"}) {
    held = {{leads->id, asked->id}, {leads->id, third->id}};
    act();
    run_ms(5);
    isolate(*leads);
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
    say(*leader(), write);
    heal();
  }
};

TEST_F(ClusterWatchTest, WatchAtTheLeaderWaitsUntilFollowersShowItsKey) {
  start_three();
  stall_followers(true);
  send(*leads, {{"SET", "k", "new"}});
  TestClient& client = send(*leads, {{"WATCH", "k"}});
  TestClient& unaffected = send(*leads, {{"WATCH", "other"}});
  run_ms(50);
  EXPECT_EQ(unaffected.take(), "+OK\r\n");
  EXPECT_EQ(client.take(), "");
  stall_followers(false);
  EXPECT_EQ(all_replies(client), "+OK\r\n");
}

TEST_F(ClusterWatchTest, AnAbortedExecWaitsUntilFollowersShowTheChange) {
  start_three();
  const std::vector<TestClient*> losers = {&watcher(*leads, "k"), &watcher(*asked, "k")};
  stall_followers(true);
  send(*leads, {{"SET", "k", "winner"}});
  for (TestClient* loser : losers) send_transaction(*loser);
  run_ms(50);
  for (TestClient* loser : losers) EXPECT_EQ(loser->take(), "+OK\r\n+QUEUED\r\n");
  stall_followers(false);
  for (TestClient* loser : losers) {
    EXPECT_EQ(all_replies(*loser), "*-1\r\n");
    EXPECT_EQ(ask(*loser, {"GET", "k"}), "$6\r\nwinner\r\n");
  }
}

TEST_F(ClusterWatchTest, ExecRunsAfterAHandOverUnlessAKeyWasTouched) {
  start_three();
  say(*leads, {"MSET", "quiet", "1", "deleted", "1"});
  say(*leads, {"SET", "expires", "1", "PX", "2000"});
  std::vector<std::pair<TestClient*, std::string_view>> clients;
  for (Member* member : {leads, asked, third}) {
    for (const char* key : {"quiet", "absent"}) clients.emplace_back(&watcher(*member, key), kRan);
    for (const char* key : {"before", "after", "deleted", "came-and-went", "expires"})
      clients.emplace_back(&watcher(*member, key), kAborted);
  }
  say(*leads, {"SET", "before", "1"});
  say(*leads, {"SET", "came-and-went", "1"});
  hand_over(*asked);
  say(*asked, {"SET", "after", "1"});
  say(*asked, {"DEL", "deleted", "came-and-went"});
  run_ms(2000);
  for (const auto& [client, expected] : clients) {
    const std::string key = client->session().watches.key(0).second;
    EXPECT_EQ(transact(*client), expected) << key;
  }
  for (Member* member : alive()) {
    EXPECT_THAT(say(*member, {"INFO", "clients"}), testing::HasSubstr("total_watched_keys:0\r\n"));
  }
}

// The renewal is sent again after EXEC has been answered here.
TEST_F(ClusterWatchTest, ARenewalThatComesLateAbortsNoLaterTransaction) {
  start_three();
  TestClient& client = watcher(*asked, "k");
  cut(asked->id, leads->id);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  held = {{asked->id, leads->id}};
  send_transaction(client);
  run_ms(5);
  say(*leads, {"SET", "k", "1"});
  run_ms(20);
  cut(asked->id, leads->id);
  held.clear();
  EXPECT_EQ(all_replies(client), kAborted);
  say(*leads, {"SET", "k", "2"});
  EXPECT_EQ(transact(client), kRan);
}

TEST_F(ClusterWatchTest, KeysOfSeveralCommandsAndDatabasesAreWatchedAtTheNextLeader) {
  start_three();
  for (const char* touched : {"none", "0", "1"}) {
    TestClient& client = watcher(*third, "k");
    ask(client, {"SELECT", "1"});
    ask(client, {"WATCH", "k", "more"});
    hand_over(leader() == leads ? *asked : *leads);
    ask(client, {"WATCH", "late"});
    const bool touches = std::string_view(touched) != "none";
    if (touches) all_replies(send(*leader(), {{"SELECT", touched}, {"SET", "k", "1"}}));
    EXPECT_EQ(transact(client), touches ? kAborted : kRan) << touched;
  }
}

TEST_F(ClusterWatchTest, AWatchBehindATransactionThatSelectsIsInThatDatabase) {
  start_three();
  TestClient& client =
      send(*third, {{"MULTI"}, {"SELECT", "1"}, {"SET", "a", "1"}, {"EXEC"}, {"WATCH", "k"}});
  all_replies(client);
  all_replies(send(*leads, {{"SELECT", "1"}, {"SET", "k", "1"}}));
  hand_over(*asked);
  EXPECT_EQ(transact(client), kAborted);
}

// The follower applies the earlier write only after it has forwarded WATCH.
TEST_F(ClusterWatchTest, AChangeBeforeWatchDoesNotCountAtALaggingNode) {
  start_three();
  held = {{leads->id, third->id}};
  say(*leads, {"SET", "k", "1"});
  TestClient& client = send(*third, {{"WATCH", "k"}});
  run_ms(5);
  held.clear();
  EXPECT_EQ(all_replies(client), "+OK\r\n");
  hand_over(*asked);
  EXPECT_EQ(transact(client), kRan);
}

// Both replies arrive together, and reflect the write that came after them.
TEST_F(ClusterWatchTest, TheDeletionOfAKeyThatHadExpiredBeforeWatchDoesNotCount) {
  start_three();
  say(*leads, {"SET", "k", "1", "PX", "20"});
  say(*leads, {"CLIENT", "PAUSE", "10000", "WRITE"});  // so that it stays until WATCH
  run_ms(50);
  ASSERT_NE(leads->node->keyspace().find(0, "k"), nullptr);
  TestClient& client = watcher(*asked, "k");
  ASSERT_EQ(leads->node->keyspace().find(0, "k"), nullptr);
  say(*leads, {"CLIENT", "UNPAUSE"});
  hand_over(*third);
  EXPECT_EQ(transact(client), kRan);
}

TEST_F(ClusterWatchTest, AChangeAfterAPipelinedReadCounts) {
  start_three();
  held = {{leads->id, third->id}};
  TestClient& client = send(*third, {{"WATCH", "k"}, {"GET", "k"}});
  run_ms(5);
  say(*leads, {"SET", "k", "1"});
  held.clear();
  EXPECT_EQ(all_replies(client), "+OK\r\n$-1\r\n");
  TestClient& untouched = watcher(*third, "other");
  hand_over(*asked);
  EXPECT_EQ(transact(client), kAborted);
  EXPECT_EQ(transact(untouched), kRan);
}

TEST_F(ClusterWatchTest, AChangeThatTheNodeHasNotAppliedYetCounts) {
  start_three();
  TestClient& client = watcher(*third, "k");
  hand_over(*asked);
  held = {{asked->id, third->id}};
  say(*asked, {"SET", "k", "1"});
  send_transaction(client);
  run_ms(20);
  held.clear();
  EXPECT_EQ(all_replies(client), kAborted);
}

TEST_F(ClusterWatchTest, AnExecUnderWayToALeaderThatDiesRunsOnce) {
  start_three();
  TestClient& client = watcher(*asked, "k");
  held = {{asked->id, leads->id}};
  send_transaction(client);
  run_ms(5);
  kill(*leads);
  held.clear();
  EXPECT_EQ(all_replies(client), kRan);
}

TEST_F(ClusterWatchTest, AnUndoneExecOfTheLeadersOwnClientIsRepeatedWithItsWatch) {
  start_three();
  TestClient &quiet = watcher(*leads, "quiet"), &touched = watcher(*leads, "k");
  TestClient& undone = watcher(*leads, "undone");
  TestClient& writer = connect(*leads);
  depose_leader(
      [&] {
        writer.send({"SET", "undone", "1"});
        writer.send({"QUIT"});  // so that the write is not repeated
        writer.pump();
        for (TestClient* client : {&quiet, &touched, &undone}) send_transaction(*client);
      },
      {"SET", "k", "1"});
  EXPECT_EQ(all_replies(quiet), kRan);
  EXPECT_EQ(all_replies(touched), kAborted);
  EXPECT_EQ(all_replies(undone), kRan);
}

TEST_F(ClusterWatchTest, AWatchThatFindsNoNextLeaderWatchesNothing) {
  start_three();
  isolate(*leads);
  send(*leads, {{"SET", "k", "1"}});
  TestClient& client = send(*leads, {{"WATCH", "k"}});
  EXPECT_THAT(all_replies(client), testing::StartsWith("-"));
  EXPECT_EQ(ask(client, {"UNWATCH"}), "+OK\r\n");
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(transact(client), kRan);
}

TEST_F(ClusterWatchTest, AnUndonePipelineIsRepeatedWithItsWatchesInOrder) {
  start_three();
  TestClient& client = connect(*leads);
  depose_leader([&] {
    for (const Words& words : std::vector<Words>{{"SET", "k", "1"},
                                                 {"WATCH", "dropped"},
                                                 {"SET", "dropped", "1"},
                                                 {"UNWATCH"},
                                                 {"WATCH", "k"}}) {
      client.send(words);
    }
    send_transaction(client);
    client.send({"WATCH", "last"});
  });
  EXPECT_EQ(all_replies(client),
            base::concat("+OK\r\n+OK\r\n+OK\r\n+OK\r\n+OK\r\n", kRan, "+OK\r\n"));
  say(*leader(), {"SET", "last", "1"});
  EXPECT_EQ(transact(client), kAborted);
}

}  // namespace
}  // namespace kvorum::server
