// SENTINEL, Sentinel's events, and real Sentinels. redis-tests/sentinel/ compares the replies with
// those of real Sentinels, and has the client libraries.
#include "server/engine/dispatch/refusals.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

std::string bulk_strings(const std::vector<std::string>& texts) {
  std::string bytes;
  for (const std::string& text : texts)
    bytes += base::concat("$", text.size(), "\r\n", text, "\r\n");
  return bytes;
}

using SentinelAlone = NodeFixture;

TEST_F(SentinelAlone, NeedsANameAndNamesTheAddressAtWhichItWasAsked) {
  EXPECT_THAT(run({"SENTINEL", "MASTERS"}), AllOf(StartsWith("-ERR"), HasSubstr("sentinel-name")));
  ASSERT_EQ(run({"CONFIG", "SET", "sentinel-name", "m"}), "+OK\r\n");
  Session& session = connect();
  session.connection.local_address = "[::1]:6380";
  EXPECT_EQ(run(session, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m"}),
            "*2\r\n" + bulk_strings({"::1", "6380"}));
  session.connection.unix_socket = true;
  EXPECT_EQ(run(session, {"SENTINEL", "GET-PRIMARY-ADDR-BY-NAME", "m"}),
            "*2\r\n" + bulk_strings({"127.0.0.1", std::to_string(options.values().port)}));
  EXPECT_EQ(run({"SENTINEL", "REPLICAS", "m"}), "*0\r\n");
  EXPECT_EQ(run({"SENTINEL", "SENTINELS", "m"}), "*0\r\n");
  EXPECT_THAT(run({"SENTINEL", "CKQUORUM", "m"}), StartsWith("+OK 1 usable"));
  EXPECT_THAT(run({"SENTINEL", "FAILOVER", "m"}), StartsWith("-NOGOODSLAVE"));
  EXPECT_THAT(run({"SENTINEL", "REMOVE", "m"}), StartsWith("-ERR unknown subcommand"));
  EXPECT_THAT(run({"EVAL", "return redis.call('SENTINEL', 'MASTERS')", "0"}),
              HasSubstr("not allowed from script"));
}

class SentinelOfThree : public ThreeNodes {
 protected:
  // The name is the cluster's id.
  const Words kWhere = {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "test"};
  const Words kFailover = {"SENTINEL", "FAILOVER", "test"};
  const Words kPause = {"CLIENT", "PAUSE", "180000", "WRITE"};
  const Words kRewrite = {"CONFIG", "REWRITE"};
  const Words kKill = {"CLIENT", "KILL", "TYPE", "normal"};

  static std::string port_of(const Member& member) {
    return std::to_string(7000 + member.id.value());
  }
  static std::string address_reply(const Member& member) {
    return "*2\r\n" + bulk_strings({"127.0.0.1", port_of(member)});
  }
  static std::string switched(const Member& from, const Member& to) {
    return bulk_strings({"+switch-master", base::concat("test 127.0.0.1 ", port_of(from),
                                                        " 127.0.0.1 ", port_of(to))});
  }
  static std::string about_replica(const std::string& event, const Member& replica,
                                   const Member& master) {
    return bulk_strings(
        {event, base::concat("slave 127.0.0.1:", port_of(replica), " 127.0.0.1 ", port_of(replica),
                             " @ test 127.0.0.1 ", port_of(master))});
  }
  TestClient& listener(Member& at, const Words& words) {
    TestClient& client = connect(at);
    ask(client, words);
    return client;
  }
  void settle() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(1000);  // events after a failure come an election timeout late
  }
  // Each of these makes the library that uses it ask the next node.
  void expect_no_master(Member& member, std::string_view error) {
    EXPECT_EQ(say(member, kWhere), "*-1\r\n");
    EXPECT_EQ(say(member, {"SENTINEL", "MASTERS"}), "*0\r\n");
    EXPECT_THAT(say(member, {"SENTINEL", "MASTER", "test"}), StartsWith(std::string(error)));
    EXPECT_THAT(say(member, {"SENTINEL", "REPLICAS", "test"}), StartsWith(std::string(error)));
    EXPECT_THAT(say(member, kFailover), StartsWith(std::string(error)));
  }
  std::string transact(Member& at, std::vector<Words> commands, const std::string& name = "user") {
    commands.insert(commands.begin(), Words{"MULTI"});
    commands.insert(commands.begin(), Words{"CLIENT", "SETNAME", name});
    commands.push_back(Words{"EXEC"});
    std::string replies = all_replies(send(at, commands));
    run_ms(200);
    return replies;
  }
  std::string reconfigure(Member& at, const std::string& host, const std::string& port) {
    return transact(
        at, {{"SLAVEOF", host, port}, kRewrite, kKill, {"CLIENT", "KILL", "TYPE", "pubsub"}});
  }
  void expect_refused_everywhere(const std::vector<Words>& commands,
                                 const std::string& name = "user") {
    for (Member* member : alive()) {
      TestClient& client = connect(*member);
      ASSERT_THAT(transact(*member, commands, name), HasSubstr("-EXECABORT"));
      ASSERT_FALSE(client.closed());
      EXPECT_THAT(ask(client, {"INFO", "clients"}), HasSubstr("paused_actions:none"));
      EXPECT_EQ(ask(client, {"SET", "free", "1"}), "+OK\r\n");
      EXPECT_EQ(ask(client, {"EXISTS", "k"}), ":0\r\n");
      EXPECT_EQ(leader(), leads);
    }
  }
};

