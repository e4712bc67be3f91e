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

}  // namespace
}  // namespace kvorum::integration
