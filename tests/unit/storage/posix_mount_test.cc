// Files like those of sysfs and procfs stand in for the kernel.
#include "storage/disk/posix_mount.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "base/text.h"

namespace kvorum::storage {
namespace {

class MountTest : public ::testing::Test {
 protected:
  MountTest() { std::filesystem::create_directories(root_ / "dev/block"); }
  ~MountTest() override { std::filesystem::remove_all(root_); }

  const std::filesystem::path root_ = ::testing::TempDir() + "mount-" + std::to_string(::getpid());
};

TEST_F(MountTest, ANewMountOfTheSameDeviceHasAnotherId) {
  struct stat status {};
  ASSERT_EQ(::stat(root_.c_str(), &status), 0);
  const std::string device = base::concat(major(status.st_dev), ":", minor(status.st_dev));
  EXPECT_EQ(mount_id_of(root_, root_), device);
  std::filesystem::create_symlink("../../devices/sda/sda1", root_ / "dev/block" / device);
  std::filesystem::create_directories(root_ / "fs/xfs/sda1");
  const std::string first = mount_id_of(root_, root_);
  EXPECT_EQ(mount_id_of(root_ / "dev", root_), first);
  std::filesystem::rename(root_ / "fs/xfs/sda1", root_ / "unmounted");
  std::filesystem::create_directories(root_ / "fs/xfs/sda1");
  EXPECT_NE(mount_id_of(root_, root_), first);
}

TEST_F(MountTest, OnlyTheMachinesRootHasTheReservedBlocks) {
  std::ofstream(root_ / "machine") << "         0          0 4294967295\n";
  std::ofstream(root_ / "container") << "         0     100000      65536\n";
  EXPECT_TRUE(may_use_reserved_blocks(0, root_ / "machine"));
  EXPECT_FALSE(may_use_reserved_blocks(1000, root_ / "machine"));
  EXPECT_FALSE(may_use_reserved_blocks(0, root_ / "container"));
  EXPECT_FALSE(may_use_reserved_blocks(0, root_ / "missing"));
}

}  // namespace
}  // namespace kvorum::storage
