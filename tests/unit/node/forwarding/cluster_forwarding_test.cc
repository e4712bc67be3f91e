// Any node can be asked: commands through a node that does not lead.
#include "server/cluster/forwarding/forwarding.h"
#include "server/cluster/wire/packed_commands.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ForwardingTest : public ClusterFixture {
 protected:
  void start_three(const std::vector<std::pair<std::string, std::string>>& settings = {}) {
    start(3, settings);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  // The session on which the follower's messages come to the leader.
  Session& inbound(Member& at, Member& from) { return *connections.at({from.id, at.id}).session; }
  peer::Commands forward(Member& to, uint64_t sequence, std::vector<std::string> words) {
    peer::Commands message;
    message.stream = 4711;
    message.sequence = sequence;
    message.term = cluster_of(*to.node).term();
    message.count = 1;
    const std::string packed_words = peer::pack_words({std::move(words)});
    peer::PackedCommand command;
    command.words = packed_words;
    peer::append_command(command, message.bytes);
    return message;
  }
};

TEST_F(ForwardingTest, AFollowerForwardsWritesAndSeesThem) {
  start_three();
  TestClient& client = connect(follower());
  EXPECT_EQ(ask(client, {"SET", "key", "value"}), "+OK\r\n");
  EXPECT_EQ(ask(client, {"GET", "key"}), "$5\r\nvalue\r\n");
  EXPECT_EQ(ask(connect(*leader()), {"GET", "key"}), "$5\r\nvalue\r\n");
}

TEST_F(ForwardingTest, AReadRunsLocallyIfNothingIsForwarded) {
  start_three();
  TestClient& client = connect(follower());
  ask(client, {"CLIENT", "CONSISTENCY", "session"});
  ask(client, {"SET", "key", "value"});
  ASSERT_TRUE(
      wait_for([&] { return client.session().reads.seen <= follower().node->log().applied(); }));
  client.send({"GET", "key"});
  client.pump();
  EXPECT_EQ(client.take(), "$5\r\nvalue\r\n");
}

TEST_F(ForwardingTest, AReadWaitsUntilThisNodeHasAppliedWhatTheClientHasSeen) {
  start_three();
  Member& asked = follower();
  TestClient& client = connect(asked);
  ask(client, {"SET", "key", "old"});
  // As after a reply that reflects the next record, which has not arrived at this node.
  client.session().reads.see(leader()->node->log().next());
  client.send({"GET", "key"});
  client.send({"DBSIZE"});
  client.pump();
  EXPECT_EQ(client.take(), "");
  EXPECT_EQ(client.session().forwarding.commands, 0u);
  ask(connect(*leader()), {"SET", "key", "new"});
  ASSERT_TRUE(wait_for([&] { return client.output().ends_with(":1\r\n"); }, 200));
  EXPECT_EQ(client.take(), "$3\r\nnew\r\n:1\r\n");
}

TEST_F(ForwardingTest, AReadThatWaitsForARecordThatNeverComesGoesToTheLeader) {
  start_three();
  Member& asked = follower();
  TestClient& client = connect(asked);
  ask(client, {"SET", "key", "value"});
  client.session().reads.see({cluster_of(*leader()->node).term(), storage::Lsn{1'000'000}});
  client.send({"GET", "key"});
  run_ms(100);
  EXPECT_EQ(client.take(), "");
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }, 1000));
  EXPECT_EQ(client.take(), "$5\r\nvalue\r\n");
}

TEST_F(ForwardingTest, APipelineOfForwardedAndLocalCommandsKeepsItsOrder) {
  start_three();
  TestClient& client = connect(follower());
  client.send({"SET", "a", "1"});
  client.send({"GET", "a"});
  client.send({"PING"});
  client.send({"INCR", "a"});
  client.send({"NOSUCHCOMMAND"});
  client.send({"DBSIZE"});
  client.send({"SELECT", "1"});
  client.send({"GET", "a"});
  client.send({"SET", "a", "other"});
  client.send({"GET", "a"});
  client.send({"ECHO", "end"});
  ASSERT_TRUE(wait_for([&] { return client.output().ends_with("end\r\n"); }));
  EXPECT_EQ(client.take(),
            "+OK\r\n$1\r\n1\r\n+PONG\r\n:2\r\n"
            "-ERR unknown command 'NOSUCHCOMMAND', with args beginning with: \r\n"
            ":1\r\n+OK\r\n$-1\r\n+OK\r\n$5\r\nother\r\n$3\r\nend\r\n");
}

