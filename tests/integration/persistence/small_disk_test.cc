// Servers with default settings on volumes of a few times their data, which others fill up.
#include "tests/integration/small_disk.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/random_numbers.h"
#include "tests/integration/cluster_process.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

using ::testing::StartsWith;

constexpr int kVolumeMB = 64;
constexpr int kFewKeys = 10;

std::string key_of(int number) { return "key" + std::to_string(number % kFewKeys); }
// 100 kB, none like the one before.
std::string value(int number) { return std::to_string(number) + std::string(100'000, 'x'); }

// Overwrites the keys until so many megabytes are written. Each write has to succeed.
void overwrite(Client& client, int megabytes) {
  constexpr int kPipeline = 10;
  for (int i = 0; i < 10 * megabytes; i += kPipeline) {
    for (int j = i; j < i + kPipeline; ++j) client.append({"SET", key_of(j), value(j)});
    for (int j = i; j < i + kPipeline; ++j) {
      const std::optional<Reply> reply = client.read();
      ASSERT_TRUE(reply.has_value()) << "after " << j / 10 << " MB";
      ASSERT_EQ(reply->text, "OK") << "after " << j / 10 << " MB";
    }
  }
}

class SmallDiskTest : public ::testing::Test {
 protected:
  // False where this user may not mount a file system.
  bool mount(ServerProcess& server) {
    disks_.push_back(SmallDisk::make(server.data_directory(), kVolumeMB));
    return disks_.back() != nullptr;
  }
  void expect_read(ServerProcess& server, const std::string& name, const std::string& expected) {
    EXPECT_EQ(server.ask({"GET", name}), expected) << server.log();
  }

  std::vector<std::unique_ptr<SmallDisk>> disks_;
};

TEST_F(SmallDiskTest, OneNodeWritesManyTimesItsVolume) {
  ServerProcess server;
  if (!mount(server)) return;
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  overwrite(*server.connect(), 8 * kVolumeMB);
  EXPECT_TRUE(eventually([&] { return server.ask({"SAVE"}) == "OK"; })) << server.log();
  EXPECT_EQ(server.stop(SIGKILL), (Exit{-1, SIGKILL}));
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  expect_read(server, key_of(9), value(10 * 8 * kVolumeMB - 1));
  overwrite(*server.connect(), kVolumeMB);
  EXPECT_EQ(server.stop(SIGTERM), (Exit{0, 0})) << server.log();
}

TEST_F(SmallDiskTest, ThreeNodesWriteManyTimesTheirVolumes) {
  ClusterProcess cluster(3);
  for (int node = 1; node <= 3; ++node) {
    if (!mount(cluster.node(node))) return;
  }
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  overwrite(*cluster.connect(cluster.wait_for_leader()), 6 * kVolumeMB);
  std::string difference;
  EXPECT_TRUE(cluster.wait_until_equal(difference)) << difference << cluster.logs();
  EXPECT_EQ(cluster.info(1, "persistence", "aof_last_write_status"), "ok");
}

// An upload keeps its snapshot open, and so on the disk, after the node has removed it.
TEST_F(SmallDiskTest, ASlowArchiveMakesNoWriteFail) {
  constexpr int kValueBytes = 100'000, kKeys = kVolumeMB * 1'048'576.0 / 2.8 / kValueBytes;
  const TemporaryDirectory store;
  ServerProcess server({"--archive", ":local:" + store.path(), "--archive-interval", "1"});
  if (!mount(server)) return;
  server.place({.launcher = {}, .environment = {{"RCLONE_BWLIMIT", "300k"}}});
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  std::string noise(kValueBytes + 20 * kKeys, '\0');  // so that compression gains nothing
  base::RandomNumbers random(1);
  const std::unique_ptr<Client> client = server.connect();
  for (int i = 0; i < 20 * kKeys; ++i) {
    if (i < kKeys)
      std::ranges::generate(noise, [&] { return static_cast<char>(random.below(256)); });
    ASSERT_EQ(client->ask({"SET", std::to_string(i % kKeys), noise.substr(i, kValueBytes)}), "OK")
        << i << server.log();
    if (i != kKeys) continue;
    ASSERT_TRUE(eventually([&] { return !std::filesystem::is_empty(store.path()); }));
  }
}

// Once with spare segments and snapshots to use, once so soon after its birth that it has none.
TEST_F(SmallDiskTest, ANodeStartsOnADiskThatOthersHaveFilled) {
  for (const int megabytes : {1, 2 * kVolumeMB}) {
    SCOPED_TRACE(megabytes);
    ServerProcess server;
    if (!mount(server)) return;
    ASSERT_TRUE(server.start()) << server.log() << server.error();
    overwrite(*server.connect(), megabytes);
    const std::string last = value(10 * megabytes - 1);
    disks_.back()->fill();
    for (const int signal : {SIGKILL, SIGTERM, SIGKILL}) {
      server.stop(signal);
      ASSERT_TRUE(server.start()) << server.log() << server.error();
      expect_read(server, key_of(9), last);
    }
    disks_.back()->make_room();
    EXPECT_TRUE(eventually([&] {
      return server.ask({"SET", "room", "1"}) == "OK";
    })) << server.log();
    overwrite(*server.connect(), kVolumeMB);
    EXPECT_EQ(server.stop(SIGTERM), (Exit{0, 0})) << server.log();
  }
}

TEST_F(SmallDiskTest, ANodeHealsWhenOthersHaveFilledItsDiskAndMakeRoom) {
  ServerProcess server;
  if (!mount(server)) return;
  ASSERT_TRUE(server.start()) << server.log() << server.error();
  overwrite(*server.connect(), 2 * kVolumeMB);
  disks_.back()->fill();
  for (int i = 0; i < 100; ++i) server.ask({"SET", key_of(0), value(0)});
  EXPECT_EQ(server.ask({"EXISTS", key_of(0)}), "1");
  disks_.back()->make_room();
  EXPECT_TRUE(eventually([&] {
    return server.ask({"SET", key_of(0), value(0)}) == "OK";
  })) << server.log();
  overwrite(*server.connect(), 2 * kVolumeMB);
}

TEST_F(SmallDiskTest, AClusterHealsWhenThereIsRoomOnItsFullDisks) {
  ClusterProcess cluster(3);
  for (int node = 1; node <= 3; ++node) {
    if (!mount(cluster.node(node))) return;
  }
  ASSERT_TRUE(cluster.start()) << cluster.logs();
  overwrite(*cluster.connect(cluster.wait_for_leader()), 1);
  for (const auto& disk : disks_) disk->fill();
  // New keys: overwriting old ones could go on for ever in the spare files that the nodes hold.
  int added = 0;
  EXPECT_TRUE(eventually([&] {
    return cluster.ask(1, {"SET", "new" + std::to_string(++added), value(0)}) != "OK";
  }));
  cluster.kill(2);
  ASSERT_TRUE(cluster.node(2).start()) << cluster.logs();
  for (const auto& disk : disks_) disk->make_room();
  EXPECT_TRUE(eventually([&] {
    return cluster.ask(1, {"SET", "room", "1"}) == "OK";
  })) << cluster.logs();
  std::string difference;
  EXPECT_TRUE(cluster.wait_until_equal(difference)) << difference << cluster.logs();
}

}  // namespace
}  // namespace kvorum::integration
