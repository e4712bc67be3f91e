// A standalone server that becomes a cluster of three under load.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <climits>
#include <fstream>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_fixture.h"
#include "tests/integration/write_load.h"

namespace kvorum::integration {
namespace {

TEST(ClusterGrowthTest, AStandaloneNodeGrowsWithoutAStopAndStaysAMember) {
  const std::vector<int> ports = lasting_ports(3);
  const auto address = [&](int id) { return base::concat("127.0.0.1:", ports[id - 1]); };
  const std::string peers = base::concat("1=", address(1), ",2=", address(2), ",3=", address(3));
  const auto new_node = [&](const char* id) {
    return steady_and(
        {"--id", id, "--cluster-id", "grown", "--cluster-secret", "s", "--peers", peers});
  };
  const TemporaryDirectory directory;
  const std::string file = directory.file("node.toml");
  std::ofstream(file) << "[cluster]\nelection-timeout-ms = " << kSteadyElectionMs << "\n";
  ServerProcess first({"--config", file}, ports[0]);
  ServerProcess second(new_node("2"), ports[1]), third(new_node("3"), ports[2]);
  ASSERT_TRUE(first.start());
  WriteLoad load(1, /*seed=*/1);
  load.start(first.port(), INT_MAX);
  ASSERT_TRUE(eventually([&] { return load.answered() > 100; }));

  EXPECT_EQ(
      first.ask({"CONFIG", "SET", "cluster-id", "grown", "cluster-secret", "s", "peers", peers}),
      "OK");
  EXPECT_EQ(first.ask({"CONFIG", "REWRITE"}), "OK");
  second.launch();
  third.launch();
  for (const int id : {2, 3}) {
    std::string reply;
    eventually([&] {
      reply = first.ask({"MEMBER", "ADD", std::to_string(id), address(id)});
      return !reply.starts_with("-TRYAGAIN");
    });
    ASSERT_EQ(reply, "OK") << first.log();
  }
  for (const ServerProcess* node : {&first, &second, &third}) {
    ASSERT_TRUE(eventually([&] {
      return info_field(node->ask({"INFO", "quorum"}), "voters") == "3";
    })) << first.log()
        << node->log();
  }
  load.stop();
  load.join();
  EXPECT_EQ(load.refused(), 0u);

  first.stop(SIGKILL);
  ASSERT_TRUE(eventually([&] { return second.ask({"DEL", "none"}) == "0"; }));
  EXPECT_EQ(load.check(second.port()), "");

  first.configure({});
  EXPECT_FALSE(first.start());
  EXPECT_THAT(first.log() + first.error(),
              ::testing::HasSubstr("its configuration lacks cluster-id"));
  first.configure({"--config", file});
  first.launch();
  third.stop(SIGKILL);
  EXPECT_TRUE(eventually([&] { return first.ask({"SET", "k", "v"}) == "OK"; })) << first.log();
  EXPECT_EQ(second.ask({"GET", "k"}), "v");
}

// A standalone node, and a second one that is started on a backup of it.
class GrowthWithABackupTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"first.toml", "second.toml"})
      std::ofstream(directory_.file(name)) << "";
    ASSERT_TRUE(first_.start());
    ASSERT_EQ(first_.ask({"SET", "k", "old"}), "OK");
    ASSERT_EQ(first_.ask({"BACKUP", directory_.file("backup")}), "OK");
    ASSERT_EQ(first_.ask({"SET", "k", "first"}), "OK");
  }
  std::string address(int id) const { return base::concat("127.0.0.1:", ports_[id - 1]); }
  std::string peers() const { return base::concat("1=", address(1), ",2=", address(2)); }
  void add(const ServerProcess& node, int other) const {
    ASSERT_EQ(
        node.ask({"CONFIG", "SET", "cluster-id", "c", "cluster-secret", "s", "peers", peers()}),
        "OK");
    ASSERT_EQ(node.ask({"CONFIG", "REWRITE"}), "OK");
    ASSERT_EQ(node.ask({"MEMBER", "ADD", std::to_string(other), address(other)}), "OK");
  }

  const std::vector<int> ports_ = lasting_ports(2);
  const TemporaryDirectory directory_;
  ServerProcess first_{{"--config", directory_.file("first.toml")}, ports_[0]};
  ServerProcess second_{{"--config", directory_.file("second.toml"), "--id", "2", "--data-dir",
                         directory_.file("backup")},
                        ports_[1]};
};

TEST_F(GrowthWithABackupTest, TheBackupIsToBeEmptiedAndNotTheFirstNode) {
  ASSERT_NO_FATAL_FAILURE(add(first_, 2));
  second_.launch({"--cluster-id", "c", "--cluster-secret", "s", "--peers", peers()});
  EXPECT_TRUE(second_.logs("start with an empty one to join that cluster")) << second_.log();
  EXPECT_TRUE(eventually([&] {
    return second_.ask({"GET", "k"}).find("an empty data directory here") != std::string::npos;
  }));
  EXPECT_EQ(first_.ask({"GET", "k"}), "first");
}

TEST_F(GrowthWithABackupTest, TwoThatAreAddedToEachOtherKeepTheirOwnWrites) {
  ASSERT_TRUE(second_.start());
  ASSERT_EQ(second_.ask({"SET", "k", "second"}), "OK");
  ASSERT_NO_FATAL_FAILURE(add(first_, 2));
  ASSERT_NO_FATAL_FAILURE(add(second_, 1));
  for (ServerProcess* node : {&first_, &second_}) {
    EXPECT_TRUE(node->logs("two copies of one data directory")) << node->log();
    EXPECT_TRUE(node->logs("it refuses: \"ERR its cluster and this one")) << node->log();
  }
  EXPECT_EQ(first_.ask({"APPEND", "k", "!"}), "6");
  EXPECT_EQ(second_.ask({"APPEND", "k", "!"}), "7");
}

}  // namespace
}  // namespace kvorum::integration