TEST_F(ForwardingTest, ALongPipelineArrivesWholeAndInOrder) {
  start_three();
  TestClient& client = connect(follower());
  std::string expected;
  constexpr size_t kMax = peer::Commands::kMaxUnderWay;
  for (size_t i = 1; i <= kMax + 2000; ++i) {
    client.send({"INCR", "counter"});
    expected += base::concat(":", i, "\r\n");
  }
  client.pump();
  EXPECT_EQ(client.session().forwarding.commands, kMax);  // the rest stays with the host
  EXPECT_EQ(client.unexecuted(), 2000u);
  ASSERT_TRUE(wait_for([&] { return client.output().size() >= expected.size(); }));
  EXPECT_EQ(client.take(), expected);
}

TEST_F(ForwardingTest, ATransactionTravelsAsOneUnit) {
  start_three();
  TestClient& client = connect(follower());
  client.send({"MULTI"});
  client.send({"SET", "a", "1"});
  client.send({"INCR", "a"});
  client.send({"GET", "a"});
  client.send({"EXEC"});
  ASSERT_TRUE(wait_for([&] { return client.output().find("*3") != std::string::npos; }));
  EXPECT_EQ(client.take(),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n+OK\r\n:2\r\n$1\r\n2\r\n");
}

TEST_F(ForwardingTest, FailoverIsRefusedInATransaction) {
  start_three();
  Member* const first = leader();
  TestClient& client = connect(*first);
  ask(client, {"MULTI"});
  ask(client, {"SET", "a", "1"});
  ask(client, {"FAILOVER"});
  EXPECT_EQ(ask(client, {"EXEC"}),
            "*2\r\n+OK\r\n-ERR Command not allowed inside a transaction\r\n");
  EXPECT_EQ(leader(), first);
  EXPECT_FALSE(cluster_of(*first->node).succession().handing_over());
}

TEST_F(ForwardingTest, AReadOnlyTransactionRunsLocally) {
  start_three();
  TestClient& client = connect(follower());
  ask(client, {"CLIENT", "CONSISTENCY", "session"});
  client.send({"MULTI"});
  client.send({"GET", "a"});
  client.send({"EXEC"});
  client.pump();
  EXPECT_EQ(client.take(), "+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n");
}

TEST_F(ForwardingTest, AChangeOfAWatchedKeyAnswersNil) {
  start_three();
  TestClient& client = connect(follower());
  TestClient& other = connect(*leader());
  EXPECT_EQ(ask(client, {"WATCH", "a"}), "+OK\r\n");
  ask(other, {"SET", "a", "theirs"});
  ask(client, {"MULTI"});
  ask(client, {"SET", "a", "mine"});
  EXPECT_EQ(ask(client, {"EXEC"}), "*-1\r\n");
  EXPECT_EQ(ask(other, {"GET", "a"}), "$6\r\ntheirs\r\n");
}

TEST_F(ForwardingTest, AnUntouchedWatchLetsExecRunOnce) {
  start_three();
  TestClient& client = connect(follower());
  ask(client, {"WATCH", "a"});
  ask(client, {"MULTI"});
  ask(client, {"INCR", "a"});
  EXPECT_EQ(ask(client, {"EXEC"}), "*1\r\n:1\r\n");
  // WATCH is forgotten now.
  ask(connect(*leader()), {"SET", "a", "10"});
  ask(client, {"MULTI"});
  ask(client, {"INCR", "a"});
  EXPECT_EQ(ask(client, {"EXEC"}), "*1\r\n:11\r\n");
}

TEST_F(ForwardingTest, UnwatchAndDiscardForgetWhatTheLeaderWatches) {
  start_three();
  for (const char* forget : {"UNWATCH", "DISCARD"}) {
    TestClient& client = connect(follower());
    ask(client, {"WATCH", "a"});
    if (forget == std::string_view("DISCARD")) ask(client, {"MULTI"});
    EXPECT_EQ(ask(client, {forget}), "+OK\r\n");
    ask(connect(*leader()), {"SET", "a", "1"});
    ask(client, {"MULTI"});
    ask(client, {"INCR", "a"});
    EXPECT_EQ(ask(client, {"EXEC"}), "*1\r\n:2\r\n") << forget;
  }
}

TEST_F(ForwardingTest, OfTwoWatchersOneWinsAfterTheLeadersDeath) {
  start_three();
  Member* old = leader();
  std::vector<TestClient*> clients;
  for (Member* member : alive()) {
    if (member == old) continue;
    clients.push_back(&connect(*member));
    EXPECT_EQ(ask(*clients.back(), {"WATCH", "a"}), "+OK\r\n");
    ask(*clients.back(), {"MULTI"});
    ask(*clients.back(), {"SET", "a", "mine"});
  }
  kill(*old);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  run_ms(200);
  // One of the two clients is at the new leader, the other one at a follower.
  EXPECT_EQ(ask(*clients[0], {"EXEC"}), "*1\r\n+OK\r\n");
  EXPECT_EQ(ask(*clients[1], {"EXEC"}), "*-1\r\n");
}

TEST_F(ForwardingTest, WaitIsAnsweredByTheLeader) {
  start_three();
  TestClient& client = connect(follower());
  ask(client, {"SET", "a", "1"});
  EXPECT_EQ(ask(client, {"WAIT", "2", "0"}), ":2\r\n");
  EXPECT_EQ(ask(client, {"WAITAOF", "1", "2", "0"}), "*2\r\n:1\r\n:2\r\n");
  EXPECT_EQ(ask(client, {"WAIT", "3", "100"}), ":2\r\n");
  EXPECT_EQ(ask(client, {"PING"}), "+PONG\r\n");
}

TEST_F(ForwardingTest, AReadOnlyFollowerRefusesWrites) {
  start_three({{"follower-writes", "readonly"}});
  TestClient& client = connect(follower());
  EXPECT_EQ(ask(client, {"SET", "a", "1"}),
            "-READONLY You can't write against a read only replica.\r\n");
  ask(client, {"MULTI"});
  EXPECT_THAT(ask(client, {"SET", "a", "1"}), StartsWith("-READONLY"));
  EXPECT_THAT(ask(client, {"EXEC"}), StartsWith("-EXECABORT"));
  EXPECT_EQ(ask(client, {"GET", "a"}), "$-1\r\n");
}

TEST_F(ForwardingTest, OnlyClientsThatUnderstandItAreRedirected) {
  start_three({{"follower-writes", "redirect"}});
  TestClient& plain = connect(follower());
  EXPECT_EQ(ask(plain, {"SET", "a", "1"}), "+OK\r\n");
  TestClient& capable = connect(follower());
  ask(capable, {"CLIENT", "CAPA", "redirect"});
  EXPECT_EQ(ask(capable, {"SET", "a", "2"}),
            base::concat("-REDIRECT 127.0.0.1:", 7000 + leader()->id.value(), "\r\n"));
}

TEST_F(ForwardingTest, UnsentCommandsWaitForTheNextLeader) {
  start_three();
  Member* old = leader();
  std::vector<TestClient*> clients;
  for (Member* member : alive()) {
    if (member != old) clients.push_back(&connect(*member));
  }
  kill(*old);
  for (TestClient* client : clients) client->send({"INCR", "counter"});
  for (TestClient* client : clients) {
    ASSERT_TRUE(wait_for([&] { return !client->output().empty(); }));
  }
  // One client's node has become the leader and executed the command; the other client's was
  // forwarded.
  EXPECT_EQ(clients[0]->take().size() + clients[1]->take().size(), 8u);
  EXPECT_EQ(ask(connect(*leader()), {"GET", "counter"}), "$1\r\n2\r\n");
}

TEST_F(ForwardingTest, ARefusedCommandIsSentAgainAndExecutedOnce) {
  start_three();
  Member* old = leader();
  std::vector<Member*> others = alive();
  std::erase(others, old);
  TestClient& client = connect(*others[0]);
  held.push_back({others[0]->id, old->id});
  client.send({"INCR", "counter"});
  client.pump();
  run_ms(10);
  EXPECT_EQ(client.session().forwarding.commands, 1u);
  ASSERT_TRUE(cluster_of(*old->node).transfer(others[1]->id));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*others[1]->node).leads(); }));
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
  EXPECT_EQ(ask(connect(*others[1]), {"GET", "counter"}), "$1\r\n1\r\n");
}

