// Clients that send everything, close their half of the connection and read until the end, as
// `nc -N` and many scripts do.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstring>
#include <string>

#include "base/text.h"
#include "tests/integration/cluster_fixture.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::HasSubstr;

std::string repeated(std::string_view text, int times) {
  std::string all;
  for (int i = 0; i < times; ++i) all += text;
  return all;
}

// What comes back for these commands, sent in the inline form.
std::string send_all_and_read(int port, const std::string& commands) {
  RawConnection connection(port);
  EXPECT_TRUE(connection.send(commands));
  connection.end_sending();
  return connection.read_to_end().value_or("(not closed)");
}

class HalfCloseTest : public ClusterFixture {};

TEST_F(HalfCloseTest, EverythingIsAnsweredBeforeTheConnectionIsClosed) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  EXPECT_EQ(send_all_and_read(server.port(), "PING\r\n"), "+PONG\r\n");
  // Each waits for the disk.
  EXPECT_EQ(send_all_and_read(server.port(), repeated("SET a 1\r\nGET a\r\n", 500)),
            repeated("+OK\r\n$1\r\n1\r\n", 500));
  EXPECT_EQ(send_all_and_read(server.port(), "SET a 2\r\nGET"), "+OK\r\n");
  EXPECT_EQ(send_all_and_read(server.port(), ""), "");
}

TEST_F(HalfCloseTest, CommandsThatWaitAreAnsweredToo) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  EXPECT_EQ(server.ask({"CLIENT", "PAUSE", "300", "WRITE"}), "OK");
  EXPECT_EQ(send_all_and_read(server.port(), "SET a 1\r\nWAIT 1 200\r\nGET a\r\n"),
            "+OK\r\n:0\r\n$1\r\n1\r\n");
}

TEST_F(HalfCloseTest, AFollowerAnswersWhatTheLeaderExecutes) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  const int follower = cluster_->a_follower();
  EXPECT_EQ(send_all_and_read(cluster_->port(follower), repeated("SET a 1\r\nGET a\r\n", 500)),
            repeated("+OK\r\n$1\r\n1\r\n", 500));
  EXPECT_EQ(send_all_and_read(cluster_->port(follower), "MULTI\r\nINCR n\r\nEXEC\r\nWAIT 2 0\r\n"),
            "+OK\r\n+QUEUED\r\n*1\r\n:1\r\n:2\r\n");
}

TEST_F(HalfCloseTest, AFollowerNoticesThatAWaiterWithAPipelineHasLeft) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  const int port = cluster_->port(cluster_->a_follower());
  ASSERT_EQ(send_all_and_read(port, "BLPOP q 0\r\nPING\r\n"), "");
  ASSERT_EQ(send_all_and_read(port, "SET a 1\r\nBLPOP q 0\r\nPING\r\n"), "+OK\r\n");
  EXPECT_EQ(send_all_and_read(port, "RPUSH q a\r\nLLEN q\r\n"), ":1\r\n:1\r\n");
}

TEST_F(HalfCloseTest, AFollowerDeliversWhatABlockingPopFindsAtOnce) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  const int port = cluster_->port(cluster_->a_follower());
  const std::string popped = "*2\r\n$1\r\nq\r\n$1\r\na\r\n";
  ASSERT_EQ(send_all_and_read(port, "RPUSH q a a a a\r\n"), ":4\r\n");
  EXPECT_EQ(send_all_and_read(port, "BLPOP q 0\r\n"), popped);
  EXPECT_EQ(send_all_and_read(port, "BLPOP q 0\r\nPING\r\n"), popped + "+PONG\r\n");
  EXPECT_EQ(send_all_and_read(port, repeated("BLPOP q 0\r\n", 4)), repeated(popped, 2));
  EXPECT_EQ(send_all_and_read(port, "RPUSH q a\r\nLLEN q\r\n"), ":1\r\n:1\r\n");
}

TEST_F(HalfCloseTest, ABlockedClientThatDisconnectsIsForgotten) {
  ServerProcess server;
  const std::string path = server.root() + "/socket";
  ASSERT_TRUE(server.start({"--unix-socket", path})) << server.error();
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.c_str(), path.size());
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  ASSERT_EQ(::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  constexpr std::string_view kForEver = "WAIT 5 0\r\n";
  ASSERT_EQ(::write(socket, kForEver.data(), kForEver.size()), ssize_t{kForEver.size()});
  const std::unique_ptr<Client> other = server.connect();
  const auto blocked = [&] {
    return info_field(other->ask({"INFO", "clients"}), "blocked_clients");
  };
  EXPECT_TRUE(eventually([&] { return blocked() == "1"; }));
  ::close(socket);
  EXPECT_TRUE(eventually([&] { return blocked() == "0"; }));
  EXPECT_THAT(other->ask({"INFO", "clients"}), HasSubstr("connected_clients:1\r\n"));
}

}  // namespace
}  // namespace kvorum::integration
