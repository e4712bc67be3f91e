// Which writes of the log the loop may do itself.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class ShortWritesTest : public NodeFixture {
 protected:
  bool set_is_short(size_t bytes) {
    host.short_writes = 0;
    EXPECT_EQ(run({"SET", "k", std::string(bytes, 'v')}), kOk);
    return host.short_writes > 0;
  }
};

TEST_F(ShortWritesTest, OnlySmallOnesThatWaitForNoDisk) {
  EXPECT_FALSE(set_is_short(10)) << "it is synced";
  set_option("fsync", "everysec");
  EXPECT_TRUE(set_is_short(10));
  EXPECT_FALSE(set_is_short(2 << 20));
  EXPECT_FALSE(set_is_short(10)) << "the one before is written back";
  EXPECT_TRUE(set_is_short(10));
  advance_ms(1000);
  EXPECT_FALSE(set_is_short(10)) << "a sync is due";
}

TEST_F(ShortWritesTest, NoneWhileRecordsGoToOtherNodes) {
  set_option("fsync", "never");
  EXPECT_TRUE(set_is_short(10));
  node->log().recent().reset(node->log().last());
  node->log().set_keep_recent(true);
  EXPECT_FALSE(set_is_short(10));
}

}  // namespace
}  // namespace kvorum::server
