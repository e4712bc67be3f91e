// Clients that an I/O thread serves. `scripts/test --long` runs all other tests with threads, too.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_process.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

class IoThreadsTest : public testing::Test {
 protected:
  void start(ServerProcess::Flags flags = {}) {
    flags.insert(flags.end(), {"--io-threads", "3", "--fsync", "never"});
    ASSERT_TRUE(server_.start(flags)) << server_.error();
  }
  // A client moves to a thread after its first command.
  std::unique_ptr<Client> moved_client() {
    std::unique_ptr<Client> client = server_.connect();
    EXPECT_EQ(client->ask({"PING"}), "PONG");
    return client;
  }
  std::unique_ptr<RawConnection> moved_connection() {
    auto connection = std::make_unique<RawConnection>(server_.port());
    connection->send("PING\r\n");
    EXPECT_EQ(connection->read(7), "+PONG\r\n");
    return connection;
  }
  std::string info(const std::string& name) {
    return info_field(server_.ask({"INFO", "everything"}), name);
  }
  void expect_pipelines_in_order();

  ServerProcess server_;
};

void IoThreadsTest::expect_pipelines_in_order() {
  std::string value(3'000'001, ' ');
  // Such a value makes a thread take its middle for commands.
  const std::string command = "\r\n*2\r\n$3\r\nDEL\r\n$4\r\nlong\r\n";
  for (size_t i = 0; i + command.size() < value.size(); i += 997) {
    value.replace(i, command.size(), command);
  }
  std::vector<std::unique_ptr<Client>> clients(4);
  for (size_t number = 0; number < clients.size(); ++number) {
    Client& client = *(clients[number] = moved_client());
    client.append({"SET", "long", value});
    for (int i = 0; i < 2000; ++i) client.append({"INCR", base::concat("n", number)});
    client.append({"GET", "long"});
    client.append({"ECHO", "end"});
    client.send();
  }
  for (const std::unique_ptr<Client>& client : clients) {
    EXPECT_EQ(client->read().value().text, "OK");
    for (int i = 1; i <= 2000; ++i) ASSERT_EQ(client->read().value().integer, i);
    EXPECT_TRUE(client->read().value().text == value);
    EXPECT_EQ(client->read().value().text, "end");
  }
  EXPECT_EQ(info("io_threads_active"), "1");
  EXPECT_GT(std::stoi(info("io_threaded_reads_processed")), 100);
  EXPECT_GT(std::stoi(info("io_threaded_writes_processed")), 4);
}

TEST_F(IoThreadsTest, PipelinesAndLongValuesKeepTheirOrder) {
  ASSERT_NO_FATAL_FAILURE(start());
  expect_pipelines_in_order();
}

TEST_F(IoThreadsTest, PipelinesAndLongValuesKeepTheirOrderOverTls) {
  const TemporaryDirectory files;
  const TlsAuthority authority(files.path());
  authority.issue("server");
  authority.issue("client", {.name = "client", .usage = "clientAuth"});
  server_.configure(authority.server_flags("server"));
  server_.use_tls(authority.client("client"));
  ASSERT_NO_FATAL_FAILURE(start());
  expect_pipelines_in_order();
  const auto client = moved_client();
  EXPECT_EQ(client->ask({"REPLCONF", "HELLO"}),
            "-ERR this TLS connection was not opened by a node");
  EXPECT_EQ(server_.stop(SIGTERM), (Exit{0, 0}));
}

TEST_F(IoThreadsTest, TheOptionDecidesForClientsThatHaveNotMoved) {
  ASSERT_TRUE(server_.start({"--io-threads", "1", "--io-threads-do-reads", "yes"}));
  const auto first = moved_client();
  EXPECT_EQ(info("io_threads_active"), "0");
  EXPECT_EQ(first->ask({"CONFIG", "SET", "io-threads", "2"}), "OK");
  EXPECT_EQ(first->command({"CONFIG", "GET", "io-threads"}).value().elements.at(1).text, "2");
  EXPECT_EQ(info("io_threads_active"), "1");
  EXPECT_EQ(first->ask({"CONFIG", "SET", "io-threads", "1"}), "OK");
  EXPECT_EQ(first->ask({"QUIT"}), "OK");
  const auto second = moved_client();
  EXPECT_TRUE(eventually([&] { return info("io_threads_active") == "0"; }));
  EXPECT_NE(info("io_threaded_reads_processed"), "0");
  EXPECT_EQ(second->ask({"CONFIG", "RESETSTAT"}), "OK");
  EXPECT_EQ(info("io_threaded_reads_processed"), "0");
}