// As for the leader's own clients, and as in Redis: commands wait as long as a pause lasts.
TEST_F(ForwardingTest, CommandsThatALeaderPostponedGoToTheNextLeader) {
  start_three();
  Member* old = leader();
  TestClient& client = connect(follower());
  pause_node(*old, 60000);
  client.send({"INCR", "counter"});
  run_ms(old->options.values().write_timeout_ms + 1000);
  ASSERT_EQ(client.take(), "");
  cluster_of(*old->node).step_down();
  run_ms(50);
  EXPECT_EQ(leader(), nullptr);
  ASSERT_EQ(ask(connect(*old), {"CLIENT", "UNPAUSE"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
}

TEST_F(ForwardingTest, UnsentCommandsWaitForAPauseIfTheirNodeBecomesLeader) {
  start_three();
  Member* old = leader();
  Member& next = follower();
  TestClient& client = connect(next);
  held.push_back({next.id, old->id});
  client.send({"INCR", "counter"});
  run_ms(10);
  ASSERT_EQ(client.session().forwarding.commands, 1u);
  pause_node(next, 60000);
  ASSERT_TRUE(cluster_of(*old->node).transfer(next.id));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*next.node).leads(); }));
  held.clear();
  run_ms(next.options.values().write_timeout_ms + 1000);
  EXPECT_EQ(client.take(), "");
  ASSERT_EQ(ask(connect(next), {"CLIENT", "UNPAUSE"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
}

TEST_F(ForwardingTest, CommandsPostponedByThisNodeAsLeaderGoToTheNextOne) {
  start_three();
  Member* old = leader();
  Member& next = follower();
  TestClient& client = connect(next);
  held.push_back({next.id, old->id});
  client.send({"INCR", "counter"});
  run_ms(10);
  ASSERT_EQ(client.session().forwarding.commands, 1u);
  pause_node(next, 60000);
  ASSERT_TRUE(cluster_of(*old->node).transfer(next.id));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*next.node).leads(); }));
  held.clear();
  run_ms(next.options.values().write_timeout_ms + 1000);
  cluster_of(*next.node).step_down();
  run_ms(50);
  EXPECT_EQ(leader(), nullptr);
  EXPECT_EQ(client.take(), "");
  ASSERT_EQ(ask(connect(next), {"CLIENT", "UNPAUSE"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
}

// Each of them becomes leader for a moment, and none executes the command.
TEST_F(ForwardingTest, NobodyWaitsForEverWhileLeadersChange) {
  start_three({{"write-timeout-ms", "1000"}});
  Member& asked = follower();
  const auto pause = [&](Member& member) { pause_node(member, 600000); };
  for (Member* member : alive()) {
    if (member != &asked) pause(*member);
  }
  TestClient& client = connect(asked);
  client.send({"INCR", "counter"});
  run_ms(10);
  ASSERT_EQ(client.session().forwarding.commands, 1u);
  pause(asked);
  int leaders = 0;
  for (; leaders < 30 && client.output().empty(); ++leaders) {
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
    run_ms(100);
    cluster_of(*leader()->node).step_down();
  }
  EXPECT_GT(leaders, 2);
  EXPECT_THAT(client.take(), StartsWith("-CLUSTERDOWN"));
}

// TIMEOUT-NOW may overtake replies: the answer to WATCH arrives when this node has become leader.
TEST_F(ForwardingTest, ExecAnswersNilIfWatchIsAnsweredAfterBecomingLeader) {
  start_three();
  Member* old = leader();
  std::vector<Member*> others = alive();
  std::erase(others, old);
  Member* asked = others[0];
  TestClient& client = connect(*asked);
  held.push_back({old->id, asked->id});
  client.send({"WATCH", "a"});
  client.send({"MEMBER", "UPGRADE"});  // the log cannot tell its outcome, so both are waited for
  run_ms(10);
  ASSERT_TRUE(cluster_of(*old->node).transfer(others[1]->id));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*others[1]->node).leads(); }));
  EXPECT_EQ(ask(connect(*others[1]), {"SET", "a", "theirs"}), "+OK\r\n");
  ASSERT_TRUE(cluster_of(*others[1]->node).transfer(asked->id));
  ASSERT_TRUE(wait_for([&] { return cluster_of(*asked->node).leads(); }));
  EXPECT_EQ(client.take(), "");
  held.clear();
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), "+OK\r\n+OK\r\n");
  EXPECT_EQ(ask(client, {"MULTI"}), "+OK\r\n");
  EXPECT_EQ(ask(client, {"SET", "a", "mine"}), "+QUEUED\r\n");
  EXPECT_EQ(ask(client, {"EXEC"}), "*-1\r\n");
  EXPECT_EQ(ask(client, {"GET", "a"}), "$6\r\ntheirs\r\n");
}

