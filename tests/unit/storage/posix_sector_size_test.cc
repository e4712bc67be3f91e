// Folders like those of sysfs stand in for the devices.
#include "storage/disk/posix_sector_size.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

namespace kvorum::storage {
namespace {

class SectorSizeTest : public ::testing::Test {
 protected:
  ~SectorSizeTest() override { std::filesystem::remove_all(root_); }

  void put(const std::string& name, int number) const {
    std::filesystem::create_directories((root_ / name).parent_path());
    std::ofstream(root_ / name) << number << '\n';
  }
  void link(const std::string& name, const std::string& target) const {
    std::filesystem::create_directories((root_ / name).parent_path());
    std::filesystem::create_directory_symlink(root_ / target, root_ / name);
  }
  DeviceFacts read(const std::string& name) const {
    DeviceFacts facts;
    read_block_device((root_ / name).string(), facts);
    return facts;
  }

  const std::filesystem::path root_ = ::testing::TempDir() + "sysfs-" + std::to_string(::getpid());
};

TEST_F(SectorSizeTest, TheSizeIsFoundThroughPartitionsAndDeviceMapper) {
  put("sda/queue/physical_block_size", 16384);
  put("sda/sda1/partition", 1);
  put("dm-0/queue/physical_block_size", 512);
  link("dm-0/slaves/sda1", "sda/sda1");
  link("8:1", "sda/sda1");
  for (const char* device : {"sda", "8:1", "dm-0"}) {
    EXPECT_EQ(read(device).physical_sector, 16384u) << device;
  }
  EXPECT_EQ(read("0:33").physical_sector, 0u);
}

TEST_F(SectorSizeTest, TheLargestUnitCounts) {
  EXPECT_EQ(choose_sector_size({}).bytes, 4096u);
  EXPECT_EQ(choose_sector_size({}).source, "the device does not tell its own");
  EXPECT_EQ(choose_sector_size({.physical_sector = 512, .page = 4096}).bytes, 4096u);
  EXPECT_EQ(choose_sector_size({.physical_sector = 16384, .page = 4096}).bytes, 16384u);
  EXPECT_EQ(choose_sector_size({.physical_sector = 512, .block = 8192}).bytes, 8192u);
  EXPECT_EQ(choose_sector_size({.direct_unit = 8192}).bytes, 8192u);
  EXPECT_EQ(choose_sector_size({.physical_sector = 4096, .page = 65536}).bytes, 65536u);
}

TEST_F(SectorSizeTest, FilesThatBeginInsideASectorAreNoticed) {
  put("sda/queue/physical_block_size", 4096);
  put("sda/alignment_offset", 0);
  put("sda/sda1/partition", 1);
  put("sda/sda1/alignment_offset", 512);
  EXPECT_EQ(misalignment(read("sda")), "");
  EXPECT_NE(misalignment(read("sda/sda1")), "");
  EXPECT_NE(misalignment({.physical_sector = 4096, .block = 1024}), "");
}

}  // namespace
}  // namespace kvorum::storage