TEST_F(IoThreadsTest, ASpareThreadEndsThoughALaterOneHasAClient) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto threads = [&] {
    const std::filesystem::directory_iterator tasks(
        base::concat("/proc/", server_.process().pid(), "/task"));
    return std::ranges::count_if(tasks, [](const std::filesystem::path& task) {
      std::string name;
      std::ifstream(task / "comm") >> name;
      return name.starts_with("kvorum-io-");
    });
  };
  auto on_first = moved_client();
  const auto on_second = moved_client();
  EXPECT_EQ(threads(), 2);
  EXPECT_EQ(on_second->ask({"CONFIG", "SET", "io-threads", "1"}), "OK");
  on_first.reset();
  EXPECT_TRUE(eventually([&] { return threads() == 1; }));
  EXPECT_EQ(on_second->ask({"PING"}), "PONG");
}

TEST_F(IoThreadsTest, ClientsComeBeforeThreadsWhenFilesAreFew) {
  Surroundings few_files;
  few_files.launcher = {"/usr/bin/prlimit", "--nofile=128"};
  server_.place(few_files);
  ASSERT_TRUE(server_.start({"--io-threads", "200"})) << server_.error();
  EXPECT_TRUE(server_.logs("fewer threads than io-threads asks for: 2 of 200: too few open files"));
  EXPECT_EQ(info("maxclients"), "38");
  EXPECT_EQ(server_.ask({"CONFIG", "SET", "io-threads", "1"}), "OK");
  EXPECT_TRUE(eventually([&] { return info("maxclients") == "64"; })) << "the thread has ended";
}

// Some of these replies are still with the thread when the loop is done with them, as the socket is
// full.
TEST_F(IoThreadsTest, NoReplyIsLostBeforeAnErrorOrAStop) {
  ASSERT_NO_FATAL_FAILURE(start());
  const std::string value(50'000, 'v');
  ASSERT_EQ(server_.ask({"SET", "k", value}), "OK");
  std::string commands, replies;
  for (int i = 0; i < 200; ++i) {
    commands += "GET k\r\n";
    replies += base::concat("$50000\r\n", value, "\r\n");
  }
  const auto failing = moved_connection(), staying = moved_connection();
  failing->send(commands + "*x\r\n");
  staying->send(commands);
  ASSERT_TRUE(eventually([&] { return info("keyspace_hits") == "400"; }));
  EXPECT_TRUE(failing->read_to_end() ==
              replies + "-ERR Protocol error: invalid multibulk length\r\n");
  server_.send_signal(SIGTERM);
  EXPECT_TRUE(staying->read_to_end() == replies);
  EXPECT_EQ(server_.exit(), (Exit{0, 0}));
}

TEST_F(IoThreadsTest, AWaiterThatHasLeftGetsNoElement) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto pusher = moved_client();  // the waiters get the other thread
  // Only at a node that leads already does the PONG show that the BLPOP has begun to wait.
  ASSERT_EQ(pusher->ask({"SET", "leads", "yes"}), "OK");
  for (int round = 1; round <= 200; ++round) {
    auto waiter = moved_connection();
    const std::string key = base::concat("queue", round);
    waiter->send(base::concat("PING\r\nBLPOP ", key, " 0\r\n"));
    ASSERT_EQ(waiter->read(7), "+PONG\r\n");
    waiter.reset();
    ASSERT_EQ(pusher->ask({"RPUSH", key, "element"}), "1");
    ASSERT_EQ(pusher->ask({"LLEN", key}), "1") << round;
  }
}

