// COMMANDLOG's logs of large requests and replies, and LATENCY GRAPH.
#include <string>

#include "base/text.h"
#include "server/engine/stats/slow_log.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

// "command=value " for each entry, newest first.
std::string logged_commands(Node& node, Measure measure) {
  std::string text;
  for (const SlowLog::Entry& entry : node.slow_log().entries(measure)) {
    text += base::concat(entry.arguments.front(), "=", entry.value, " ");
  }
  return text;
}

class CommandLog : public NodeFixture {};

TEST_F(CommandLog, ByDefaultAMegabyteIsLarge) {
  run({"SET", "k", std::string(1'000'000, 'v')});
  run({"GET", "k"});
  run({"SET", "k", std::string(1 << 20, 'v')});
  run({"GET", "k"});
  EXPECT_EQ(logged_commands(*node, Measure::kRequestBytes), "SET=1048608 ");
  EXPECT_EQ(run({"COMMANDLOG", "GET", "5", "large-reply"}),
            "*1\r\n*6\r\n:0\r\n:1700000000\r\n:1048588\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"
            "$15\r\n127.0.0.1:50000\r\n$0\r\n\r\n");
}

TEST_F(CommandLog, EachLogHasItsOwnThresholdAndLength) {
  set_option("commandlog-request-larger-than", "0");
  set_option("commandlog-large-request-max-len", "2");
  set_option("commandlog-reply-larger-than", "-1");
  for (const char* name : {"GET", "TYPE", "STRLEN"}) run({name, "k"});
  EXPECT_EQ(logged_commands(*node, Measure::kRequestBytes), "STRLEN=23 TYPE=21 ");
  EXPECT_EQ(logged_commands(*node, Measure::kReplyBytes), "");
  EXPECT_EQ(run({"SLOWLOG", "LEN"}), ":0\r\n");
}

TEST_F(CommandLog, TheSlowOneIsSlowlogAndNoneShowsPasswords) {
  set_option("commandlog-execution-slower-than", "0");
  set_option("commandlog-request-larger-than", "0");
  run({"AUTH", "default", "secret"});
  set_option("slowlog-log-slower-than", "-1");
  EXPECT_THAT(run({"SLOWLOG", "GET"}), HasSubstr("AUTH"));
  EXPECT_EQ(run({"COMMANDLOG", "GET", "-1", "slow"}), run({"SLOWLOG", "GET"}));
  EXPECT_THAT(run({"COMMANDLOG", "GET", "-1", "large-request"}),
              testing::AllOf(HasSubstr("(redacted)"), testing::Not(HasSubstr("secret"))));
}

class CommandLogInCluster : public ThreeNodes {
 protected:
  void write_and_read_through(Member& member) {
    set(member, "commandlog-request-larger-than", "100");
    set(member, "commandlog-reply-larger-than", "100");
    const std::string value(100, 'v');
    EXPECT_THAT(
        all_replies(send(member, {{"SET", "k", value}, {"MULTI"}, {"GETDEL", "k"}, {"EXEC"}})),
        EndsWith(value + "\r\n"));
  }
};

TEST_F(CommandLogInCluster, AFollowerLogsForwardedCommandsByItsOwnThresholds) {
  start_three();
  write_and_read_through(*asked);
  EXPECT_EQ(logged_commands(*asked->node, Measure::kRequestBytes), "SET=128 ");
  EXPECT_EQ(logged_commands(*asked->node, Measure::kReplyBytes), "GETDEL=108 ");
  EXPECT_EQ(logged_commands(*leads->node, Measure::kRequestBytes), "");
}

class LatencyGraph : public NodeFixture {
 protected:
  void add(int64_t latency_ms, int64_t seconds_ago) {
    set_option("latency-monitor-threshold", "1");
    node->latency().sample("command", latency_ms, host.wall_now_us / 1'000'000 - seconds_ago);
  }
};

// Redis 8.8 draws the same bars for these three.
TEST_F(LatencyGraph, BarsGoFromTheLowestToTheHighestDelay) {
  add(10, 7200);
  add(50, 600);
  add(30, 1);
  EXPECT_THAT(run({"LATENCY", "GRAPH", "command"}),
              EndsWith("\r\ncommand - high 50 ms, low 10 ms (all time high 50 ms)\n" +
                       std::string(80, '-') + "\n # \n |_\n ||\n_||\n   \n211\nh0s\n m \n\r\n"));
}

TEST_F(LatencyGraph, MoreThanEightyBarsGoOnBelow) {
  for (int i = 80; i >= 0; --i) add(5, i);
  EXPECT_THAT(run({"LATENCY", "GRAPH", "command"}), EndsWith("\n\n \n \n \n_\n \n0\ns\n\r\n"));
}

}  // namespace
}  // namespace kvorum::server
