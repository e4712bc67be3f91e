// A pipeline through a follower stays a pipeline, and answers as it would at the leader.
#include "server/cluster/forwarding/forwarding.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::StartsWith;

class ClusterPipelineTest : public ThreeNodes {
 protected:
  static const std::vector<std::vector<Words>>& mixes() {
    static const auto* const kMixes = new std::vector<std::vector<Words>>{
        {{"MULTI"}, {"INCR", "n"}, {"EXPIRE", "n", "100"}, {"EXEC"}},
        {{"INCR", "n"}, {"PUBLISH", "c", "m"}, {"SPUBLISH", "c", "m"}},
        {{"SELECT", "1"}, {"INCR", "n"}, {"SELECT", "0"}, {"GET", "n"}, {"DBSIZE"}, {"PING"}},
        {{"EVAL", "return redis.call('incr', 'n')", "0"}, {"EVAL_RO", "return 1", "0"}},
        {{"WATCH", "n"}, {"GET", "n"}, {"MULTI"}, {"INCR", "n"}, {"EXEC"}},
        {{"WATCH", "n"}, {"INCR", "n"}, {"MULTI"}, {"INCR", "n"}, {"EXEC"}},
        {{"WATCH", "n"}, {"INCR", "n"}, {"UNWATCH"}, {"MULTI"}, {"INCR", "n"}, {"EXEC"}},
        {{"WATCH", "n"}, {"INCR", "n"}, {"MULTI"}, {"DISCARD"}, {"MULTI"}, {"GET", "n"}, {"EXEC"}},
        {{"INCR", "n"}, {"MULTI"}, {"NOSUCH"}, {"EXEC"}, {"EXEC"}, {"GET"}, {"ECHO", "e"}},
        {{"INCR", "n"}, {"MULTI"}, {"PUBLISH", "c", "m"}, {"EXEC"}, {"MULTI"}, {"EXEC"}},
        {{"INCR", "n"}, {"CLIENT", "REPLY", "SKIP"}, {"INCR", "n"}, {"SCAN", "0"}},
        {{"INCR", "n"},
         {"MULTI"},
         {"SELECT", "1"},
         {"EXEC"},
         {"INCRBY", "n", "10"},
         {"MULTI"},
         {"SELECT", "2"},
         {"INCR", "n"},
         {"EXEC"},
         {"SELECT", "99"},
         {"GET", "n"},
         {"SELECT", "0"}},
        // Without the last SELECT, the next WATCH would have to wait to learn its database.
        {{"WATCH", "n"},
         {"INCR", "n"},
         {"MULTI"},
         {"SELECT", "1"},
         {"EXEC"},
         {"INCR", "n"},
         {"SELECT", "0"}},
    };
    return *kMixes;
  }
  static std::vector<Words> repeated(const std::vector<Words>& mix) {
    std::vector<Words> pipeline = {{"FLUSHALL"}};
    for (int i = 0; i < 20; ++i) pipeline.insert(pipeline.end(), mix.begin(), mix.end());
    return pipeline;
  }
};

TEST_F(ClusterPipelineTest, NoCommandWaitsForAnEarlierReply) {
  start_three();
  for (const std::vector<Words>& mix : mixes()) {
    SCOPED_TRACE(testing::PrintToString(mix));
    const std::string expected = all_replies(send(*leads, repeated(mix)));
    held = {{leads->id, asked->id}};
    TestClient& client = send(*asked, repeated(mix));
    EXPECT_EQ(client.unexecuted(), 0u);
    run_ms(20);
    const storage::Digest digest = leads->node->keyspace().digest();
    EXPECT_EQ(client.output(), "");
    held.clear();
    EXPECT_EQ(all_replies(client), expected);
    EXPECT_EQ(leads->node->keyspace().digest(), digest) << "all had run before the first reply";
  }
}

TEST_F(ClusterPipelineTest, ItGoesOnWhenItsNodeBecomesTheLeader) {
  start_three();
  for (const std::vector<Words>& mix : mixes()) {
    Member* const from = leader();
    Member* const to = from == asked ? third : asked;
    const std::string expected = all_replies(send(*from, repeated(mix)));
    ASSERT_TRUE(cluster_of(*from->node).transfer(to->id));
    TestClient& client = send(*to, repeated(mix));
    EXPECT_EQ(all_replies(client), expected) << testing::PrintToString(mix);
    ASSERT_TRUE(wait_for([&] { return settled() && leader() == to; }));
    EXPECT_EQ(forwarding_of(*to->node).remote_sessions().size(), 0u);
  }
}

TEST_F(ClusterPipelineTest, AWatchAtTheLastLeaderGuardsOnlyTheFirstExec) {
  start_three();
  TestClient& client = connect(*asked);
  ask(client, {"WATCH", "n"});
  ASSERT_TRUE(cluster_of(*leads->node).transfer(third->id));
  ASSERT_TRUE(wait_for([&] { return settled() && leader() == third; }));
  say(*third, {"SET", "n", "0"});
  for (int i = 0; i < 2; ++i) {
    for (const Words& words :
         std::vector<Words>{{"WATCH", "m"}, {"MULTI"}, {"INCR", "n"}, {"EXEC"}}) {
      client.send(words);
    }
  }
  EXPECT_EQ(all_replies(client),
            "+OK\r\n+OK\r\n+QUEUED\r\n*-1\r\n+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n:1\r\n");
}

