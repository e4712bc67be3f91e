// rename-command in a cluster whose nodes have different lines.
#include <string>

#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class ClusterRenamedCommands : public ThreeNodes {
 protected:
  void restart_with(Member& member, const CommandNames& names) {
    kill(member);
    member.options.set_command_names(names);
    open(member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
  }
  bool is_unknown(Member& member, const Words& words) {
    return say(member, words).starts_with("-ERR unknown command");
  }

  const CommandNames lines = {{"flushall", ""}, {"flushdb", ""}, {"wipe", "flushdb"}};
};

TEST_F(ClusterRenamedCommands, ALineHoldsAtAllNodesUntilTheLastHasDroppedIt) {
  start_three();
  TestClient& earlier = connect(*third);
  const Words script = {"EVAL", "return redis.call(ARGV[1])", "0", "flushall"};
  EXPECT_EQ(ask(earlier, script), "+OK\r\n");
  restart_with(*asked, lines);
  EXPECT_THAT(ask(earlier, script), testing::HasSubstr("Unknown"));
  for (Member* member : {leads, third}) {
    for (const char* name : {"FLUSHALL", "FLUSHDB", "WIPE"})
      EXPECT_TRUE(is_unknown(*member, {name})) << name;
  }
  EXPECT_EQ(say(*asked, {"WIPE"}), "+OK\r\n");

  restart_with(*third, lines);
  restart_with(*asked, {});
  EXPECT_TRUE(is_unknown(*asked, {"FLUSHALL"}));
  kill(*third);
  run_ms(100);
  EXPECT_TRUE(is_unknown(*asked, {"FLUSHALL"}));
  open(*third);
  restart_with(*third, {});
  for (Member* member : alive()) EXPECT_EQ(say(*member, {"FLUSHALL"}), "+OK\r\n");
}

TEST_F(ClusterRenamedCommands, ACommandThatWaitsForTheFirstContactIsRefused) {
  start_three();
  restart_with(*asked, lines);
  restart_with(*leads, lines);
  ASSERT_EQ(say(*asked, {"SET", "k", "v"}), "+OK\r\n");
  kill(*third);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  isolate(*third);
  open(*third);
  ASSERT_TRUE(wait_for([&] { return third->node->cluster_status().started; }));
  TestClient& client = send(*third, {{"FLUSHALL"}});
  heal();
  EXPECT_THAT(all_replies(client), testing::StartsWith("-ERR unknown command"));
  EXPECT_EQ(say(*asked, {"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(ClusterRenamedCommands, LinesStayPerNodeUntilTheVersionIsRaised) {
  builds = {{1, 16}};
  start_three();
  restart_with(*members[1], lines);
  EXPECT_EQ(say(*members[2], {"FLUSHALL"}), "+OK\r\n");
}

}  // namespace
}  // namespace kvorum::server
