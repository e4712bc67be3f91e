// Clients that send more than a node can execute in an election timeout: the leader stays the
// leader.
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

constexpr size_t kFloodConnections = 200;
constexpr size_t kThreads = 2;
constexpr size_t kReadsOfEach = 20'000;
constexpr int kFloodRounds = 3;

// So much for each client that the server needs seconds for what all connections send at once.
size_t read_in_pipelines(int port, size_t connections) {
  const std::string request = "*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n", reply = "$5\r\nvalue\r\n";
  std::string requests;
  for (size_t i = 0; i < kReadsOfEach; ++i) requests += request;
  std::vector<std::unique_ptr<RawConnection>> all;
  for (size_t i = 0; i < connections; ++i) all.push_back(std::make_unique<RawConnection>(port));
  size_t answered = 0;
  for (int round = 0; round < kFloodRounds; ++round) {
    for (const auto& connection : all) connection->send(requests);
    for (const auto& connection : all) {
      answered += connection->read(kReadsOfEach * reply.size()).size() / reply.size();
    }
  }
  return answered;
}

TEST(ClusterFloodTest, LongPipelinesOfManyClientsDeposeNoLeader) {
  ClusterProcess cluster(3, {"--election-timeout-ms", "600"});
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  const int leader = cluster.wait_for_leader();
  ASSERT_EQ(cluster.ask(leader, {"SET", "key", "value"}), "OK");
  const auto term = cluster.info_number(leader, "quorum", "term");
  std::vector<std::thread> threads;
  std::vector<size_t> answered(kThreads);
  for (size_t i = 0; i < kThreads; ++i) {
    threads.emplace_back([&, i] {
      answered[i] = read_in_pipelines(cluster.port(leader), kFloodConnections / kThreads);
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (const size_t count : answered) {
    EXPECT_EQ(count, kFloodConnections / kThreads * kReadsOfEach * kFloodRounds);
  }
  EXPECT_EQ(cluster.info_number(leader, "quorum", "term"), term) << cluster.logs();
}

// The requests fit into one read, and each handles less than a MiB.
TEST(ClusterFloodTest, AShortPipelineOfSlowCommandsDeposesNoLeader) {
  constexpr size_t kCommands = KVORUM_SANITIZED ? 50 : 1000;  // sanitized builds are slower
  ClusterProcess cluster(3, {"--election-timeout-ms", "600"});
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  const int leader = cluster.wait_for_leader();
  ASSERT_EQ(cluster.ask(leader, {"SET", "a", std::string(900, 'v')}), "OK");
  const auto term = cluster.info_number(leader, "quorum", "term");
  std::string requests, replies;
  for (size_t i = 0; i < kCommands; ++i) {
    requests += "LCS a a LEN\r\n";
    replies += ":900\r\n";
  }
  RawConnection connection(cluster.port(leader));
  connection.send(requests);
  EXPECT_EQ(connection.read(replies.size()), replies);
  for (int node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster.info_number(node, "quorum", "term"), term) << cluster.logs();
  }
}

}  // namespace
}  // namespace kvorum::integration