TEST_F(SentinelOfThree, EveryNodeNamesTheLeaderAlsoInTransactionsAndPipelines) {
  start_three({{"appear-as-master", "yes"}});
  for (Member* member : alive()) {
    EXPECT_EQ(say(*member, kWhere), address_reply(*leads));
    EXPECT_EQ(all_replies(send(*member, {{"SET", "k", "v"}, kWhere, {"GET", "k"}})),
              "+OK\r\n" + address_reply(*leads) + "$1\r\nv\r\n");
    const std::string id = say(*member, {"SENTINEL", "MYID"});
    EXPECT_THAT(
        all_replies(send(*member, {{"MULTI"}, {"INCR", "n"}, {"SENTINEL", "MYID"}, {"EXEC"}})),
        EndsWith(id));
    for (Member* other : alive()) {
      const std::string others = say(*other, {"SENTINEL", "SENTINELS", "test"});
      EXPECT_EQ(others.find(id) == others.npos, other == member);
    }
  }
  set(*asked, "sentinel-name", "m");
  EXPECT_EQ(say(*asked, kWhere), "*-1\r\n");
  EXPECT_EQ(say(*asked, {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m"}), address_reply(*leads));
}

TEST_F(SentinelOfThree, AQuestionWaitsForTheElectionUnlessItIsInATransaction) {
  start_three();
  TestClient& early = listener(*third, {"SUBSCRIBE", "+switch-master"});
  kill(*leads);
  TestClient& waiting = send(*asked, {kWhere});
  EXPECT_THAT(send(*asked, {{"MULTI"}, kWhere, {"EXEC"}}).take(), EndsWith("*1\r\n*-1\r\n"));
  EXPECT_THAT(send(*asked, {kFailover}).take(), StartsWith("-INPROG"));
  const std::string reply = all_replies(waiting);
  run_ms(50);
  EXPECT_THAT(early.take(), IsEmpty()) << "ioredis needs the answer before the event";
  TestClient& late = listener(*third, {"SUBSCRIBE", "+switch-master"});
  settle();
  EXPECT_THAT(early.take(), EndsWith(switched(*leads, *leader())));
  EXPECT_THAT(late.take(), IsEmpty());
  EXPECT_EQ(reply, address_reply(*leader()));
  EXPECT_THAT(say(*asked, {"SENTINEL", "REPLICAS", "test"}),
              HasSubstr("s_down,slave,disconnected"));
  EXPECT_THAT(say(*asked, {"SENTINEL", "CKQUORUM", "test"}), StartsWith("+OK 2 usable"));
}

TEST_F(SentinelOfThree, ALeaderThatIsCutOffNamesNobodyAndKeepsItsClients) {
  start_three();
  TestClient& client = connect(*leads);
  isolate(*leads);
  ASSERT_TRUE(wait_for([&] { return !cluster_of(*leads->node).leads(); }));
  expect_no_master(*leads, "-CLUSTERDOWN");
  EXPECT_THAT(say(*leads, {"SENTINEL", "CKQUORUM", "test"}), StartsWith("-NOQUORUM 1 usable"));
  EXPECT_FALSE(client.closed());
}

TEST_F(SentinelOfThree, WithTheOptionANodeThatIsCutOffAnswersItsClientsAndClosesThemOnce) {
  start_three({{"sentinel-name", "test"}});
  TestClient& idle = connect(*leads);
  isolate(*leads);
  TestClient& writer = send(*leads, {{"INCR", "n"}});
  ASSERT_TRUE(wait_for([&] { return idle.closed() && writer.closed(); }));
  run_ms(10);
  EXPECT_THAT(writer.take(), StartsWith("-"));
  TestClient& later = connect(*leads);
  run_ms(1000);
  EXPECT_FALSE(later.closed());
}

TEST_F(SentinelOfThree, ANodeThatLoadsOrStartsAloneOrWasRemovedNamesNobody) {
  start_three();
  ASSERT_EQ(say(*leads, {"MEMBER", "REMOVE", std::to_string(third->id.value())}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return cluster_of(*third->node).removed(); }));
  expect_no_master(*third, base::concat("-", kNoMember.text()));

  kill(*asked);
  isolate(*asked);
  asked->background_stuck = asked->disk_stuck = true;
  open(*asked);
  ASSERT_FALSE(asked->node->loaded());
  expect_no_master(*asked, "-LOADING");
  asked->background_stuck = asked->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return asked->node->loaded(); }));
  expect_no_master(*asked, "-CLUSTERDOWN");
  EXPECT_FALSE(cluster_of(*asked->node).outage()) << "the answers have waited";
}

