// Users at real servers: through crashes, loading, backups, a lock-out, and with certificates.
#include <arpa/inet.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <string>
#include <thread>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class UsersTest : public ClusterFixture {
 protected:
  // From now on only bob gets in.
  static void close_the_door(const ServerProcess& server) {
    const auto client = server.connect();
    ASSERT_EQ(client->ask({"ACL", "SETUSER", "bob", "on", ">pw", "~k*", "+@all"}), "OK");
    ASSERT_EQ(client->ask({"ACL", "SETUSER", "default", "off"}), "OK");
  }
  static std::unique_ptr<Client> bob_at(const ServerProcess& server) {
    auto client = server.connect();
    EXPECT_EQ(client->ask({"AUTH", "bob", "pw"}), "OK");
    return client;
  }
  static void expect_only_bob(const ServerProcess& server) {
    EXPECT_THAT(server.ask({"GET", "k"}), StartsWith("-NOAUTH"));
    const auto bob = bob_at(server);
    EXPECT_EQ(bob->ask({"SET", "k", "v"}), "OK");
    EXPECT_THAT(bob->ask({"SET", "other", "v"}), StartsWith("-NOPERM"));
  }
  // Kills the server, and returns a connection that was made while the next one loads.
  std::unique_ptr<Client> connect_while_loading() {
    server_.stop(SIGKILL);
    server_.launch({}, "wal.read=delay-1000");
    std::unique_ptr<Client> client;
    EXPECT_TRUE(eventually([&] { return (client = server_.connect()) != nullptr; }));
    return client;
  }

  ServerProcess server_{{}, lasting_ports(1)[0]};
};

TEST_F(UsersTest, NobodyGetsInWhileTheUsersAreLoadedAfterACrash) {
  ASSERT_TRUE(server_.start()) << server_.error();
  ASSERT_NO_FATAL_FAILURE(close_the_door(server_));
  const auto early = connect_while_loading();
  for (const Arguments& command :
       {Arguments{"INFO"}, {"CONFIG", "GET", "dir"}, {"AUTH", "bob", "pw"}, {"HELLO", "2"}}) {
    EXPECT_THAT(early->ask(command), StartsWith("-LOADING")) << command[0];
  }
  std::string answer;
  ASSERT_TRUE(eventually([&] { return !(answer = early->ask({"INFO"})).starts_with("-LOADING"); }));
  // It is closed if the log has shown an open door up to its last record.
  EXPECT_THAT(answer, testing::AnyOf(StartsWith("-NOAUTH"), "(closed)"));
  expect_only_bob(server_);
}

