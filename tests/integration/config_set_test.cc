// Options that CONFIG SET changes, and that need real sockets to show it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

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

}  // namespace
}  // namespace kvorum::integration