TEST_F(SentinelOfThree, FailoverAtAnyNodeIsPublishedOnceAtEach) {
  start_three();
  std::vector<TestClient*> plain, patterns;
  for (Member* member : alive()) {
    plain.push_back(&listener(*member, {"SUBSCRIBE", "+switch-master"}));
    patterns.push_back(&listener(*member, {"PSUBSCRIBE", "+sw*"}));
  }
  for (const bool at_leader : {false, true}) {
    Member& before = *leader();
    ASSERT_EQ(say(at_leader ? before : follower(), kFailover), "+OK\r\n");
    run_ms(100);
    settle();
    ASSERT_NE(leader(), &before);
    const std::string event = switched(before, *leader());
    for (TestClient* each : plain) {
      EXPECT_EQ(each->take(), "*3\r\n" + bulk_strings({"message"}) + event);
    }
    for (TestClient* each : patterns) {
      EXPECT_EQ(each->take(), "*4\r\n" + bulk_strings({"pmessage", "+sw*"}) + event);
    }
  }
}

TEST_F(SentinelOfThree, FailoverSaysWhyItDoesNotBegin) {
  start_three();
  EXPECT_THAT(all_replies(send(*asked, {{"MULTI"}, kFailover, {"EXEC"}})), HasSubstr("EXECABORT"));
  held = {{leads->id, third->id}};
  ASSERT_EQ(say(*leads, {"SET", "missed", "1"}), "+OK\r\n");
  ASSERT_EQ(say(*leads, {"FAILOVER", "TO", "127.0.0.1", port_of(*third)}), "+OK\r\n");
  for (Member* at : {leads, asked}) EXPECT_THAT(say(*at, kFailover), StartsWith("-INPROG"));
  ASSERT_EQ(say(*leads, {"FAILOVER", "ABORT"}), "+OK\r\n");
  heal();
  settle();
  const std::string id = std::to_string(asked->id.value());
  ASSERT_EQ(say(*leads, {"MEMBER", "REMOVE", std::to_string(third->id.value())}), "+OK\r\n");
  kill(*third);
  ASSERT_EQ(say(*leads, {"MEMBER", "REMOVE", id}), "+OK\r\n");
  ASSERT_EQ(say(*leads, {"MEMBER", "ADD", id, "127.0.0.1:" + port_of(*asked), "LEARNER"}),
            "+OK\r\n");
  settle();
  for (Member* at : {leads, asked}) {
    EXPECT_THAT(say(*at, kFailover), StartsWith("-NOGOODSLAVE"));
    EXPECT_EQ(say(*at, kWhere), address_reply(*leads));
    EXPECT_THAT(say(*at, {"SENTINEL", "REPLICAS", "test"}),
                HasSubstr(bulk_strings({"slave-priority", "0"})));
  }
}