void deliver_forwarded(Node& node, Session& link, peer::Message message) {
  forwarding_of(node).receive(link, message);
}

TEST_F(ForwardingTest, ARepeatedCommandIsNotExecutedTwice) {
  start_three();
  Member& at = *leader();
  Session& link = inbound(at, follower());
  deliver_forwarded(*at.node, link, forward(at, 1, {"INCR", "counter"}));
  deliver_forwarded(*at.node, link, forward(at, 1, {"INCR", "counter"}));
  deliver_forwarded(*at.node, link, forward(at, 2, {"INCR", "counter"}));
  run_ms(50);
  EXPECT_EQ(ask(connect(at), {"GET", "counter"}), "$-1\r\n") << "the first was still waiting";
}

TEST_F(ForwardingTest, AGapInTheSequenceEndsAClientsStream) {
  start_three();
  Member& at = *leader();
  Session& link = inbound(at, follower());
  deliver_forwarded(*at.node, link, forward(at, 1, {"INCR", "counter"}));
  run_ms(10);
  deliver_forwarded(*at.node, link, forward(at, 3, {"INCR", "counter"}));
  deliver_forwarded(*at.node, link, forward(at, 2, {"INCR", "counter"}));
  run_ms(10);
  EXPECT_EQ(ask(connect(at), {"GET", "counter"}), "$1\r\n1\r\n");
}

