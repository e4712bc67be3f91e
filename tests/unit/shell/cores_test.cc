#include "server/shell/process/cores.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <optional>
#include <string>

#include "tests/unit/shell/config_directory.h"

namespace kvorum::server {
namespace {

class CoresTest : public ConfigDirectory {
 protected:
  static void put_with_folders(const std::filesystem::path& name, std::string_view text) {
    std::filesystem::create_directories(name.parent_path());
    put(name, text);
  }
};

TEST_F(CoresTest, TheLowestQuotaOfAGroupAndItsParentsCounts) {
  EXPECT_EQ(cores_of_quota(root), std::nullopt);
  put_with_folders("proc/self/cgroup", "0::/a/b\n");
  put_with_folders("sys/fs/cgroup/a/b/cpu.max", "max 100000\n");
  EXPECT_EQ(cores_of_quota(root), std::nullopt);
  put("sys/fs/cgroup/a/b/cpu.max", "800000 100000\n");
  put("sys/fs/cgroup/a/cpu.max", "450000 100000\n");
  EXPECT_EQ(cores_of_quota(root), 4);
  put("sys/fs/cgroup/cpu.max", "50000 100000\n");
  EXPECT_EQ(cores_of_quota(root), 1);
}

TEST_F(CoresTest, AContainerOfVersionOneHasItsGroupAtTheTop) {
  put_with_folders("proc/self/cgroup", "4:cpuset:/box/1\n3:cpu,cpuacct:/box/1\n0::/\n");
  put_with_folders("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n");
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n");
  EXPECT_EQ(cores_of_quota(root), std::nullopt);
  put("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "300000\n");
  EXPECT_EQ(cores_of_quota(root), 3);
}

TEST_F(CoresTest, TwoCoresGetNoThreadAndManyGetFew) {
  EXPECT_EQ(io_threads_for(1), 1);
  EXPECT_EQ(io_threads_for(2), 1);
  EXPECT_EQ(io_threads_for(4), 3);
  EXPECT_EQ(io_threads_for(192), 8);
}

}  // namespace
}  // namespace kvorum::server