TEST_F(ClusterPipelineTest, AWatchThatADeposedLeaderCouldNotConfirmStillGuardsItsExec) {
  start_three();
  TestClient& client = connect(*asked);
  leads->disk_stuck = third->disk_stuck = true;
  send(*leads, {{"SET", "k", "1"}});
  client.send({"WATCH", "k"});
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  ASSERT_THAT(client.take(), StartsWith("-TRYAGAIN"));
  leads->disk_stuck = third->disk_stuck = false;
  cluster_of(*leads->node).step_down();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  say(*third, {"SET", "k", "theirs"});
  for (const Words& words : std::vector<Words>{{"MULTI"}, {"SET", "k", "mine"}, {"EXEC"}})
    client.send(words);
  EXPECT_THAT(all_replies(client), EndsWith("*-1\r\n"));
}

TEST_F(ClusterPipelineTest, ACommandWithoutAReplyIsNotForwardedInATransaction) {
  start_three();
  TestClient& client = send(
      *asked,
      {{"CLIENT", "ROLLBACK", "ON"}, {"MULTI"}, {"INCR", "n"}, {"REPLCONF", "ACK", "0"}, {"EXEC"}});
  EXPECT_THAT(all_replies(client), EndsWith("that goes to the leader\r\n"));
}

TEST_F(ClusterPipelineTest, CommandsAboutTheConnectionRunAtItsNodeInsideATransaction) {
  start_three();
  TestClient& client = send(*asked, {{"MULTI"},
                                     {"CLIENT", "SETNAME", "mine"},
                                     {"INCR", "n"},
                                     {"CLIENT", "GETNAME"},
                                     {"CONFIG", "SET", "timeout", "9"},
                                     {"INCR", "n"},
                                     {"CLIENT", "NO-TOUCH", "ON"},
                                     {"EXEC"}});
  EXPECT_THAT(all_replies(client), EndsWith("*6\r\n+OK\r\n:1\r\n$4\r\nmine\r\n+OK\r\n:2\r\n"
                                            "+OK\r\n"));
  EXPECT_EQ(asked->options.values().timeout_s, 9);
  EXPECT_EQ(leads->options.values().timeout_s, 0);
}

TEST_F(ClusterPipelineTest, TheyDoNotRunIfTheTransactionDoesNot) {
  start_three();
  TestClient& client = send(
      *asked, {{"WATCH", "n"}, {"INCR", "n"}, {"MULTI"}, {"CLIENT", "SETNAME", "x"}, {"EXEC"}});
  EXPECT_THAT(all_replies(client), EndsWith("*-1\r\n"));
  EXPECT_EQ(client.session().name, "");
}

TEST_F(ClusterPipelineTest, AnInvalidationFollowsTheReplyOfItsWriteAndPrecedesTheNext) {
  start_three();
  const std::vector<Words> pipeline = {
      {"CLIENT", "TRACKING", "ON"}, {"GET", "k"}, {"SET", "k", "1"}, {"PING"}, {"DEL", "k"}};
  for (Member* member : {leads, asked}) {
    TestClient& client = connect(*member);
    ask(client, {"HELLO", "3"});
    for (const Words& words : pipeline) client.send(words);
    EXPECT_EQ(all_replies(client),
              "+OK\r\n_\r\n+OK\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n+PONG\r\n:1\r\n");
  }
}

TEST_F(ClusterPipelineTest, ANodeThatLagsPassesReadsOn) {
  start_three();
  asked->disk_stuck = true;
  // The leader sends no more than a window, until that is acknowledged.
  set(*leads, "max-uncommitted-bytes", "1mb");
  TestClient& writer = connect(*leads);
  ask(writer, {"SET", "n", std::string(1 << 20, 'v')});
  ask(writer, {"DEL", "n"});
  for (int i = 0; i < 100; ++i) ask(writer, {"INCR", "n"});
  ASSERT_LT(asked->node->log().last(), leads->node->log().commit());
  TestClient& client = connect(*asked);
  EXPECT_EQ(ask(client, {"GET", "n"}, 1000), "$3\r\n100\r\n");
  EXPECT_EQ(ask(client, {"DBSIZE"}, 20), ":1\r\n") << "later reads do not wait first";
  EXPECT_EQ(ask(client, {"XREAD", "BLOCK", "10", "STREAMS", "s", "$"}, 1000), "*-1\r\n");

  asked->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return asked->node->log().applied() == leads->node->log().last(); }));
  const uint64_t forwarded = asked->node->statistics().commands_forwarded;
  EXPECT_THAT(ask(client, {"GET", "n"}), StartsWith("$3"));
  EXPECT_EQ(asked->node->statistics().commands_forwarded, forwarded);
}

}  // namespace
}  // namespace kvorum::server
