#include "server/shell/process/huge_pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kvorum::server {
namespace {

TEST(HugePagesTest, OnlyWholePagesOfPrivateMemoryAreCandidates) {
  const char* const maps =
      "55d000000000-55d000800000 r-xp 00000000 fe:00 1234      /usr/bin/kvorum-server\n"
      "55d000800000-55d001000000 rw-p 00800000 fe:00 1234      /usr/bin/a name with spaces\n"
      "55d001001000-55d001601000 rw-p 00000000 00:00 0         [heap]\n"
      "7f0000000000-7f0000400000 rw-p 00000000 00:00 0 \n"
      "7f0000400000-7f0000c00000 ---p 00000000 00:00 0 \n"
      "7f0000d00000-7f0000f00000 rw-p 00000000 00:00 0 \n"
      "7f0001000000-7f0002000000 rw-s 00000000 00:01 0         /dev/zero (deleted)\n"
      "7ffc00000000-7ffc00800000 rw-p 00000000 00:00 0         [stack]\n"
      "7ffd00000000-7ffd0";
  EXPECT_THAT(huge_page_candidates(maps),
              testing::ElementsAre(AddressRange{0x55d001200000, 0x55d001600000},
                                   AddressRange{0x7f0000000000, 0x7f0000400000}));
}

}  // namespace
}  // namespace kvorum::server