TEST_F(UsersTest, WhoIsLoggedInLateMayBeginWithALongCommand) {
  ASSERT_TRUE(server_.start()) << server_.error();
  ASSERT_EQ(server_.ask({"ACL", "SETUSER", "bob"}), "OK");
  const auto early = connect_while_loading();
  ASSERT_TRUE(eventually([&] { return server_.ask({"PING"}) == "PONG"; }));
  EXPECT_EQ(early->ask({"SET", "k", std::string(100'000, 'v')}), "OK");
}

TEST_F(UsersTest, BackupAndRestoreKeepUsersAndTheMark) {
  ASSERT_TRUE(server_.start()) << server_.error();
  ASSERT_NO_FATAL_FAILURE(close_the_door(server_));
  ServerProcess copied, restored;
  const std::string backup = server_.root() + "/backup";
  ASSERT_EQ(bob_at(server_)->ask({"BACKUP", backup}), "OK");
  std::filesystem::copy(backup, copied.data_directory());
  ASSERT_EQ(
      run_program({KVORUM_WAL, "restore", "--from", backup, "--to", restored.data_directory()})
          .exit,
      (Exit{0, 0}));
  for (ServerProcess* server : {&copied, &restored}) {
    EXPECT_TRUE(std::filesystem::exists(server->data_directory() + "/has-users"));
    ASSERT_TRUE(server->start()) << server->error();
    expect_only_bob(*server);
  }
}

TEST_F(UsersTest, RescueAccessAtAFollowerOpensALockedCluster) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  ServerProcess &leader = cluster_->node(cluster_->wait_for_leader()),
                &follower = cluster_->node(cluster_->a_follower());
  ASSERT_EQ(follower.ask({"ACL", "SETUSER", "default", "off", "-@all"}), "OK");
  EXPECT_THAT(leader.ask({"PING"}), StartsWith("-NOAUTH"));
  follower.stop(SIGKILL);
  const std::string socket = follower.root() + "/socket";
  ASSERT_TRUE(follower.start({"--rescue-access", "yes", "--unix-socket", socket}));
  ASSERT_TRUE(eventually([&] { return follower.ask({"PING"}).starts_with("-NOAUTH"); }));
  EXPECT_TRUE(ask_until(*Client::connect(socket),
                        {"ACL", "SETUSER", "bob", "on", ">pw", "~k*", "+@all"}, "OK"));
  for (int node = 1; node <= 3; ++node) expect_only_bob(cluster_->node(node));
}

TEST_F(UsersTest, CertificateLogsItsUserIn) {
  const TemporaryDirectory files;
  const TlsAuthority authority(files.path());
  authority.issue("server");
  for (const char* name : {"bob", "stranger"}) authority.issue(name, {.name = name});
  server_.configure(authority.server_flags("server"));
  server_.use_tls(authority.client("stranger"));
  ASSERT_TRUE(server_.start({"--tls-auth-clients-user", "cn"})) << server_.error();
  ASSERT_NO_FATAL_FAILURE(close_the_door(server_));
  EXPECT_THAT(server_.ask({"ACL", "WHOAMI"}), StartsWith("-NOAUTH"));
  server_.use_tls(authority.client("bob"));
  EXPECT_EQ(server_.ask({"ACL", "WHOAMI"}), "bob");
  EXPECT_THAT(server_.ask({"GET", "other"}), StartsWith("-NOPERM"));
  EXPECT_EQ(server_.ask({"ACL", "SETUSER", "bob", "off"}), "OK");
  EXPECT_THAT(server_.ask({"ACL", "WHOAMI"}), StartsWith("-NOAUTH"));
}

// Gives this thread and its children a network of their own, whose only device has this address.
bool enter_network_with(const char* host) {
  if (::unshare(CLONE_NEWNET) != 0) return false;
  const int socket = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  ifreq up{}, alias{};
  std::memcpy(up.ifr_name, "lo", 3);
  up.ifr_flags = IFF_UP;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = ::inet_addr(host);
  std::memcpy(alias.ifr_name, "lo:1", 5);
  std::memcpy(&alias.ifr_addr, &address, sizeof(address));
  const bool done =
      ::ioctl(socket, SIOCSIFFLAGS, &up) == 0 && ::ioctl(socket, SIOCSIFADDR, &alias) == 0;
  ::close(socket);
  return done;
}

TEST_F(UsersTest, ProtectedModeGoesByTheDefaultUser) {
  std::thread([] {
    constexpr char kHost[] = "192.0.2.1";
    ASSERT_TRUE(enter_network_with(kHost)) << "no right to make a network namespace";
    ServerProcess server({"--requirepass", "pw", "--protected-mode", "yes"});
    server.place({kHost, {}, {}});
    ASSERT_TRUE(server.start()) << server.error();
    const auto admin = server.connect();
    ASSERT_EQ(admin->ask({"AUTH", "pw"}), "OK");
    ASSERT_EQ(admin->ask({"ACL", "SETUSER", "default", "nopass"}), "OK");
    EXPECT_THAT(server.connect()->read().value().text, HasSubstr("DENIED"));
    ASSERT_EQ(admin->ask({"ACL", "SETUSER", "default", "off"}), "OK");
    EXPECT_THAT(server.ask({"PING"}), StartsWith("-NOAUTH"));
  }).join();
}

// The script runs for longer than a follower goes by its users.
TEST_F(UsersTest, ScriptOfABusyLeaderIsKilledThroughAFollower) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--busy-reply-threshold", "400"})));
  ServerProcess &leader = cluster_->node(cluster_->wait_for_leader()),
                &follower = cluster_->node(cluster_->a_follower());
  ASSERT_EQ(follower.ask({"ACL", "SETUSER", "eve", "on", ">pw", "+ping"}), "OK");
  ASSERT_NO_FATAL_FAILURE(close_the_door(follower));
  const auto runner = bob_at(leader), watcher = bob_at(leader);
  runner->append({"EVAL", "redis.call('set', 'k', 1) while true do end", "0"});
  runner->send();
  ASSERT_TRUE(eventually([&] { return watcher->ask({"PING"}).starts_with("-BUSY"); }));
  const auto killer = bob_at(follower);
  ASSERT_TRUE(eventually([&] { return killer->ask({"DEL", "k"}).starts_with("-BUSY"); }));
  const auto eve = follower.connect();
  EXPECT_EQ(eve->ask({"AUTH", "eve", "pw"}), "OK");
  EXPECT_THAT(eve->ask({"SCRIPT", "KILL"}), StartsWith("-NOPERM"));
  EXPECT_EQ(killer->ask({"SCRIPT", "KILL"}), "OK");
  EXPECT_THAT(runner->read().value().text, HasSubstr("killed by user"));
}

}  // namespace
}  // namespace kvorum::integration
