// The version of Redis that clients and scripts are told.
#include <string>

#include "base/text.h"
#include "server/engine/options/version.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class AnnouncedVersion : public NodeFixture {
 protected:
  void expect_everywhere(const std::string& version, int number) {
    EXPECT_THAT(run({"INFO", "server"}), HasSubstr("\nredis_version:" + version + "\r\n"));
    EXPECT_THAT(run({"HELLO"}), HasSubstr("version\r\n$5\r\n" + version + "\r\n"));
    EXPECT_THAT(run({"LOLWUT"}), HasSubstr("Redis ver. " + version + "\n"));
    EXPECT_EQ(run({"EVAL", "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", "0"}),
              base::concat("*2\r\n$5\r\n", version, "\r\n:", number, "\r\n"));
  }
};

TEST_F(AnnouncedVersion, IsRedis74UnlessTheOptionNamesAnother) {
  expect_everywhere("7.4.0", 0x070400);
  set_option("redis-version", "8.2.1");
  restart();
  expect_everywhere("8.2.1", 0x080201);
}

TEST_F(AnnouncedVersion, MustBeThreeSmallNumbers) {
  EXPECT_EQ(version_number("255.255.255"), 0xffffff);
  for (const char* text : {"", "8", "8.0", "8.0.0.0", "8..0.0", "8.0.256", "8.0.x", "8.0.-1",
                           "8.0.0\r\nrole:slave", "8.0.00"}) {
    EXPECT_FALSE(options.set(*OptionTable::find("redis-version"), text).ok()) << text;
  }
}

}  // namespace
}  // namespace kvorum::server
