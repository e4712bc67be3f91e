// A forwarded client is the same client at both nodes: for their limits, and for their operators.
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/stats/slow_log.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class RemoteClientTest : public ThreeNodes {
 protected:
  // Sends INCR and 150 GETs of a megabyte, and reads nothing: the fixture does not pump it.
  Session& greedy_client() {
    say(*leads, {"SET", "big", std::string(1 << 20, 'v')});
    Session& session = asked->node->connect();
    asked->node->execute(session, std::vector<std::string_view>{"INCR", "n"});
    for (int i = 0; i < 150; ++i) {
      asked->node->execute(session, std::vector<std::string_view>{"GET", "big"});
    }
    return session;
  }
  size_t output_at_leader() {
    size_t bytes = 0;
    forwarding_of(*leads->node).remote_sessions().for_each([&](Session& each) {
      bytes += each.output.size();
    });
    return bytes;
  }
};

TEST_F(RemoteClientTest, AClientThatDoesNotReadIsCutOffAtItsLimitWithoutATick) {
  start_three();
  for (const char* option : {"maxmemory-clients", "max-output-bytes"}) {
    set(*asked, option, "20mb");
    Session& session = greedy_client();
    size_t most = 0;
    for (int turns = 0; turns < 2000 && !session.closing(); ++turns) {
      pump();
      most = std::max(most, output_at_leader());
    }
    EXPECT_EQ(session.state(), SessionState::kClosed) << option;
    EXPECT_LE(session.unsent_output_bytes(), size_t{21} << 20);
    EXPECT_LE(most, RemoteClient::kMaxOutputBytes + (2 << 20));
    asked->node->disconnect(session);
    set(*asked, option, "0");
    run_ms(20);
    EXPECT_EQ(output_at_leader(), 0u);
  }
}

TEST_F(RemoteClientTest, TheLeadersLimitClosesTheClientAtItsOwnNode) {
  start_three();
  say(*leads, {"SET", "big", std::string(1 << 20, 'v')});
  set(*leads, "maxmemory-clients", "512kb");
  TestClient& client = send(*asked, {{"GETDEL", "big"}});
  ASSERT_TRUE(wait_for([&] { return client.closed(); }, 100));
  EXPECT_TRUE(has_logged(*asked, "it has passed a limit of client buffers at node"));
  EXPECT_EQ(forwarding_of(*leads->node).remote_sessions().size(), 0u);
}

TEST_F(RemoteClientTest, ALongPipelineIsNotEvictedForItsCommands) {
  start_three({{"maxmemory-clients", "256kb"}});
  TestClient& client = send(*asked, std::vector<Words>(5000, {"INCR", "n"}));
  EXPECT_THAT(all_replies(client), testing::EndsWith(":5000\r\n"));
}

TEST_F(RemoteClientTest, BlockedPipelinesLeaveRoomForThatOfAnotherClient) {
  start_three({{"maxmemory-clients", "4mb"}});
  std::vector<Words> pipeline(2000, {"INCR", "n"});
  pipeline[0] = {"BLPOP", "q", "0"};
  for (int i = 0; i < 6; ++i) send(*asked, pipeline);
  EXPECT_EQ(send(*asked, std::vector<Words>(50, {"INCR", "m"})).unexecuted(), 0u);
}

TEST_F(RemoteClientTest, AGreedyClientDoesNotHoldUpAnotherOnItsLink) {
  start_three();
  Session& greedy = greedy_client();
  for (int turns = 0; turns < 2000 && greedy.output.size() < (1 << 20); ++turns) pump();
  TestClient& other = send(*asked, {{"INCR", "other"}});
  const size_t before = greedy.output.size();
  for (int turns = 0; turns < 2000 && other.output().empty(); ++turns) pump();
  EXPECT_EQ(other.take(), ":1\r\n");
  EXPECT_LT(greedy.output.size() - before, size_t{4} << 20);
  ASSERT_TRUE(wait_for([&] { return greedy.forwarding.commands == 0; }));
  EXPECT_GT(greedy.output.size(), size_t{150} << 20);
}

TEST_F(RemoteClientTest, MonitorShowsTheClientAtBothNodes) {
  start_three();
  TestClient &here = send(*asked, {{"MONITOR"}}), &there = send(*leads, {{"MONITOR"}});
  TestClient& client = connect(*asked);
  client.session().connection.address = "10.1.2.3:4";
  for (const Words& words : std::vector<Words>{{"SET", "k", "a\r\nb"},
                                               {"SELECT", "2"},
                                               {"MULTI"},
                                               {"EVAL", "redis.call('incr', 'n')", "0"},
                                               {"eXec"},
                                               {"PING"},
                                               {"BLPOP", "q", "0"}}) {
    client.send(words);
  }
  client.pump();
  EXPECT_EQ(client.unexecuted(), 0u);
  run_ms(50);
  std::string lines;
  for (const std::string_view line : base::split(here.output(), "\r\n")) {
    if (line != "+OK") lines += base::concat(line.substr(line.find('[')), "\n");
  }
  EXPECT_EQ(lines, R"x([0 10.1.2.3:4] "SET" "k" "a\r\nb"
[2 10.1.2.3:4] "SELECT" "2"
[2 10.1.2.3:4] "MULTI"
[2 10.1.2.3:4] "EVAL" "redis.call('incr', 'n')" "0"
[2 lua] "incr" "n"
[2 10.1.2.3:4] "eXec"
[2 10.1.2.3:4] "PING"
[2 10.1.2.3:4] "BLPOP" "q" "0"
)x");
  EXPECT_THAT(there.take(), HasSubstr(R"([0 10.1.2.3:4] "SET" "k")"));
}

