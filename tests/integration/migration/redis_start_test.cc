// Starts that were written for redis-server: its file, its flags, its service managers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

// A daemon is nobody's child, so a detached shell has to end it if the test is killed. That shell
// goes when the directory of the pid file does.
void kill_daemon_with_this_process(const std::string& pid_file) {
  const std::string guard = R"sh(while [ -d "/proc/$0" ] && [ -d "${1%/*}" ]; do sleep 0.1; done
                                 kill -KILL "$(cat "$1")")sh";
  const Outcome outcome = run_program(
      {"/usr/bin/setsid", "--fork", "/bin/sh", "-c", guard, std::to_string(::getpid()), pid_file});
  ASSERT_EQ(outcome.exit, (Exit{0, 0})) << outcome.error;
}

class RedisStartTest : public ::testing::Test {
 protected:
  void write_conf(const std::string& lines) const {
    std::ofstream(conf_) << "bind 127.0.0.1\nport " << port_ << "\ndir " << root_.path() << "\n"
                         << lines;
  }
  void launch(const std::vector<std::string>& words, const Process::Environment& environment = {}) {
    process_ = std::make_unique<Process>(words, environment, root_.file("out"), root_.file("err"));
  }
  [[nodiscard]] bool logs(const std::string& words, const std::string& file = "out") const {
    return eventually([&] { return read_file(root_.file(file)).find(words) != std::string::npos; });
  }
  [[nodiscard]] std::string ask(const Arguments& arguments) const {
    const std::unique_ptr<Client> client = Client::connect(port_);
    return client == nullptr ? "(refused)" : client->ask(arguments);
  }

  TemporaryDirectory root_;
  std::string conf_ = root_.file("redis.conf");
  int port_ = free_port();
  std::unique_ptr<Process> process_;
};

TEST_F(RedisStartTest, AppendonlyNoForgetsNothingAndARewrittenFileStartsAgain) {
  write_conf("appendonly no\nsave \"\"\nlogfile \"\"\nhz 10\nrdbchecksum yes\n");
  launch({KVORUM_SERVER, conf_});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  EXPECT_TRUE(logs("appendonly no does not turn the log off"));
  EXPECT_TRUE(logs("these directives have no effect in kvorum: hz, rdbchecksum\n"));
  EXPECT_EQ(ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(ask({"CONFIG", "SET", "timeout", "77"}), "OK");
  EXPECT_EQ(ask({"CONFIG", "REWRITE"}), "OK");
  EXPECT_THAT(read_file(conf_), HasSubstr("\ntimeout 77\n"));
  process_.reset();  // killed
  launch({KVORUM_SERVER, conf_});
  EXPECT_TRUE(eventually([&] { return ask({"GET", "k"}) == "v"; }));
}

TEST_F(RedisStartTest, TheProcessListShowsNoSecrets) {
  write_conf("");
  launch({KVORUM_SERVER, conf_, "--requirepass", "hidden-1", "--masterauth=hidden-2", "--id=1",
          "--cluster-secret hidden-3", "--user", "bob", "on", ">hidden-4", "+ping",
          "--rename-command", "FLUSHALL", "hidden-5"});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  const std::string directory = "/proc/" + std::to_string(process_->pid());
  std::string shown = read_file(directory + "/cmdline");
  std::erase(shown, '\0');
  EXPECT_EQ(shown, std::string(KVORUM_SERVER) + " " + conf_ + " --id 1");
  EXPECT_EQ(read_file(directory + "/comm"), "kvorum-server\n");
  EXPECT_EQ(ask({"AUTH", "hidden-1"}), "OK");
  EXPECT_EQ(ask({"AUTH", "bob", "hidden-4"}), "OK");
}

TEST_F(RedisStartTest, TheConfigurationMayComeOnStandardInput) {
  write_conf("requirepass secret\n");
  launch({"/bin/sh", "-c", R"(exec "$0" - < "$1")", KVORUM_SERVER, conf_});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  EXPECT_THAT(ask({"PING"}), StartsWith("-NOAUTH"));
}

TEST_F(RedisStartTest, ADaemonIsReadyWhenItsStartReturnsAndAFailedOneSaysWhy) {
  write_conf("daemonize yes\npidfile server.pid\nlogfile server.log\n");
  kill_daemon_with_this_process(root_.file("server.pid"));
  const Outcome started = run_program({KVORUM_SERVER, conf_});
  ASSERT_EQ(started.exit, (Exit{0, 0})) << started.error;
  const std::string pid = read_file(root_.file("server.pid"));
  EXPECT_EQ(ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(info_field(ask({"INFO", "server"}), "process_id") + "\n", pid);
  EXPECT_TRUE(logs("listening on 127.0.0.1:", "server.log"));

  const Outcome second = run_program({KVORUM_SERVER, conf_});
  EXPECT_EQ(second.exit, (Exit{1, 0}));
  EXPECT_THAT(second.error, HasSubstr("another process holds the data directory"));
  EXPECT_EQ(read_file(root_.file("server.pid")), pid);

  EXPECT_EQ(ask({"SHUTDOWN"}), "(closed)");
  EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(root_.file("server.pid")); }));
}

// Once the lock is free, the next server may have written its own.
TEST_F(RedisStartTest, ThePidFileIsRemovedBeforeTheDirectoryIsUnlocked) {
  write_conf("pidfile server.pid\n");
  launch({KVORUM_SERVER, conf_});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  const int watch = ::inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
  ASSERT_GE(::inotify_add_watch(watch, root_.path().c_str(), IN_DELETE | IN_CLOSE_WRITE), 0);
  process_->send_signal(SIGTERM);
  EXPECT_EQ(process_->wait(), (Exit{0, 0}));

  std::vector<char> events(size_t{64} << 10);
  const ssize_t size = ::read(watch, events.data(), events.size());
  ::close(watch);
  ASSERT_GT(size, 0);
  std::vector<std::string> order;
  for (size_t at = 0; at < static_cast<size_t>(size);) {
    inotify_event event{};
    std::memcpy(&event, &events[at], sizeof(event));
    const std::string name = event.len == 0 ? "" : &events[at + sizeof(event)];
    if (name == "server.pid" || name == "lock") order.push_back(name);
    at += sizeof(event) + event.len;
  }
  EXPECT_EQ(order, (std::vector<std::string>{"server.pid", "lock"}));
}

TEST_F(RedisStartTest, DurabilityAndDirectivesWithoutMeaningAreLoggedAtAnyLevel) {
  write_conf("appendonly yes\nappendfsync everysec\nhz 10\n");
  launch({KVORUM_SERVER, conf_, "--loglevel", "warning"});
  EXPECT_TRUE(logs("a power cut may lose the last second")) << read_file(root_.file("err"));
  EXPECT_TRUE(logs("these directives have no effect in kvorum: hz\n"));
}

TEST_F(RedisStartTest, TheStockLinesSyncEveryWriteUntilConfigSetChoosesOtherwise) {
  write_conf("appendonly no\nappendfsync everysec\n");
  launch({KVORUM_SERVER, conf_});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  EXPECT_TRUE(logs("replace it by fsync everysec"));
  const auto fsync = [&] {
    return Client::connect(port_)->command({"CONFIG", "GET", "fsync"}).value().elements.at(1).text;
  };
  EXPECT_EQ(fsync(), "always");
  EXPECT_EQ(ask({"CONFIG", "SET", "appendfsync", "everysec"}), "OK");
  EXPECT_EQ(ask({"CONFIG", "REWRITE"}), "OK");
  process_.reset();  // killed
  launch({KVORUM_SERVER, conf_});
  ASSERT_TRUE(eventually([&] { return ask({"PING"}) == "PONG"; }));
  EXPECT_EQ(fsync(), "everysec");
}

TEST_F(RedisStartTest, AnOptionalAddressThatIsMissingIsLogged) {
  write_conf("bind 127.0.0.1 -::2\n");  // a reserved address, which no machine has
  launch({KVORUM_SERVER, conf_});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  EXPECT_TRUE(logs("an optional address is skipped: cannot listen on [::2]:"));
}

TEST_F(RedisStartTest, SystemdIsToldWhenTheServerIsReadyAndWhenItStops) {
  const std::string path = root_.file("notify");
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  const int manager = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  ASSERT_EQ(::bind(manager, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  const auto hears = [&](const std::string& words) {
    return eventually([&] {
      std::array<char, 256> message{};
      return ::recv(manager, message.data(), message.size() - 1, 0) > 0 &&
             std::string(message.data()).find(words) != std::string::npos;
    });
  };
  write_conf("daemonize yes\n");  // a supervised server stays in the foreground
  launch({KVORUM_SERVER, conf_, "--supervised", "systemd"}, {{"NOTIFY_SOCKET", path}});
  EXPECT_TRUE(hears("READY=1\n"));
  EXPECT_EQ(ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(info_field(ask({"INFO", "server"}), "process_supervised"), "systemd");
  process_->send_signal(SIGTERM);
  EXPECT_TRUE(hears("STOPPING=1\n"));
  EXPECT_EQ(process_->wait(), (Exit{0, 0}));
  ::close(manager);
}

TEST_F(RedisStartTest, ANameIsBoundWithAllItsAddressesEachOnce) {
  write_conf("pidfile missing/server.pid\n");
  launch({KVORUM_SERVER, conf_, "--bind", "localhost", "-::1"});
  ASSERT_TRUE(logs("Ready to accept connections")) << read_file(root_.file("err"));
  EXPECT_EQ(ask({"PING"}), "PONG");
  EXPECT_TRUE(logs("listening on 127.0.0.1:" + std::to_string(port_)));
  EXPECT_TRUE(logs("cannot write the pid file missing/server.pid"));
}

class RenamedInClusterTest : public ClusterFixture {};

TEST_F(RenamedInClusterTest, TheNamesOfTheClientsNodeCountWhoeverLeads) {
  cluster_ = std::make_unique<ClusterProcess>(
      3, steady_and({"--rename-command", "REPLCONF", "", "--databases", "2"}));
  ASSERT_TRUE(cluster_->start()) << cluster_->logs();
  cluster_->kill(1);
  ASSERT_TRUE(cluster_->start(1, {"--rename-command", "MSET", "put", "--rename-command", "FLUSHALL",
                                  "", "--rename-command", "EXEC", "go"}));
  cluster_->kill(2);
  ASSERT_TRUE(cluster_->start(2, {"--rename-command", "MSET", "", "--rename-command", "DEL", "put",
                                  "--rename-command", "EXEC", "run"}));
  for (const int leader : {2, 1, 3}) {
    make_leader(leader);
    ASSERT_TRUE(cluster_->wait_in_order(1)) << cluster_->logs();
    const std::string value = std::to_string(leader);
    const std::unique_ptr<Client> client = cluster_->connect(1);
    EXPECT_EQ(client->ask({"PUT", "a", value}), "OK");
    EXPECT_EQ(client->ask({"ONCE", "id" + value, "PUT", "b", value}), "OK");
    EXPECT_EQ(client->ask({"EVAL", "return redis.call('put', 'c', ARGV[1])", "0", value}), "OK");
    EXPECT_THAT(client->ask({"EVAL", "return redis.call('flushall')", "0"}), HasSubstr("Unknown"));
    EXPECT_THAT(client->ask({"FLUSHALL"}), StartsWith("-ERR unknown command"));
    client->ask({"MULTI"});
    client->ask({"SELECT", "2"});  // fails
    client->ask({"PUT", "d", value});
    client->ask({"GO"});
    for (const char* key : {"a", "b", "c", "d"}) EXPECT_EQ(client->ask({"GET", key}), value) << key;
    // Node 3 has none of these lines.
    EXPECT_THAT(cluster_->ask(3, {"EVAL", "return redis.call('mset', 'e', 1)", "0"}),
                HasSubstr("Unknown"));
    EXPECT_THAT(cluster_->ask(3, {"FLUSHALL"}), StartsWith("-ERR unknown command"));
  }
  expect_equal_keyspaces();
}

}  // namespace
}  // namespace kvorum::integration