TEST_F(SentinelOfThree, EventsFollowALeaderThatDiesAndComesBack) {
  start_three();
  TestClient& all = listener(*asked, {"PSUBSCRIBE", "*"});
  const auto event = [](const std::string& rest) {
    return "*4\r\n" + bulk_strings({"pmessage", "*"}) + rest;
  };
  run_ms(1000);
  EXPECT_THAT(all.take(), IsEmpty());
  kill(*leads);
  settle();
  EXPECT_EQ(all.take(),
            event(bulk_strings({"+sdown", "master test 127.0.0.1 " + port_of(*leads)})) +
                event(switched(*leads, *leader())) +
                event(about_replica("+slave", *leads, *leader())) +
                event(about_replica("+sdown", *leads, *leader())));
  leads->host.wall_now_us = asked->host.wall_now_us;
  open(*leads);
  TestClient& early = send(*leads, {{"SUBSCRIBE", "+switch-master"}});
  settle();
  EXPECT_EQ(all.take(), event(about_replica("-sdown", *leads, *leader())));
  EXPECT_THAT(early.take(), AllOf(HasSubstr("subscribe"), Not(HasSubstr("message"))));
}

TEST_F(SentinelOfThree, TheSameLeaderAfterAPartitionIsNoSwitch) {
  start_three();
  TestClient& all = listener(*asked, {"PSUBSCRIBE", "*"});
  isolate(*asked);
  run_ms(2000);
  heal();
  settle();
  EXPECT_THAT(all.take(),
              AllOf(HasSubstr(bulk_strings({"-sdown", "master test 127.0.0.1 " + port_of(*leads)})),
                    Not(HasSubstr("+switch-master"))));
}

TEST_F(SentinelOfThree, TheFirstLeaderAfterAnOutageAtTheStartIsPublished) {
  start_three();
  kill(*asked);
  isolate(*asked);
  open(*asked);
  TestClient& client = listener(*asked, {"SUBSCRIBE", "+switch-master"});
  ASSERT_TRUE(wait_for([&] { return cluster_of(*asked->node).outage(); }));
  run_ms(20);
  heal();
  settle();
  EXPECT_EQ(client.take(), "*3\r\n" + bulk_strings({"message"}) + switched(*leads, *leads));
}

TEST_F(SentinelOfThree, ANodeWithoutTheCommandPublishesNothing) {
  start_three();
  asked->options.set_command_names({{"sentinel", ""}});
  third->options.set_command_names({{"failover", ""}});
  TestClient& all = listener(*asked, {"PSUBSCRIBE", "*"});
  EXPECT_THAT(say(*asked, kWhere), StartsWith("-ERR unknown command"));
  ASSERT_EQ(say(*third, kFailover), "+OK\r\n");
  run_ms(200);
  EXPECT_NE(leader(), leads);
  EXPECT_THAT(all.take(), IsEmpty());
}

TEST_F(SentinelOfThree, ARealSentinelClosesNoConnectionAndDemotesNobody) {
  start_three();
  for (Member* member : alive()) {
    TestClient &client = connect(*member), &listening = subscriber(*member);
    EXPECT_THAT(reconfigure(*member, "127.0.0.1", port_of(*third)), HasSubstr("-EXECABORT"));
    EXPECT_THAT(reconfigure(*leads, "NO", "ONE"), HasSubstr("-EXECABORT"));
    EXPECT_FALSE(client.closed() || listening.closed());
  }
  EXPECT_EQ(leader(), leads);
}

TEST_F(SentinelOfThree, ACoordinatedFailoverHandsOverAndLeavesNoPause) {
  start_three();
  const Words failover = {"FAILOVER", "TO", "127.0.0.1", port_of(*third), "TIMEOUT", "180000"};
  const std::string name = "sentinel-1a2b3c4d-cmd";
  expect_refused_everywhere({kPause, {"FAILOVER", "TO", "127.0.0.1", "1"}}, name);
  expect_refused_everywhere({kRewrite, kKill, {"CLIENT", "UNPAUSE"}}, name);
  EXPECT_THAT(transact(*asked, {kPause, failover}, name), HasSubstr("-EXECABORT"));
  EXPECT_THAT(transact(*leads, {kPause, failover}, name), EndsWith("*2\r\n+OK\r\n+OK\r\n"));
  EXPECT_EQ(leader(), third);
  EXPECT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
}