TEST_F(RemoteClientTest, TheSlowLogNamesTheClientAndGoesByEachNodesThreshold) {
  start_three();
  set(*asked, "slowlog-log-slower-than", "0");
  TestClient& client = send(*asked, {{"CLIENT", "SETNAME", "worker"}, {"SET", "k", "v"}});
  all_replies(client);
  const SlowLog::Entry& entry = asked->node->slow_log().entries(Measure::kMicroseconds).front();
  EXPECT_THAT(entry.arguments, testing::ElementsAre("SET", "k", "v"));
  EXPECT_EQ(entry.name, "worker");
  EXPECT_EQ(entry.address, client.session().connection.address);
  EXPECT_TRUE(leads->node->slow_log().entries(Measure::kMicroseconds).empty());
  set(*leads, "slowlog-log-slower-than", "0");
  ask(client, {"CLIENT", "SETNAME", "renamed"});
  ask(client, {"DEL", "k"});
  EXPECT_EQ(leads->node->slow_log().entries(Measure::kMicroseconds).front().name, "renamed");
  EXPECT_EQ(leads->node->slow_log().entries(Measure::kMicroseconds).front().address,
            client.session().connection.address);
}

TEST_F(RemoteClientTest, TheSlowLogHasAWaiterOnceAndOnlyIfItIsServed) {
  start_three({{"slowlog-log-slower-than", "0"}});
  for (Member* member : {leads, asked}) {
    all_replies(send(*member, {{"BLPOP", "empty", "0.05"}}));
    TestClient& worker = send(*member, {{"BLPOP", "jobs", "0"}});
    run_ms(20);
    say(*third, {"RPUSH", "jobs", "j"});
    all_replies(worker);
    const std::string log = say(*member, {"SLOWLOG", "GET", "100"});
    EXPECT_THAT(log, AllOf(HasSubstr("BLPOP"), Not(HasSubstr("empty"))));
    EXPECT_EQ(log.find("BLPOP"), log.rfind("BLPOP"));
  }
}

TEST_F(RemoteClientTest, TheClientsNodeCountsWhatItsScriptsAndTransactionsRun) {
  start_three();
  TestClient& client = connect(*asked);
  const std::string sha =
      ask(client, {"SCRIPT", "LOAD",
                   "redis.call('set', 'k', 'v') redis.pcall('lpop', 'k') redis.pcall('get')"})
          .substr(5, 40);
  for (const Words& words : std::vector<Words>{
           {"EVALSHA", sha, "0"}, {"MULTI"}, {"INCR", "k"}, {"EXEC"}, {"BLPOP", "q", "0.05"}}) {
    client.send(words);
  }
  all_replies(client);
  EXPECT_THAT(say(*asked, {"INFO", "commandstats", "errorstats"}),
              AllOf(HasSubstr("cmdstat_evalsha:calls=1,"), Not(HasSubstr("cmdstat_eval:")),
                    HasSubstr("cmdstat_set:calls=1,"), HasSubstr("cmdstat_blpop:calls=1,usec=0,"),
                    ContainsRegex("cmdstat_lpop:calls=1,[^\r]*failed_calls=1"),
                    ContainsRegex("cmdstat_incr:calls=1,[^\r]*failed_calls=1"),
                    ContainsRegex("cmdstat_get:calls=0,[^\r]*rejected_calls=1"),
                    HasSubstr("errorstat_WRONGTYPE:count=1"), HasSubstr("errorstat_ERR:count=2")));
  EXPECT_THAT(say(*leads, {"INFO", "commandstats"}), Not(HasSubstr("cmdstat_set")));
  EXPECT_THAT(say(*asked, {"CLIENT", "LIST"}), HasSubstr("cmd=blpop"));
}

