// How much memory the server has from the system's view.
#include <gtest/gtest.h>
#include <linux/mman.h>
#include <sys/mman.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>

#include "tests/integration/cluster_process.h"
#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

constexpr uint64_t kMegabyte = 1 << 20;

class MemoryTest : public ::testing::Test {
 protected:
  // Read from outside the server: a command would make it allocate and free.
  uint64_t resident_bytes() {
    std::ifstream file("/proc/" + std::to_string(server_.process().pid()) + "/statm");
    uint64_t pages = 0, resident_pages = 0;
    file >> pages >> resident_pages;
    return resident_pages * static_cast<uint64_t>(getpagesize());
  }

  ServerProcess server_{{"--fsync", "never"}};
};

#if !KVORUM_SANITIZED  // this tests the settings of jemalloc, which a sanitizer replaces
TEST_F(MemoryTest, FlushedMemoryIsReturnedToTheSystemWhileTheServerIsIdle) {
  ASSERT_TRUE(server_.start()) << server_.error();
  const uint64_t empty_bytes = resident_bytes();
  const std::unique_ptr<Client> client = server_.connect();
  constexpr int kKeys = 500'000;
  const std::string value(200, 'x');
  for (int i = 0; i < kKeys; ++i) client->append({"SET", std::to_string(i), value});
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(client->read().has_value());
  ASSERT_GT(resident_bytes(), empty_bytes + 100 * kMegabyte);
  EXPECT_EQ(client->ask({"FLUSHALL"}), "OK");
  EXPECT_TRUE(eventually([&] { return resident_bytes() < empty_bytes + 20 * kMegabyte; }))
      << resident_bytes() / kMegabyte << " MB, " << empty_bytes / kMegabyte << " when empty";
}

TEST_F(MemoryTest, ALoadedCollectionIsInMemoryOnce) {
  ASSERT_TRUE(server_.start()) << server_.error();
  const std::unique_ptr<Client> client = server_.connect();
  const std::string value(kMegabyte, 'x');
  for (int i = 1; i <= 60; ++i) ASSERT_EQ(client->ask({"RPUSH", "list", value}), std::to_string(i));
  ASSERT_EQ(client->ask({"SAVE"}), "OK");
  server_.stop(SIGTERM);
  ASSERT_TRUE(server_.start()) << server_.error();
  EXPECT_EQ(server_.ask({"LLEN", "list"}), "60");
  const std::string info = server_.ask({"INFO", "memory"});
  EXPECT_LT(std::stoull(info_field(info, "used_memory")), 100 * kMegabyte);
}

TEST_F(MemoryTest, ALargeDataSetMovesIntoHugePagesAndTakesNoMoreMemory) {
  const std::string mode = read_file("/sys/kernel/mm/transparent_hugepage/enabled");
  const bool system_has_them =
      mode.find("[always]") != std::string::npos ||
      (mode.find("[madvise]") != std::string::npos && ::madvise(nullptr, 0, MADV_COLLAPSE) == 0);
  ASSERT_TRUE(server_.start()) << server_.error();
  const std::unique_ptr<Client> client = server_.connect();
  constexpr int kKeys = 400'000;
  const std::string value(200, 'x');
  for (int i = 0; i < kKeys; ++i) client->append({"SET", std::to_string(i), value});
  for (int i = 0; i < kKeys; ++i) ASSERT_TRUE(client->read().has_value());
  const uint64_t before_bytes = resident_bytes();
  const auto huge_bytes = [&] {
    const std::string text =
        read_file("/proc/" + std::to_string(server_.process().pid()) + "/smaps_rollup");
    constexpr std::string_view kName = "AnonHugePages:";
    return std::stoull(text.substr(text.find(kName) + kName.size())) * 1024;
  };
  EXPECT_TRUE(eventually([&] { return (huge_bytes() > 40 * kMegabyte) == system_has_them; }))
      << huge_bytes();
  EXPECT_LT(resident_bytes(), before_bytes + 4 * kMegabyte);
  EXPECT_EQ(client->ask({"GET", "200000"}), value);
  EXPECT_EQ(client->ask({"FLUSHALL"}), "OK");
  EXPECT_TRUE(eventually([&] { return huge_bytes() < 10 * kMegabyte; })) << huge_bytes();
}
#endif

}  // namespace
}  // namespace kvorum::integration