TEST_F(SentinelOfThree, AReconfigurationIsRefusedAsAWholeWhateverItsShape) {
  start_three();
  const Words failover = {"FAILOVER"}, abort = {"FAILOVER", "ABORT"}, write = {"SET", "k", "v"};
  const Words demote = {"REPLICAOF", "127.0.0.1", port_of(*third)};
  expect_refused_everywhere({kPause, failover});
  expect_refused_everywhere({failover, kPause});
  expect_refused_everywhere({abort, demote, kRewrite, kKill});
  expect_refused_everywhere({kKill, demote});
  expect_refused_everywhere({demote, kRewrite});
  // A follower forwards these.
  expect_refused_everywhere({write, kPause, failover});
  expect_refused_everywhere({write, {"SLAVEOF", "NO", "ONE"}, kKill});
}

TEST_F(SentinelOfThree, ATransactionThatCanBeDoneAsAWholeRuns) {
  start_three();
  const Words unpause = {"CLIENT", "UNPAUSE"};
  EXPECT_THAT(transact(*leads, {{"REPLICAOF", "NO", "ONE"}, unpause}),
              EndsWith("*2\r\n+OK\r\n+OK\r\n"));
  TestClient& client = connect(*leads);
  EXPECT_THAT(transact(*leads, {kKill, unpause}), Not(HasSubstr("EXECABORT")));
  EXPECT_TRUE(client.closed());
}

TEST_F(SentinelOfThree, ARealSentinelPromotesAlsoAfterFailoverAbortAndWithoutRewrite) {
  start_three();
  EXPECT_THAT(transact(*asked, {{"FAILOVER", "ABORT"}, {"SLAVEOF", "NO", "ONE"}, kKill}),
              HasSubstr("asked to hand over"));
  EXPECT_EQ(leader(), asked);
}

TEST_F(SentinelOfThree, ARealSentinelThatHasLostItsRightPromotesNobody) {
  start_three();
  ASSERT_EQ(say(*leads, {"ACL", "SETUSER", "watcher", "on", ">pw", "+@all"}), "+OK\r\n");
  TestClient& sentinel = connect(*asked);
  ASSERT_EQ(ask(sentinel, {"AUTH", "watcher", "pw"}), "+OK\r\n");
  ASSERT_EQ(ask(sentinel, {"MULTI"}), "+OK\r\n");
  ASSERT_EQ(ask(sentinel, {"SLAVEOF", "NO", "ONE"}), "+QUEUED\r\n");
  ASSERT_EQ(ask(sentinel, {"CONFIG", "REWRITE"}), "+QUEUED\r\n");
  ASSERT_EQ(ask(sentinel, {"CLIENT", "KILL", "TYPE", "normal"}), "+QUEUED\r\n");
  ASSERT_EQ(say(*asked, {"ACL", "SETUSER", "watcher", "-slaveof"}), "+OK\r\n");
  run_ms(200);
  EXPECT_THAT(ask(sentinel, {"EXEC"}), HasSubstr("discarded because of: NOPERM"));
  run_ms(200);
  EXPECT_EQ(leader(), leads);
}

TEST_F(SentinelOfThree, ARealSentinelPromotesANodeOnceBetweenTwoFailures) {
  start_three();
  for (Member* chosen : {asked, third}) {
    EXPECT_THAT(reconfigure(*chosen, "NO", "ONE"), HasSubstr("asked to hand over"));
    EXPECT_EQ(leader(), chosen);
  }
  EXPECT_THAT(reconfigure(*asked, "NO", "ONE"), Not(HasSubstr("asked to hand over")));
  EXPECT_EQ(leader(), third);
  kill(*leads);
  run_ms(50);
  reconfigure(*asked, "NO", "ONE");
  EXPECT_EQ(leader(), asked);
}

}  // namespace
}  // namespace kvorum::server