TEST_F(ForwardingTest, ACommandForAnotherTermIsRefused) {
  start_three();
  Member& at = *leader();
  for (const int64_t difference : {-1, 1}) {
    peer::Commands message = forward(at, 1, {"SET", "a", "1"});
    message.stream += static_cast<uint64_t>(difference);
    message.term = storage::Term{message.term.value() + static_cast<uint64_t>(difference)};
    deliver_forwarded(*at.node, inbound(at, follower()), message);
  }
  peer::Commands message = forward(at, 2, {"SET", "a", "1"});  // and one that begins in the middle
  deliver_forwarded(*at.node, inbound(at, follower()), message);
  run_ms(50);
  EXPECT_EQ(ask(connect(at), {"EXISTS", "a"}), ":0\r\n");
  EXPECT_EQ(forwarding_of(*at.node).remote_sessions().size(), 0u);
}

TEST_F(ForwardingTest, AForwardedCommandIsNeverForwardedAgain) {
  start_three();
  std::vector<Member*> others = alive();
  std::erase(others, leader());
  Member& at = *others[0];
  deliver_forwarded(*at.node, inbound(at, *others[1]), forward(at, 1, {"SET", "a", "1"}));
  run_ms(100);
  EXPECT_EQ(ask(connect(*leader()), {"EXISTS", "a"}), ":0\r\n");
}

TEST_F(ForwardingTest, TheLeaderForgetsAClientThatIsGone) {
  start_three();
  Member& asked = follower();
  TestClient& client = connect(asked);
  ask(client, {"SET", "a", "1"});
  const RemoteSessions& remote = forwarding_of(*leader()->node).remote_sessions();
  EXPECT_EQ(remote.size(), 1u);
  client.send({"WAIT", "9", "0"});  // blocks at the leader
  run_ms(20);
  asked.node->disconnect(client.session());
  asked.clients.clear();
  run_ms(20);
  EXPECT_EQ(remote.size(), 0u);
}

