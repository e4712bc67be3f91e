// Options that CONFIG SET changes, and that need real sockets to show it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "tests/integration/cluster_fixture.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

TEST(ConfigSetTest, ThePortChangesOnlyIfTheNewOneIsFree) {
  ServerProcess server, other;
  ASSERT_TRUE(server.start()) << server.error();
  ASSERT_TRUE(other.start({"--unix-socket", other.root() + "/socket"})) << other.error();
  const std::string port = std::to_string(other.port());
  ASSERT_EQ(server.ask({"SET", "name", "first"}), "OK");
  EXPECT_THAT(server.ask({"CONFIG", "SET", "maxmemory", "1", "port", port}),
              testing::HasSubstr("Unable to listen on this port"));
  EXPECT_EQ(server.connect()->ask({"SET", "a", "1"}), "OK");
  EXPECT_THAT(server.ask({"CONFIG", "SET", "port", "0"}), testing::HasSubstr("nothing to listen"));

  ASSERT_EQ(other.ask({"CONFIG", "SET", "port", "0"}), "OK");
  ASSERT_EQ(server.ask({"CONFIG", "SET", "port", port}), "OK");
  EXPECT_EQ(other.connect()->ask({"GET", "name"}), "first");
}

TEST(ConfigSetTest, TheAddressesChangeOnlyIfAllNewOnesWork) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  const auto client = server.connect();
  const auto listens = [&] { return RawConnection(server.port()).send("PING\r\n"); };
  EXPECT_THAT(client->ask({"CONFIG", "SET", "bind", "127.0.0.2 192.0.2.1"}),
              testing::HasSubstr("Failed to bind to specified addresses"));
  EXPECT_TRUE(listens());
  ASSERT_EQ(client->ask({"CONFIG", "SET", "bind", "127.0.0.2"}), "OK");
  EXPECT_FALSE(listens());
  ASSERT_EQ(client->ask({"CONFIG", "SET", "bind", "127.0.0.2 127.0.0.1"}), "OK");
  EXPECT_TRUE(listens());
}

TEST(ConfigSetTest, AnUnfinishedCommandCountsTowardsMaxmemoryClients) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  RawConnection connection(server.port());
  ASSERT_TRUE(connection.send("*2\r\n$4\r\nECHO\r\n$900000\r\n" + std::string(800'000, 'x')));
  ASSERT_EQ(server.ask({"CONFIG", "SET", "maxmemory-clients", "500k"}), "OK");
  EXPECT_TRUE(eventually([&] {
    return info_field(server.ask({"INFO", "stats"}), "evicted_clients") == "1";
  }));
}

TEST(ConfigSetTest, EmptyBuffersDoNotCountTowardsMaxmemoryClients) {
  ServerProcess server;
  ASSERT_TRUE(server.start()) << server.error();
  const std::string text(20'000, 'x');
  std::vector<std::unique_ptr<Client>> idle(20);  // their buffers together exceed the limit
  for (auto& client : idle) {
    client = server.connect();
    ASSERT_EQ(client->ask({"SET", "k", text}), "OK");
  }
  // When this one is closed, the server has checked the limit.
  RawConnection large(server.port());
  ASSERT_TRUE(large.send("*2\r\n$4\r\nECHO\r\n$900000\r\n" + std::string(300'000, 'x')));
  ASSERT_EQ(server.ask({"CONFIG", "SET", "maxmemory-clients", "200k"}), "OK");
  ASSERT_TRUE(eventually([&] {
    return info_field(server.ask({"INFO", "stats"}), "evicted_clients") != "0";
  }));
  for (const auto& client : idle) ASSERT_EQ(client->ask({"PING"}), "PONG");
}

}  // namespace
}  // namespace kvorum::integration