TEST_F(RemoteClientTest, AFollowerRefusesToQueueAtTheClustersMemoryLimitButNotAtItsOwn) {
  start_three();
  const std::vector<Words> transaction = {{"MULTI"}, {"SET", "k", "w"}, {"EXEC"}};
  say(*asked, {"SET", "k", "v"});
  run_ms(20);
  set(*asked, "maxmemory", "1");
  EXPECT_EQ(all_replies(send(*asked, transaction)), "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
  EXPECT_EQ(say(*asked, {"CONFIG", "SET", "maxmemory", "2"}), "+OK\r\n");
  const std::string at_leader = all_replies(send(*leads, transaction));
  EXPECT_THAT(at_leader, HasSubstr("+OK\r\n-OOM "));
  EXPECT_EQ(all_replies(send(*asked, transaction)), at_leader);
}

TEST_F(RemoteClientTest, InfoShowsWhatTheClientHasJustWritten) {
  start_three();
  const std::vector<Words> commands = {{"SET", "k", "v"}, {"INFO", "keyspace"}};
  EXPECT_THAT(all_replies(send(*asked, commands)), HasSubstr("db0:keys=1,"));
}

TEST_F(RemoteClientTest, ANewListenerIsNotToldOfAWriteThatAnotherClientWasAnsweredBefore) {
  start_three();
  // The follower relays the reply of `write` before its own disk lets it apply the record.
  const auto replies_after = [&](const Words& write, const std::vector<Words>& pipeline) {
    asked->disk_stuck = true;
    EXPECT_EQ(say(*asked, write), "+OK\r\n");
    EXPECT_LT(asked->node->log().applied(), leads->node->log().applied());
    TestClient& other = send(*asked, pipeline);
    asked->disk_stuck = false;
    run_ms(200);
    return all_replies(other);
  };
  EXPECT_THAT(replies_after({"SET", "k", "v"}, {{"INFO", "keyspace"}}), HasSubstr("db0:keys=1,"));
  EXPECT_THAT(replies_after({"FLUSHALL"}, {{"HELLO", "3"}, {"CLIENT", "TRACKING", "on"}}),
              testing::EndsWith("+OK\r\n"));
}

TEST_F(RemoteClientTest, AFollowerThatCannotApplyDelaysOneCommandForAnotherClientsWrite) {
  start_three();
  asked->disk_stuck = true;
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
  EXPECT_THAT(say(*asked, {"INFO", "server"}), HasSubstr("# Server"));
  EXPECT_EQ(send(*asked, {{"INFO", "server"}, {"INFO", "server"}}).unexecuted(), 0u);
}

TEST_F(RemoteClientTest, InfoBehindABlockedCommandStillShowsWhatThatHasWritten) {
  start_three();
  asked->disk_stuck = true;
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
  TestClient& client =
      send(*asked, {{"BLMOVE", "a", "b", "LEFT", "LEFT", "0"}, {"INFO", "keyspace"}});
  run_ms(200);
  say(*leads, {"RPUSH", "a", "x"});
  run_ms(10);
  asked->disk_stuck = false;
  EXPECT_THAT(all_replies(client), HasSubstr("db0:keys=2,"));
}

TEST_F(RemoteClientTest, KillingAllClientsLeavesTheLinksBetweenNodes) {
  start_three();
  connect(*asked);
  EXPECT_EQ(say(*asked, {"CLIENT", "KILL", "SKIPME", "yes"}), ":1\r\n");
  EXPECT_EQ(say(*asked, {"CLIENT", "KILL", "TYPE", "replica"}), ":2\r\n");
}

TEST_F(RemoteClientTest, AReadThatWaitsForTheLeadersIndexDoesNotCountAsPaused) {
  start_three();
  say(*asked, {"CLIENT", "PAUSE", "10000", "WRITE"});
  TestClient& reader = send(*asked, {{"GET", "k"}});
  EXPECT_EQ(reader.unexecuted(), 1u);
  EXPECT_THAT(send(*asked, {{"INFO", "clients"}}).take(), HasSubstr("blocked_clients:0\r"));
}

TEST(PackedCommandsTest, AnyPartOfABatchIsRefusedOrHasWholeCommands) {
  const std::string words = peer::pack_words({{"SET", "k", ""}, {"GET", "k"}});
  const std::string description = peer::pack_description({"1.2.3.4:5", "name", 7, {10, true}});
  peer::PackedCommand command;
  command.settings = {3, resp::Protocol::kResp3, 65535, true, true};
  command.serial = command.waited_us = 300;
  command.description = description;
  command.script = "return 1";
  command.words = words;
  std::string bytes;
  peer::append_command(command, bytes);
  const size_t one = bytes.size();
  peer::append_command(command, bytes);
  for (size_t size = 0; size <= bytes.size(); ++size) {
    EXPECT_EQ(peer::count_commands(bytes.substr(0, size)), size % one == 0 ? size / one : 0);
  }
  std::string_view rest = bytes;
  peer::PackedCommand taken;
  ASSERT_TRUE(peer::take_command(rest, taken));
  std::string again;
  peer::append_command(taken, again);
  EXPECT_EQ(again, bytes.substr(0, one));

  command.settings.transaction = false;
  bytes.clear();
  peer::append_command(command, bytes);
  EXPECT_EQ(peer::count_commands(bytes), 0u) << "two commands outside of a transaction";
}

}  // namespace
}  // namespace kvorum::server
