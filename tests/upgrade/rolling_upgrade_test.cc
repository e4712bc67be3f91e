// An upgrade from the build before to this one, node by node, under load: both builds together,
// back to the old one, forward for good; then the old one is refused. KVORUM_UPGRADE_SECONDS says
// how long the builds stay mixed.
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/upgrade/upgrade_fixture.h"

namespace kvorum::integration {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr int kMixedSeconds = 20;

int mixed_seconds() {
  const char* const text = std::getenv("KVORUM_UPGRADE_SECONDS");
  return text == nullptr ? kMixedSeconds : base::parse_integer<int>(text).value_or(kMixedSeconds);
}

// Every kind of change that a log can hold, several times, and long and short values.
const std::vector<Arguments>& every_change() {
  static const std::vector<Arguments> commands = {
      {"SELECT", "1"},
      {"SET", "a", "1"},
      {"APPEND", "a", "2"},
      {"SETRANGE", "a", "5000", "3"},
      {"SETRANGE", "long", "200000", "4"},
      {"SETRANGE", "long", "100", "5"},
      {"INCRBYFLOAT", "number", "0.5"},
      {"MSET", "b", "1", "c", "2", "d", "3"},
      {"SET", "soon", "1", "PX", "5"},
      {"EXPIRE", "b", "1000"},
      {"EXPIREAT", "c", "4102444800"},
      {"GETEX", "d", "PX", "1"},
      {"PERSIST", "b"},
      {"HSET", "hash", "field", "value"},
      {"RPUSH", "list", "element"},
      {"SADD", "set", "member"},
      {"ZADD", "zset", "1", "member"},
      {"XADD", "stream", "*", "field", "value"},
      {"JSON.SET", "document", "$", "[1]"},
      {"BF.ADD", "filter", "item"},
      {"COPY", "a", "e", "REPLACE"},
      {"COPY", "long", "long", "DB", "2", "REPLACE"},
      {"RENAME", "e", "f"},
      {"DEL", "moving"},
      {"SET", "moving", "1"},
      {"MOVE", "moving", "2"},
      {"MULTI"},
      {"GETDEL", "f"},
      {"SETNX", "g", "1"},
      {"EXEC"},
      {"SWAPDB", "1", "2"},
      {"DEL", "moving"},
      {"SELECT", "3"},
      {"SET", "a", "1"},
      {"FLUSHDB"},
  };
  return commands;
}

// The names and bytes of all files.
std::map<std::string, std::string> contents(const std::string& directory) {
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.is_regular_file()) files[entry.path()] = read_file(entry.path());
  }
  return files;
}

class RollingUpgradeTest : public UpgradeFixture {
 protected:
  void change_everything(int node) {
    const std::unique_ptr<Client> client = cluster_->connect(node);
    ASSERT_NE(client, nullptr);
    for (const Arguments& command : every_change()) {
      EXPECT_THAT(client->ask(command), Not(StartsWith("-")))
          << command[0] << " at node " << node << cluster_->logs();
    }
  }

  // Each node leads once, and executes commands that the others forward.
  void let_everybody_lead() {
    for (int node = 1; node <= 3; ++node) {
      ASSERT_NO_FATAL_FAILURE(make_leader(node));
      for (int through = 1; through <= 3; ++through) {
        ASSERT_NO_FATAL_FAILURE(change_everything(through));
      }
      ASSERT_NO_FATAL_FAILURE(expect_progress());
    }
  }

  // Its keyspace comes from the leader, in a snapshot.
  void wipe(int node) {
    std::vector<int> others;
    for (int i = 1; i <= 3; ++i) {
      if (i != node) others.push_back(cluster_->port(i));
    }
    load_->move_to(others);
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
    cluster_->node(node).wipe();
    ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
    ASSERT_TRUE(eventually([&] {
      return cluster_->info(node, "quorum", "node_role") == "follower";
    })) << cluster_->logs();
    load_->move_to({cluster_->port(1), cluster_->port(2), cluster_->port(3)});
    ASSERT_NO_FATAL_FAILURE(expect_progress());
  }

  bool all_have(const std::string& version) {
    return eventually([&] {
      for (int node = 1; node <= 3; ++node) {
        if (cluster_->info(node, "quorum", "cluster_version") != version) return false;
      }
      return true;
    });
  }

  // Nodes compare their keyspaces every second.
  void expect_no_alarms() {
    for (int node = 1; node <= 3; ++node) {
      EXPECT_THAT(cluster_->node(node).log(), Not(HasSubstr("ALARM"))) << "node " << node;
    }
  }
};

