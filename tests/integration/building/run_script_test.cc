// scripts/run as a newcomer uses it: three nodes, two more, Ctrl-C; and regions.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/client.h"
#include "tests/integration/process.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::MatchesRegex;

constexpr int kNodes = 5;

bool listens(int port) { return Client::connect(port) != nullptr; }

// The first of so many in a row.
int free_ports(int count) {
  while (true) {
    const int first = lasting_ports(1).front();
    int port = first;
    while (port < first + count && !listens(port)) ++port;
    if (port == first + count) return first;
  }
}

class Script {
 public:
  Script(const TemporaryDirectory& directory, int port, const std::string& nodes,
         const std::vector<std::string>& more = {})
      : output_(directory.file("output-" + nodes)) {
    std::vector<std::string> words = {
        KVORUM_RUN_SCRIPT, "--port", std::to_string(port), "--data", directory.file("data"),
        "--nodes",         nodes};
    words.insert(words.end(), more.begin(), more.end());
    process_ =
        std::make_unique<Process>(words, Process::Environment{}, output_, output_ + "-error");
  }
  // Its nodes have to be gone before their directory is removed.
  ~Script() { stop(); }

  bool serves() {
    return eventually([this] {
             return !process_->running() || output().find("Ctrl-C stops it") != std::string::npos;
           }) &&
           process_->running();
  }
  std::optional<Exit> stop(int signal = SIGINT) {
    process_->send_signal(signal);
    return process_->wait();
  }
  std::string output() const { return read_file(output_) + read_file(output_ + "-error"); }

 private:
  const std::string output_;
  std::unique_ptr<Process> process_;
};

TEST(RunScriptTest, ThreeNodesBecomeFiveAndNothingIsLeftRunning) {
  const TemporaryDirectory directory;
  const int port = free_ports(kNodes);
  const auto ask = [port](int node, const Arguments& arguments) {
    const std::unique_ptr<Client> client = Client::connect(port + node - 1);
    return client == nullptr ? "(no connection)" : client->ask(arguments);
  };
  Script three(directory, port, "3");
  ASSERT_TRUE(three.serves()) << three.output();
  // The command that it prints works at once.
  EXPECT_EQ(ask(1, {"SET", "greeting", "hello"}), "OK");
  // A write through another connection may arrive a moment later.
  EXPECT_TRUE(eventually([&] { return ask(3, {"GET", "greeting"}) == "hello"; }));

  Script five(directory, port, "5");
  ASSERT_TRUE(five.serves()) << five.output();
  EXPECT_THAT(five.output(), HasSubstr("node 5 is added"));
  EXPECT_TRUE(eventually([&] {
    return ask(1, {"INFO", "quorum"}).find("\r\nvoters:5\r\n") != std::string::npos;
  })) << ask(1, {"INFO", "quorum"});
  EXPECT_TRUE(eventually([&] { return ask(5, {"GET", "greeting"}) == "hello"; }));

  EXPECT_EQ(five.stop(), (Exit{0, 0})) << five.output();
  EXPECT_EQ(three.stop(SIGHUP), (Exit{0, 0})) << three.output();  // its terminal was closed
  for (int node = 1; node <= kNodes; ++node) EXPECT_FALSE(listens(port + node - 1)) << node;
  std::set<std::string> files;
  for (const auto& file : std::filesystem::directory_iterator(directory.file("data"))) {
    files.insert(file.path().filename());
  }
  std::set<std::string> expected = {"secrets"};
  for (int node = 1; node <= kNodes; ++node) {
    expected.insert(base::concat("node-", node));
    expected.insert(base::concat("node-", node, ".log"));
  }
  EXPECT_EQ(files, expected);
}

TEST(RunScriptTest, ShowsTheProgressOfTheBuildAndItsNodesEndWhenItIsKilled) {
  const TemporaryDirectory directory;
  const int port = free_ports(3);
  Script script(directory, port, "3");
  ASSERT_TRUE(script.serves()) << script.output();
  EXPECT_THAT(script.output(), ContainsRegex("about [0-9]+ minutes"));
  EXPECT_THAT(script.output(), ContainsRegex("\\[[#.]+\\] step [0-9]+ of [0-9]+"));

  EXPECT_EQ(script.stop(SIGKILL), (Exit{-1, SIGKILL}));
  for (int each = port; each < port + 3; ++each) {
    EXPECT_TRUE(eventually([each] { return !listens(each); })) << each;
  }
}

TEST(RunScriptTest, WithTlsOnlyClientsWithItsCertificatesAreServed) {
  const TemporaryDirectory directory;
  const int port = free_ports(3);
  Script script(directory, port, "3", {"--tls"});
  ASSERT_TRUE(script.serves()) << script.output();
  const std::string files = directory.file("data/tls/");
  EXPECT_EQ(run_program({"/usr/bin/redis-cli", "--tls", "--cacert", files + "ca.crt", "--cert",
                         files + "client.crt", "--key", files + "client.key", "-p",
                         std::to_string(port + 2), "set", "greeting", "hello"})
                .output,
            "OK\n");
  EXPECT_EQ(Client::connect(port)->ask({"PING"}), "(closed)");
  EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
}

