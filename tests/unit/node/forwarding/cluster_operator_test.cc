// What an operator says to any node has its effect, and what one node tells a client means the same
// at the others.
#include <set>

#include "server/engine/dispatch/gate_choice.h"
#include "server/engine/interfaces/script_interface.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class OperatorTest : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;
  using Mode = ClientPause::Mode;
  static constexpr char kOk[] = "+OK\r\n";

  void SetUp() override {
    start(3, {{"busy-reply-threshold", "1"}});
    settle();
    leads_ = leader();
    std::vector<Member*> others = alive();
    std::erase(others, leads_);
    asked_ = others[0];
    third_ = others[1];
  }
  void settle() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
  }
  // The clocks of a node that was down have stood still.
  void restart(Member& member) {
    if (member.node != nullptr) kill(member);
    member.host.wall_now_us = alive().front()->host.wall_now_us;
    open(member);
    settle();
  }
  std::string say(Member& member, const Words& words) { return ask(connect(member), words); }
  TestClient& begin(Member& member, const std::vector<Words>& commands) {
    TestClient& client = connect(member);
    for (const Words& words : commands) client.send(words);
    run_ms(50);
    return client;
  }
  static Mode pause_of(Member& member) {
    return member.node->client_pause().mode(member.host.monotonic_now_us);
  }
  void expect_pause(Mode mode) {
    for (Member* member : alive()) EXPECT_EQ(pause_of(*member), mode) << member->id.value();
  }
  static std::string id_of(TestClient& client) { return std::to_string(client.session().id); }

  Member* leads_ = nullptr;
  Member* asked_ = nullptr;
  Member* third_ = nullptr;
};

// --- CLIENT PAUSE.

TEST_F(OperatorTest, AMemberCanOnlyAddAddressesWhileItRuns) {
  const auto bind = [&](const char* addresses) {
    return ask(connect(*asked_), {"CONFIG", "SET", "bind", addresses});
  };
  for (const char* fewer : {"127.0.0.1", "*", "10.0.0.1 ::*"})
    EXPECT_THAT(bind(fewer), HasSubstr("can only add addresses")) << fewer;
  for (const char* more : {"10.0.0.1 127.0.0.1 -::1", "* -::*"})
    EXPECT_THAT(bind(more), HasSubstr("this host has no sockets")) << more;
}

TEST_F(OperatorTest, RestartsAndRefusalsOfNodesCountAsNoErrors) {
  for (Member* member : {asked_, leads_, third_}) restart(*member);
  EXPECT_THAT(ask(connect(*asked_), {"REPLCONF", "HELLO", "refused"}), StartsWith("-NOAUTH"));
  for (Member* member : everyone()) EXPECT_EQ(member->node->statistics().error_replies, 0u);
}

TEST_F(OperatorTest, ARedisReplicaCountsOnlyBeyondTheVoters) {
  const auto missing = [&](const char* wanted) {
    EXPECT_TRUE(leads_->options.set(*OptionTable::find("min-replicas-to-write"), wanted).ok());
    leads_->node->migration_status().good_replicas = 1;
    return missing_voters(*leads_->node, leads_->node->connect());
  };
  EXPECT_EQ(missing("3"), 0u);
  EXPECT_EQ(missing("4"), 1u);
  kill(*third_);
  run_ms(2000);
  EXPECT_EQ(missing("2"), 1u);
}

TEST_F(OperatorTest, PauseAtAFollowerHoldsWritesAtAllNodesUntilUnpauseAtAnother) {
  ASSERT_EQ(say(*asked_, {"CLIENT", "PAUSE", "60000", "WRITE"}), kOk);
  std::vector<TestClient*> writers;
  for (Member* member : alive()) writers.push_back(&begin(*member, {{"INCR", "n"}}));
  for (Member* member : alive()) EXPECT_EQ(say(*member, {"GET", "n"}), "$-1\r\n");
  ASSERT_EQ(say(*third_, {"CLIENT", "UNPAUSE"}), kOk);
  run_ms(50);
  for (TestClient* writer : writers) EXPECT_THAT(writer->take(), StartsWith(":"));
}