// The waiter's command, its close and the push all arrive while the server is stopped. If the push
// is executed first, there is no wait, and the element is taken as by any command.
TEST_F(IoThreadsTest, AWaiterThatLeavesAtOnceGetsNoElement) {
  ASSERT_NO_FATAL_FAILURE(start());
  std::unique_ptr<Client> pusher = moved_client();
  // Only at a node that leads already does the SADD show that the BLPOP has begun to wait.
  ASSERT_EQ(pusher->ask({"SADD", "waits", "none"}), "1");
  int waits = 0;
  for (int round = 0; round < 150; ++round) {
    // First both are on threads, then only the pusher, then neither.
    if (round == 50) {
      ASSERT_EQ(pusher->ask({"CONFIG", "SET", "io-threads", "1"}), "OK");
    }
    if (round == 100) pusher = moved_client();
    auto waiter = moved_connection();
    const std::string key = base::concat("queue", round);
    server_.send_signal(SIGSTOP);
    waiter->send(base::concat("SADD waits ", key, "\r\nBLPOP ", key, " 0\r\n"));
    waiter.reset();
    pusher->append({"SISMEMBER", "waits", key});
    pusher->append({"RPUSH", key, "element"});
    pusher->send();
    server_.send_signal(SIGCONT);
    const bool waited = pusher->read().value().integer == 1;
    ASSERT_EQ(pusher->read().value().integer, 1);
    if (!waited) continue;
    ++waits;
    ASSERT_EQ(pusher->ask({"LLEN", key}), "1") << key;
  }
  EXPECT_GT(waits, 0);
}

TEST_F(IoThreadsTest, AClientThatConnectsAgainIsNotCountedTwice) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto first = moved_client();
  ASSERT_EQ(first->ask({"CONFIG", "SET", "maxclients", "2"}), "OK");
  // Only eight closed clients are not counted, and a thread may be slow to report any number.
  const auto only_first_is_left = [&] {
    return info_field(first->ask({"INFO", "clients"}), "connected_clients") == "1";
  };
  for (int round = 0; round < 50 && !HasFailure(); ++round) {
    for (int again = 0; again < 4; ++again) moved_connection();
    ASSERT_TRUE(eventually(only_first_is_left));
  }
  const auto second = moved_connection();
  EXPECT_EQ(RawConnection(server_.port()).read_to_end(), "-ERR max number of clients reached\r\n");
}

TEST_F(IoThreadsTest, AThreadReadsOnlySoFarAheadOfAClientThatWaits) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto waiter = moved_connection();
  waiter->send("BLPOP queue 0\r\n");
  const std::string command =
      base::concat("*2\r\n$6\r\nEXISTS\r\n$1000\r\n", std::string(1000, 'k'), "\r\n");
  constexpr size_t kFarBeyondAllBuffers = 64 << 20;
  size_t sent = 0;
  pollfd room = {waiter->descriptor(), POLLOUT, 0};
  while (sent < kFarBeyondAllBuffers && ::poll(&room, 1, 200) == 1) {
    const std::string_view rest = std::string_view(command).substr(sent % command.size());
    const ssize_t bytes = ::send(room.fd, rest.data(), rest.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    ASSERT_GT(bytes, 0);
    sent += static_cast<size_t>(bytes);
  }
  ASSERT_LT(sent, kFarBeyondAllBuffers);
  ASSERT_EQ(server_.ask({"RPUSH", "queue", "a"}), "1");
  std::string replies = "*2\r\n$5\r\nqueue\r\n$1\r\na\r\n";
  for (size_t i = 0; i < sent / command.size(); ++i) replies += ":0\r\n";
  EXPECT_TRUE(waiter->read(replies.size()) == replies);
}

TEST_F(IoThreadsTest, ABusyScriptLetsClientsKillItAndQuit) {
  ASSERT_NO_FATAL_FAILURE(start({"--busy-reply-threshold", "10"}));
  const auto running = moved_client(), killer = moved_client();
  const auto leaving = moved_connection(), killed = moved_connection();
  running->append({"EVAL", "while true do end", "0"});
  running->append({"ECHO", "after"});
  running->send();
  ASSERT_TRUE(eventually([&] { return killer->ask({"GET", "k"}).starts_with("-BUSY"); }));
  leaving->send("QUIT\r\n");
  EXPECT_EQ(leaving->read_to_end(), "+OK\r\n");
  EXPECT_EQ(killer->ask({"SCRIPT", "KILL"}), "OK");
  EXPECT_THAT(running->read().value().text, testing::HasSubstr("killed"));
  EXPECT_EQ(running->read().value().text, "after");
  EXPECT_NE(killer->ask({"CLIENT", "KILL", "TYPE", "normal"}), "0");
  EXPECT_EQ(killed->read_to_end(), "");
  EXPECT_EQ(running->ask({"PING"}), "(closed)");
}

}  // namespace
}  // namespace kvorum::integration