TEST(RunScriptTest, TheLastNodeIsAWitnessThatServesClientsUntilAStartWithoutTheFlag) {
  const TemporaryDirectory directory;
  const int port = free_ports(3);
  const auto ask = [port](int node, const Arguments& arguments) {
    return Client::connect(port + node - 1)->ask(arguments);
  };
  {
    Script script(directory, port, "3", {"--witness"});
    ASSERT_TRUE(script.serves()) << script.output();
    // The list of nodes follows the line that serves() waits for.
    EXPECT_TRUE(eventually([&] {
      return script.output().find("node-3.log   (witness)\n") != std::string::npos;
    })) << script.output();
    EXPECT_THAT(ask(3, {"INFO", "replication"}), HasSubstr("\r\nrole:witness\r\n"));
    EXPECT_EQ(ask(3, {"SET", "greeting", "hello"}), "OK");
    for (int node = 1; node <= 3; ++node) {
      EXPECT_EQ(ask(node, {"GET", "greeting"}), "hello") << node;
      EXPECT_TRUE(eventually([&] {
        return ask(node, {"INFO", "quorum"}).find("\r\nwitnesses:3\r\n") != std::string::npos;
      })) << node;
    }
    EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
  }
  std::filesystem::remove(directory.file("output-3"));
  Script script(directory, port, "3");
  ASSERT_TRUE(script.serves()) << script.output();
  EXPECT_EQ(ask(3, {"GET", "greeting"}), "hello");
  EXPECT_THAT(ask(3, {"INFO", "keyspace"}), HasSubstr("db0:keys=1,"));
  EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
}

TEST(RunScriptTest, EachShardHasItsOwnWitness) {
  const TemporaryDirectory directory;
  const int port = free_ports(6);
  Script script(directory, port, "3", {"--shards", "2", "--witness"});
  ASSERT_TRUE(script.serves()) << script.output();
  for (int node = 1; node <= 6; ++node) {
    const std::string info = Client::connect(port + node - 1)->ask({"INFO", "replication"});
    EXPECT_EQ(info.find("\r\nrole:witness\r\n") != std::string::npos, node % 3 == 0) << info;
  }
  EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
}

TEST(RunScriptTest, AWitnessWithTooFewNodesOrWithRegionsIsRefused) {
  const Outcome two = run_program({KVORUM_RUN_SCRIPT, "--witness", "--nodes", "2"});
  EXPECT_NE(two.exit, (Exit{0, 0}));
  EXPECT_THAT(two.error, HasSubstr("--witness needs at least three nodes"));
  const Outcome regions = run_program({KVORUM_RUN_SCRIPT, "--witness", "--regions", "2"});
  EXPECT_NE(regions.exit, (Exit{0, 0}));
  EXPECT_THAT(regions.error, HasSubstr("A region cannot have a witness"));
}

TEST(RunScriptTest, RegionsAreSharedAndASecondStartGoesOnWithOneMore) {
  const TemporaryDirectory directory;
  const int port = free_ports(6);
  int visits = 0;
  for (const int regions : {2, 3}) {
    std::filesystem::remove(directory.file("output-2"));
    Script script(directory, port, "2", {"--regions", std::to_string(regions)});
    ASSERT_TRUE(script.serves()) << script.output();
    const int end = port + 2 * regions;
    for (int each = port; each < end; ++each, ++visits) {
      EXPECT_THAT(Client::connect(each)->ask({"INCR", "visits"}), MatchesRegex("[0-9]+"));
    }
    for (int each = port; each < end; ++each) {
      EXPECT_TRUE(eventually([&] {
        return Client::connect(each)->ask({"GET", "visits"}) == std::to_string(visits);
      })) << each;
    }
    EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
  }
}

TEST(RunScriptTest, ShardsDivideTheKeysAndASecondStartGoesOn) {
  const TemporaryDirectory directory;
  const int port = free_ports(kNodes);
  for (const char* count : {"1", "2"}) {
    std::filesystem::remove(directory.file("output-1"));
    Script script(directory, port, "1", {"--shards", "3"});
    ASSERT_TRUE(script.serves()) << script.output();
    EXPECT_THAT(Client::connect(port)->ask({"INCR", "foo"}),
                testing::EndsWith("MOVED 12182 127.0.0.1:" + std::to_string(port + 2)));
    EXPECT_EQ(Client::connect(port + 2)->ask({"INCR", "foo"}), count);
    EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
  }
}

TEST(RunScriptTest, LeaderlessNodesReadEachOthersWritesAtOnce) {
  const TemporaryDirectory directory;
  const int port = free_ports(kNodes);
  Script script(directory, port, "1", {"--leaderless"});
  ASSERT_TRUE(script.serves()) << script.output();
  const auto quorum = Client::connect(port)->command({"CONFIG", "GET", "region-write-quorum"});
  EXPECT_EQ(quorum.value().elements.at(1).text, "majority");
  for (int node = 0; node < kNodes; ++node) {
    EXPECT_EQ(Client::connect(port + node)->ask({"INCR", "visits"}), std::to_string(node + 1));
  }
  EXPECT_EQ(script.stop(), (Exit{0, 0})) << script.output();
}

}  // namespace
}  // namespace kvorum::integration