TEST_F(OperatorTest, PauseIsAnsweredWhenAllHaveConfirmedOrAfterAnElectionTimeout) {
  held = {{asked_->id, third_->id}};
  TestClient& client = begin(*asked_, {{"CLIENT", "PAUSE", "60000", "WRITE"}, {"PING"}});
  EXPECT_EQ(client.take(), "");
  held.clear();
  run_ms(5);
  EXPECT_EQ(client.take(), "+OK\r\n+PONG\r\n");
  held = {{asked_->id, third_->id}};
  EXPECT_EQ(ask(client, {"CLIENT", "UNPAUSE"}, asked_->options.values().election_timeout_ms + 20),
            kOk);
  expect_pause(Mode::kNone);  // the leader has passed it on
}

TEST_F(OperatorTest, PauseInATransactionDoesNotWait) {
  const std::vector<Words> commands = {
      {"MULTI"}, {"SET", "k", "v"}, {"CLIENT", "PAUSE", "60000", "WRITE"}, {"EXEC"}};
  EXPECT_THAT(begin(*leads_, commands).take(), EndsWith("*2\r\n+OK\r\n+OK\r\n"));
  expect_pause(Mode::kWrite);
}

TEST_F(OperatorTest, PauseOutlastsAFailoverAndARestartedNodeGetsTheTimeThatIsLeft) {
  ASSERT_EQ(say(*leads_, {"CLIENT", "PAUSE", "20000", "WRITE"}), kOk);
  const int64_t end_us = asked_->host.monotonic_now_us + 20'000'000;
  TestClient& writer = begin(*asked_, {{"INCR", "n"}});
  kill(*leads_);
  settle();
  run_ms(5000);
  restart(*leads_);
  run_ms((end_us - asked_->host.monotonic_now_us) / 1000 - 100);
  expect_pause(Mode::kWrite);
  EXPECT_EQ(writer.take(), "");
  run_ms(200);
  expect_pause(Mode::kNone);
  EXPECT_EQ(writer.take(), ":1\r\n");
}

TEST_F(OperatorTest, NodeThatMissedUnpauseIsReleasedAndPausesNobody) {
  ASSERT_EQ(say(*third_, {"CLIENT", "PAUSE", "600000", "WRITE"}), kOk);
  isolate(*third_);
  ASSERT_EQ(say(*asked_, {"CLIENT", "UNPAUSE"}), kOk);
  ASSERT_EQ(pause_of(*third_), Mode::kWrite);
  heal();
  ASSERT_TRUE(wait_for([&] {
    EXPECT_EQ(pause_of(*leads_), Mode::kNone);
    return settled();
  }));
  run_ms(10);
  expect_pause(Mode::kNone);
}

TEST_F(OperatorTest, PauseAtANodeThatMissedAnEarlierUnpauseCounts) {
  isolate(*third_);
  ASSERT_EQ(say(*asked_, {"CLIENT", "UNPAUSE"}), kOk);
  run_ms(100);
  heal();
  ASSERT_EQ(say(*third_, {"CLIENT", "PAUSE", "600000", "WRITE"}), kOk);
  settle();
  expect_pause(Mode::kWrite);
}

TEST_F(OperatorTest, PausesThatCrossGiveTheLongerAndStricterOne) {
  connect(*asked_).send({"CLIENT", "PAUSE", "2000", "WRITE"});
  connect(*third_).send({"CLIENT", "PAUSE", "100", "ALL"});
  held = {{asked_->id, third_->id}, {third_->id, asked_->id}};
  run_ms(1000);
  expect_pause(Mode::kAll);
}

TEST_F(OperatorTest, PauseThatIsOverDoesNotMakeTheNextOneStricter) {
  held = {{asked_->id, third_->id}, {asked_->id, leads_->id}};
  TestClient& client = begin(*asked_, {{"CLIENT", "PAUSE", "80", "ALL"}});
  held.clear();
  client.send({"CLIENT", "PAUSE", "60000", "WRITE"});
  run_ms(200);
  EXPECT_EQ(client.take(), "+OK\r\n+OK\r\n");
  expect_pause(Mode::kWrite);
}

// --- REPLICAOF NO ONE.

TEST_F(OperatorTest, ReplicaOfNoOneMakesAFollowerTheLeader) {
  EXPECT_THAT(begin(*asked_, {{"INCR", "n"}, {"REPLICAOF", "NO", "ONE"}, {"ROLE"}}).take(),
              StartsWith(":1\r\n+OK\r\n*3\r\n$6\r\nmaster"));
  settle();
  ASSERT_EQ(say(*third_, {"CLIENT", "PAUSE", "60000", "WRITE"}), kOk);
  EXPECT_EQ(say(*third_, {"SLAVEOF", "no", "one"}), kOk);
  EXPECT_TRUE(cluster_of(*third_->node).leads());
  EXPECT_EQ(say(*third_, {"REPLICAOF", "NO", "ONE"}), kOk);
}

