// The limit of open files: clients are refused before the log, snapshots and peers lack files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_fixture.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::Gt;
using ::testing::HasSubstr;
using ::testing::Lt;

constexpr std::string_view kOnePing = "*1\r\n$4\r\nPING\r\n";

Surroundings with_open_files(int limit) {
  Surroundings surroundings;
  surroundings.launcher = {"/usr/bin/prlimit", base::concat("--nofile=", limit)};
  return surroundings;
}

// Sets the soft limit of a running process; returns the old one.
rlim_t limit_open_files(pid_t pid, rlim_t files) {
  rlimit limit{};
  EXPECT_EQ(::prlimit(pid, RLIMIT_NOFILE, nullptr, &limit), 0);
  const rlim_t before = std::exchange(limit.rlim_cur, files);
  EXPECT_EQ(::prlimit(pid, RLIMIT_NOFILE, &limit, nullptr), 0);
  return before;
}

using Crowd = std::vector<std::unique_ptr<RawConnection>>;

Crowd connect_crowd(int port, size_t count) {
  Crowd crowd;
  for (size_t i = 0; i < count; ++i) crowd.push_back(std::make_unique<RawConnection>(port));
  return crowd;
}

// Sends a command on each connection and counts the answers; the others have to be told why they
// are refused.
size_t count_served(const Crowd& crowd) {
  for (const auto& client : crowd) client->send(kOnePing);
  size_t served = 0;
  for (const auto& client : crowd) {
    const std::string answer = client->read(7);
    if (answer == "+PONG\r\n") {
      ++served;
    } else {
      EXPECT_EQ(answer + client->read_to_end().value_or("(not closed)"),
                "-ERR max number of clients reached\r\n");
    }
  }
  return served;
}

TEST(OpenFilesTest, ClientsAreRefusedBeforeTheServersOwnFilesRunOut) {
  ServerProcess server({"--segment-size", "65536"});
  server.place(with_open_files(160));
  const std::string config = server.root() + "/node.toml";
  std::ofstream(config) << "[node]\n";
  ASSERT_TRUE(server.start({"--config", config})) << server.log() << server.error();
  const std::unique_ptr<Client> client = server.connect();
  const Crowd crowd = connect_crowd(server.port(), 400);
  const size_t served = count_served(crowd);
  EXPECT_THAT(served, Gt(50U));
  EXPECT_THAT(client->ask({"INFO", "clients"}),
              HasSubstr(base::concat("\r\nmaxclients:", served + 1, "\r\n")));
  for (int i = 0; i < 300; ++i) {  // several segments
    ASSERT_EQ(client->ask({"SET", base::concat("key", i), std::string(1000, 'x')}), "OK")
        << server.log();
  }
  EXPECT_EQ(client->ask({"SAVE"}), "OK");
  EXPECT_EQ(client->ask({"BACKUP", server.root() + "/backup"}), "OK");
  EXPECT_EQ(client->ask({"CONFIG", "SET", "maxclients", "100000"}), "OK");
  EXPECT_THAT(client->ask({"INFO", "clients"}),
              HasSubstr(base::concat("\r\nmaxclients:", served + 1, "\r\n")));
  EXPECT_EQ(client->ask({"CONFIG", "REWRITE"}), "OK");
  EXPECT_EQ(server.stop(SIGKILL), (Exit{-1, SIGKILL}));
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  EXPECT_EQ(server.ask({"DBSIZE"}), "300");
}

TEST(OpenFilesTest, PeersConnectHoweverManyClientsWait) {
  ClusterProcess cluster(std::vector<Surroundings>(3, with_open_files(200)), kSteady,
                         ClusterProcess::Links::kDirect);
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  const int other = cluster.a_follower();
  cluster.kill(other);
  const int leader = cluster.wait_for_leader();
  ASSERT_NE(leader, 0) << cluster.logs();
  const std::unique_ptr<Client> client = cluster.connect(leader);
  const Crowd crowd = connect_crowd(cluster.port(leader), 400);
  ASSERT_TRUE(cluster.start(other)) << cluster.logs();
  // A follower reports its link before the leader has its first answer.
  ASSERT_TRUE(eventually([&] {
    return info_field(client->ask({"INFO", "quorum"}), "reachable_voters") == "3";
  })) << cluster.logs();
  EXPECT_EQ(client->ask({"CLIENT", "QUORUM", "3"}), "OK");
  EXPECT_EQ(client->ask({"SET", "a", "1"}), "OK") << cluster.logs();
}

TEST(OpenFilesTest, WithoutAnyDescriptorLeftConnectionsWaitAndNothingSpins) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  const std::unique_ptr<Client> client = server.connect();
  EXPECT_EQ(client->ask({"PING"}), "PONG");  // it has been accepted
  const rlim_t before = limit_open_files(server.process().pid(), 3);
  const Crowd waiting = connect_crowd(server.port(), 10);
  for (const auto& each : waiting) EXPECT_TRUE(each->send(kOnePing));
  const auto processor_seconds = [&] {
    const std::string info = client->ask({"INFO", "cpu"});
    return std::stod(info_field(info, "used_cpu_user")) +
           std::stod(info_field(info, "used_cpu_sys"));
  };
  const double begin = processor_seconds();
  eventually([] { return false; }, 1000);
  EXPECT_THAT(processor_seconds() - begin, Lt(0.5));
  limit_open_files(server.process().pid(), before);
  for (const auto& each : waiting) EXPECT_EQ(each->read(7), "+PONG\r\n") << server.log();
}

TEST(OpenFilesTest, AStartWithoutRoomForAClientIsRefused) {
  ServerProcess server;
  server.place(with_open_files(40));
  EXPECT_FALSE(server.start());
  EXPECT_EQ(server.exit(), (Exit{1, 0}));
  EXPECT_THAT(server.error(), HasSubstr("open files: too few for the log"));
}

}  // namespace
}  // namespace kvorum::integration