TEST_F(ForwardingTest, ClientReplyAppliesToForwardedCommandsToo) {
  start_three();
  TestClient& client = connect(follower());
  client.send({"CLIENT", "REPLY", "SKIP"});
  client.send({"SET", "a", "1"});
  client.send({"INCR", "a"});
  client.send({"CLIENT", "REPLY", "OFF"});
  client.send({"INCR", "a"});
  client.send({"CLIENT", "REPLY", "ON"});
  client.send({"INCR", "a"});
  ASSERT_TRUE(wait_for([&] { return client.output().ends_with(":4\r\n"); }));
  EXPECT_EQ(client.take(), ":2\r\n+OK\r\n:4\r\n");
}

TEST_F(ForwardingTest, WithoutALeaderAWriteIsCertainlyNotExecuted) {
  start_three({{"write-timeout-ms", "500"}});
  Member& asked = follower();
  TestClient& client = connect(asked);
  for (Member* member : alive()) {
    if (member != &asked) kill(*member);
  }
  client.send({"SET", "a", "1"});
  run_ms(450);
  EXPECT_EQ(client.output(), "");
  run_ms(100);
  // The follower gives its leader up at a random time between 300 and 600 ms.
  EXPECT_EQ(client.take(), cluster_of(*asked.node).leader() == NodeId{0}
                               ? "-CLUSTERDOWN The cluster has no leader\r\n"
                               : "-CLUSTERDOWN The leader cannot be reached from this node\r\n");
}

TEST_F(ForwardingTest, AMessageReachesSubscribersOfEveryNode) {
  start_three();
  std::vector<TestClient*> listeners;
  for (Member* member : alive()) {
    listeners.push_back(&connect(*member));
    ask(*listeners.back(), {"SUBSCRIBE", "news"});
    ask(*listeners.back(), {"SSUBSCRIBE", "shard"});
  }
  ask(connect(follower()), {"PUBLISH", "news", "hello"});
  run_ms(100);
  ask(connect(*leader()), {"SPUBLISH", "shard", "there"});
  run_ms(200);
  for (TestClient* listener : listeners) {
    EXPECT_EQ(listener->take(),
              "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n"
              "*3\r\n$8\r\nsmessage\r\n$5\r\nshard\r\n$5\r\nthere\r\n");
  }
}

// So the figures of several nodes can be added up.
TEST_F(ForwardingTest, EveryNodeCountsWhatItsOwnClientsHaveSent) {
  start_three();
  Member& follows = follower();
  TestClient& client = connect(follows);
  const auto info = [&](Member& at, const std::string& section) {
    return ask(connect(at), {"INFO", section});
  };
  const uint64_t before = leader()->node->statistics().commands_processed;
  ask(client, {"SET", "key", "value"});
  ask(client, {"INCR", "key"});
  for (const auto& words : std::vector<std::vector<std::string>>{
           {"MULTI"}, {"SET", "n", "1"}, {"INCR", "n"}, {"EXEC"}}) {
    ask(client, words);
  }
  EXPECT_EQ(leader()->node->statistics().commands_processed, before);
  EXPECT_EQ(leader()->node->statistics().commands_for_other_nodes, 5u);
  // MULTI is executed at this node.
  EXPECT_EQ(follows.node->statistics().commands_processed, 6u);
  EXPECT_EQ(follows.node->statistics().commands_forwarded, 5u);
  EXPECT_EQ(follows.node->statistics().error_replies, 1u);
  EXPECT_EQ(leader()->node->statistics().error_replies, 0u);
  EXPECT_THAT(info(follows, "commandstats"),
              AllOf(HasSubstr("cmdstat_set:calls=2,"), HasSubstr("cmdstat_incr:calls=2,"),
                    HasSubstr("cmdstat_exec:calls=1,")));
  EXPECT_THAT(info(*leader(), "commandstats"), Not(HasSubstr("cmdstat_set")));
}

}  // namespace
}  // namespace kvorum::server