TEST_F(OperatorTest, ReplicaOfNoOneSaysWhyTheNodeCannotLead) {
  const Words command = {"REPLICAOF", "NO", "ONE"};
  EXPECT_THAT(begin(*asked_, {{"MULTI"}, command, {"EXEC"}}).take(), HasSubstr("a transaction"));
  EXPECT_THAT(begin(*asked_, {{"MULTI"}, {"INCR", "n"}, command, {"EXEC"}}).take(),
              HasSubstr("a transaction"));
  held = {{asked_->id, leads_->id}};
  EXPECT_THAT(say(*asked_, command), StartsWith("-TIMEOUT"));
  isolate(*asked_);
  EXPECT_THAT(say(*asked_, command), HasSubstr("not connected to a leader"));
  heal();
  settle();
  const std::string id = std::to_string(asked_->id.value());
  ASSERT_EQ(say(*leads_, {"MEMBER", "REMOVE", id}), kOk);
  ASSERT_EQ(say(*leads_, {"MEMBER", "ADD", id, "127.0.0.1:700" + id, "LEARNER"}), kOk);
  settle();
  EXPECT_THAT(say(*asked_, command), HasSubstr("not a voter"));
  EXPECT_EQ(leader(), leads_);
}

TEST_F(OperatorTest, ReplicaOfNoOneGetsTheLeadersRefusal) {
  held = {{leads_->id, third_->id}};
  ASSERT_EQ(say(*leads_, {"SET", "missed", "1"}), kOk);
  ASSERT_EQ(
      say(*leads_, {"FAILOVER", "TO", "127.0.0.1", std::to_string(7000 + third_->id.value())}),
      kOk);
  EXPECT_EQ(say(*asked_, {"REPLICAOF", "NO", "ONE"}),
            "-ERR this node cannot become the leader: FAILOVER already in progress.\r\n");
}

// --- Ids and cursors.

TEST_F(OperatorTest, IdsAreUniqueRiseAndDoNotReturnAfterARestart) {
  std::set<uint64_t> ids;
  const auto collect = [&](Member& member) {
    uint64_t last = 0;
    for (int i = 0; i < 20; ++i) {
      const uint64_t id = std::stoull(say(member, {"CLIENT", "ID"}).substr(1));
      EXPECT_GT(id, last);
      last = id;
      EXPECT_LT(id, uint64_t{1} << 53);
      EXPECT_TRUE(ids.insert(id).second) << id;
    }
  };
  for (Member* member : alive()) collect(*member);
  restart(*asked_);
  collect(*asked_);
}

TEST_F(OperatorTest, KillByIdReachesTheClientsNodeAndNoStranger) {
  TestClient& victim = connect(*third_);
  TestClient& stranger = connect(*asked_);
  EXPECT_EQ(say(*asked_, {"CLIENT", "KILL", "ID", id_of(victim), "TYPE", "pubsub"}), ":0\r\n");
  EXPECT_EQ(say(*asked_, {"CLIENT", "KILL", "ID", id_of(victim)}), ":1\r\n");
  EXPECT_TRUE(victim.closed());
  EXPECT_FALSE(stranger.closed());
  EXPECT_EQ(say(*asked_, {"CLIENT", "KILL", "ID", id_of(victim)}), ":0\r\n");
  EXPECT_EQ(say(*asked_, {"CLIENT", "KILL", "ID", "100009"}), ":0\r\n");
  begin(*leads_, {{"MULTI"}, {"CLIENT", "KILL", "ID", id_of(stranger)}, {"EXEC"}});
  EXPECT_TRUE(stranger.closed());
}

TEST_F(OperatorTest, KillByIdSaysWhenTheClientsNodeDoesNotAnswer) {
  const Words command = {"CLIENT", "KILL", "ID", id_of(connect(*third_))};
  Words longer = command;
  longer.insert(longer.end(), {"ADDR", std::string(1000, 'x')});
  EXPECT_THAT(say(*asked_, longer), HasSubstr("too long"));
  held = {{asked_->id, third_->id}};
  EXPECT_THAT(say(*asked_, command), StartsWith("-TIMEOUT"));
  TestClient& client = begin(*asked_, {command});
  separate(asked_->id, third_->id);
  run_ms(10);
  EXPECT_THAT(client.take(), StartsWith("-TIMEOUT"));
  EXPECT_THAT(say(*asked_, command), AllOf(StartsWith("-TRYAGAIN"), HasSubstr("be reached")));
}