TEST_F(RollingUpgradeTest, BothBuildsServeTogetherUntilTheVersionIsRaised) {
  ASSERT_NO_FATAL_FAILURE(start_earlier());
  const std::string earlier = cluster_->info(3, "quorum", "newest_version");
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(mixed_seconds());
  // One node is replaced, then a second one, then both go back: the builds are mixed all the time.
  do {
    ASSERT_NO_FATAL_FAILURE(replace(1, KVORUM_SERVER));
    ASSERT_NO_FATAL_FAILURE(let_everybody_lead());
    ASSERT_NO_FATAL_FAILURE(wipe(2));
    ASSERT_NO_FATAL_FAILURE(replace(2, KVORUM_SERVER));
    ASSERT_NO_FATAL_FAILURE(let_everybody_lead());
    ASSERT_NO_FATAL_FAILURE(wipe(1));
    ASSERT_NO_FATAL_FAILURE(make_leader(1));
    EXPECT_THAT(cluster_->ask(1, {"MEMBER", "UPGRADE"}),
                HasSubstr("is held back by node 3 (its build knows version "));
    ASSERT_NO_FATAL_FAILURE(replace(1, earlier_server()));
    ASSERT_NO_FATAL_FAILURE(replace(2, earlier_server()));
  } while (std::chrono::steady_clock::now() < end);
  for (int node = 1; node <= 3; ++node) {
    ASSERT_NO_FATAL_FAILURE(replace(node, KVORUM_SERVER));
  }
  const std::string newest = cluster_->info(1, "quorum", "newest_version");
  const std::string before = cluster_->info(1, "quorum", "cluster_version");
  EXPECT_NE(before, newest);
  EXPECT_EQ(before, earlier);
  EXPECT_TRUE(all_have(before)) << cluster_->logs();
  EXPECT_EQ(cluster_->ask(2, {"MEMBER", "UPGRADE"}), "OK") << cluster_->logs();
  EXPECT_TRUE(all_have(newest)) << cluster_->logs();
  ASSERT_NO_FATAL_FAILURE(let_everybody_lead());
  for (int node = 1; node <= 3; ++node) {
    ASSERT_NO_FATAL_FAILURE(replace(node, KVORUM_SERVER));
  }
  EXPECT_TRUE(all_have(newest)) << cluster_->logs();
  EXPECT_EQ(load_->errors(), "") << cluster_->logs();
  load_->stop();
  EXPECT_EQ(load_->executed_unanswered(*cluster_->connect(1)), 0);
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
  expect_no_alarms();
}

TEST_F(RollingUpgradeTest, TheEarlierBuildIsRefusedByWhatIsNewer) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kFlags));
  ServerProcess& node = cluster_->node(cluster_->a_follower());
  EXPECT_EQ(node.stop(SIGTERM), (Exit{0, 0}));
  const auto before = contents(node.data_directory());
  node.replace_program(earlier_server());
  node.launch();
  EXPECT_EQ(node.exit(), (Exit{1, 0}));
  EXPECT_THAT(node.log() + node.error(), HasSubstr("written by a newer version (format "));
  EXPECT_TRUE(contents(node.data_directory()) == before);

  node.wipe();
  node.launch();
  EXPECT_TRUE(eventually([&] {
    return node.log().find("it refuses: \"ERR the cluster has version ") != std::string::npos;
  })) << cluster_->logs();
  EXPECT_EQ(node.stop(SIGTERM), (Exit{0, 0}));

  node.replace_program(KVORUM_SERVER);
  node.launch();
  EXPECT_TRUE(eventually([&] {
    const int leader = cluster_->leader();
    return leader != 0 && cluster_->info_number(leader, "quorum", "voters") == 3 &&
           cluster_->info_number(leader, "quorum", "reachable_voters") == 3;
  })) << cluster_->logs();
}

TEST(LoneUpgradeTest, ANodeAloneCanReturnToTheEarlierBuildUntilTheVersionIsRaised) {
  ServerProcess server;
  long long count = 0;
  for (const char* const program :
       {earlier_server(), KVORUM_SERVER, earlier_server(), KVORUM_SERVER}) {
    server.replace_program(program);
    ASSERT_TRUE(server.start()) << server.log() << server.error();
    const std::unique_ptr<Client> client = server.connect();
    for (const Arguments& command : every_change()) {
      EXPECT_THAT(client->ask(command), Not(StartsWith("-"))) << command[0];
    }
    EXPECT_EQ(server.ask({"INCR", "count"}), std::to_string(++count));
    EXPECT_EQ(server.ask({"SAVE"}), "OK");
    EXPECT_EQ(server.ask({"INCR", "count"}), std::to_string(++count));
    EXPECT_EQ(server.stop(SIGKILL).signal, SIGKILL);
  }
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  EXPECT_EQ(server.ask({"MEMBER", "UPGRADE"}), "OK");
  EXPECT_EQ(server.stop(SIGKILL).signal, SIGKILL);
  const auto before = contents(server.data_directory());
  server.replace_program(earlier_server());
  EXPECT_FALSE(server.start());
  EXPECT_THAT(server.log() + server.error(), HasSubstr("written by a newer version (format "));
  EXPECT_TRUE(contents(server.data_directory()) == before);
  server.replace_program(KVORUM_SERVER);
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  EXPECT_EQ(server.ask({"GET", "count"}), std::to_string(count));
}

}  // namespace
}  // namespace kvorum::integration