TEST_F(OperatorTest, UnblockReachesAWaiterAtAnyNode) {
  for (Member* home : alive()) {
    for (Member* member : alive()) {
      TestClient& waiter = begin(*home, {{"BLPOP", "q", "0"}});
      EXPECT_EQ(say(*member, {"CLIENT", "UNBLOCK", id_of(waiter), "ERROR"}), ":1\r\n");
      run_ms(5);
      EXPECT_THAT(waiter.take(), StartsWith("-UNBLOCKED"));
      EXPECT_EQ(say(*member, {"CLIENT", "UNBLOCK", id_of(waiter)}), ":0\r\n");
    }
  }
}

TEST_F(OperatorTest, RedirectToAClientOfAnotherNodeSaysWhyNot) {
  const std::string id = id_of(connect(*third_));
  connect(*asked_);
  EXPECT_THAT(say(*asked_, {"CLIENT", "TRACKING", "ON", "REDIRECT", id}),
              AllOf(StartsWith("-ERR The client ID you want redirect to does not exist"),
                    HasSubstr(base::concat("node ", third_->id.value()))));
}

TEST_F(OperatorTest, CursorsMeanTheSameAtAllNodes) {
  TestClient& writer = connect(*leads_);
  for (int i = 0; i < 600; ++i) {
    const std::string name = base::concat("name", i);
    for (const Words& words : std::vector<Words>{{"SET", name, "1"},
                                                 {"HSET", "h", name, "1"},
                                                 {"SADD", "s", name},
                                                 {"ZADD", "z", "1", name}}) {
      writer.send(words);
    }
  }
  run_ms(100);
  restart(*third_);
  for (Words words : std::vector<Words>{
           {"SCAN", "0"}, {"HSCAN", "h", "0"}, {"SSCAN", "s", "0"}, {"ZSCAN", "z", "0"}}) {
    for (int step = 0; step < 2; ++step) {
      const std::string reply = say(*leads_, words);
      for (Member* member : alive()) EXPECT_EQ(say(*member, words), reply);
      const size_t at = reply.find('\n', 4) + 1;
      words.back() = reply.substr(at, reply.find('\r', at) - at);
      ASSERT_NE(words.back(), "0") << words[0];
    }
  }
}

// --- Busy scripts. tests/integration/cluster/cluster_busy_script_test.cc has them with real
// sockets.

class OperatorBusyTest : public OperatorTest {
 protected:
  static constexpr char kEndless[] = "redis.call('set', 'half', 1) while true do end";

  // Runs the command, and `steps` when it keeps `busy` busy. A script that outlives them is killed.
  std::string while_busy(Member& busy, Member& from, const Words& command,
                         std::function<void()> steps) {
    busy_ = &busy;
    busy.host.while_busy = [&] {
      if (steps == nullptr) return busy.node->scripts().kill();
      turn();
      std::exchange(steps, nullptr)();
      killed_ = busy.node->keys().refused();
    };
    return say(from, command);
  }
  // The other nodes work. The busy one is shown what they send, and gets it again later.
  void turn() {
    for (int round = 0; round < 4; ++round) {
      deliver(*busy_);
      for (Member* member : alive()) {
        if (member == busy_) continue;
        for (const auto& client : member->clients) client->pump();
        member->node->end_turn();
        show(*member);
      }
    }
  }
  void show(Member& from) {
    const auto connection = connections.find({from.id, busy_->id});
    const std::string bytes = from.host.unsent[busy_->id];
    if (connection == connections.end() || bytes.empty()) return;
    resp::Parser parser;
    std::ranges::copy(bytes, parser.reserve(bytes.size()).begin());
    parser.commit(bytes.size());
    while (parser.next() == resp::Parser::Result::kCommand) {
      cluster_of(*busy_->node)
          .requests()
          .look_while_busy(*connection->second.session, parser.arguments());
    }
  }
  std::string meanwhile(Member& member, const std::vector<Words>& commands) {
    TestClient& client = *spare_.at(member.id).at(used_++);
    for (const Words& words : commands) client.send(words);
    turn();
    return client.take();
  }
  // The fixture is walking its lists of clients while a script runs, so none can be added then.
  void SetUp() override {
    OperatorTest::SetUp();
    for (Member* member : alive()) {
      for (int i = 0; i < 20; ++i) spare_[member->id].push_back(&connect(*member));
    }
  }

  Member* busy_ = nullptr;
  bool killed_ = false;
  std::map<NodeId, std::vector<TestClient*>> spare_;
  size_t used_ = 0;
};

TEST_F(OperatorBusyTest, FollowersRefuseWhatNeedsABusyLeaderAndKillItsScript) {
  const std::string busy = base::concat("-", kBusyWithScript.text(), "\r\n");
  const std::string reply = while_busy(*leads_, *asked_, {"EVAL", kEndless, "0"}, [&] {
    EXPECT_EQ(meanwhile(*asked_, {{"PING"}}), busy);
    EXPECT_EQ(meanwhile(*third_, {{"PING"}}), "+PONG\r\n");
    EXPECT_EQ(meanwhile(*third_, {{"INCR", "n"}, {"GET", "n"}}), busy + busy);
    EXPECT_EQ(meanwhile(*asked_, {{"CLIENT", "CONSISTENCY", "SESSION"}, {"GET", "half"}}),
              "+OK\r\n$-1\r\n");
    EXPECT_THAT(meanwhile(*third_, {{"MULTI"}, {"INCR", "n"}, {"EXEC"}}),
                AllOf(StartsWith("+OK\r\n" + busy + "-EXECABORT"), EndsWith(busy.substr(1))));
    EXPECT_EQ(meanwhile(*third_, {{"FUNCTION", "KILL"}}), busy);
    EXPECT_EQ(meanwhile(*third_, {{"REPLICAOF", "NO", "ONE"}}), busy);
    EXPECT_EQ(meanwhile(*third_, {{"SCRIPT", "KILL"}, {"INCR", "after"}}), kOk);
  });
  EXPECT_TRUE(killed_);
  EXPECT_THAT(reply, HasSubstr("killed by user"));
  run_ms(50);
  EXPECT_EQ(say(*asked_, {"MGET", "half", "n", "after"}), "*3\r\n$-1\r\n$-1\r\n$1\r\n1\r\n");
  EXPECT_EQ(leader(), leads_) << "a request that was answered is not executed again";
  EXPECT_THAT(say(*asked_, {"SCRIPT", "KILL"}), StartsWith("-NOTBUSY"));
}

TEST_F(OperatorBusyTest, FunctionIsShownAndKilledAtAFollower) {
  say(*asked_, {"FUNCTION", "LOAD",
                "#!lua name=l\nredis.register_function('f', function() while true do end end)"});
  while_busy(*leads_, *asked_, {"FCALL", "f", "0"}, [&] {
    EXPECT_THAT(meanwhile(*asked_, {{"FUNCTION", "STATS"}}), HasSubstr("duration_ms"));
    EXPECT_THAT(meanwhile(*asked_, {{"SCRIPT", "KILL"}}), HasSubstr("only call FUNCTION KILL"));
    EXPECT_THAT(meanwhile(*asked_, {{"INCR", "n"}}), HasSubstr("only call FUNCTION KILL"));
    EXPECT_EQ(meanwhile(*asked_, {{"FUNCTION", "KILL"}}), kOk);
  });
  EXPECT_TRUE(killed_);
}

TEST_F(OperatorBusyTest, LeaderKillsTheScriptOfAFollower) {
  while_busy(*asked_, *asked_, {"EVAL_RO", "while true do end", "0"}, [&] {
    EXPECT_EQ(meanwhile(*third_, {{"PING"}}), "+PONG\r\n");
    EXPECT_EQ(meanwhile(*leads_, {{"SCRIPT", "KILL"}}), kOk);
  });
  EXPECT_TRUE(killed_);
}

TEST_F(OperatorBusyTest, LeaderIsNotBusyForEverIfTheNewsOfTheEndIsLost) {
  while_busy(*leads_, *asked_, {"EVAL", kEndless, "0"}, [&] {
    EXPECT_THAT(meanwhile(*third_, {{"INCR", "n"}}), StartsWith("-BUSY"));
    held = {{leads_->id, third_->id}};
  });
  cut(leads_->id, third_->id);
  held.clear();
  settle();
  EXPECT_EQ(say(*third_, {"INCR", "n"}), ":1\r\n");
}

}  // namespace
}  // namespace kvorum::server
