// Users in redis.conf, in TOML and in flags.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "server/engine/access/user.h"
#include "server/engine/access/user_files.h"
#include "tests/support/test_host.h"
#include "tests/unit/shell/config_directory.h"

namespace kvorum::server {
namespace {

class ConfiguredUsers : public ConfigDirectory {
 protected:
  // The rules of the user, or the error of the start.
  std::string rules_of(const std::string& name) {
    TestHost host;
    const auto users = configured_users(host.disk, options.values(), {find_command});
    if (!users.ok()) return std::string(users.status().message());
    return User::from_stored(users->rules.at(name))
        .with_own_password(requirepass_of(value("requirepass")))
        .text();
  }
};

TEST_F(ConfiguredUsers, EachSyntaxGivesTheSameUser) {
  ASSERT_EQ(start_with("\xef\xbb\xbfUSER bob\ton \">a#b\" ~a* +get (~b* +set)\r\n"), "");
  const std::string rules = rules_of("bob");
  EXPECT_THAT(rules,
              testing::EndsWith(" ~a* resetchannels -@all +get (~b* resetchannels -@all +set)"));
  put("k.toml", "[users]\r\nuser = [\"ann\", \"bob on >a#b ~a* +get (~b* +set)\"]\r\n");
  ASSERT_EQ(start({"--config", "k.toml"}), "");
  EXPECT_EQ(rules_of("bob"), rules);
  ASSERT_EQ(start({"--user", "bob on >a#b ~a* +get (~b* +set)"}), "");
  EXPECT_EQ(rules_of("bob"), rules);
  ASSERT_EQ(start({"--user", "bob", "on", ">a#b", "~a*", "+get", "(~b* +set)"}), "");
  EXPECT_EQ(rules_of("bob"), rules);
}

TEST_F(ConfiguredUsers, AnErrorNamesTheLineAndNoPassword) {
  const auto names_only = [](const char* place) {
    return testing::AllOf(testing::HasSubstr(place), testing::Not(testing::HasSubstr("s3cret")));
  };
  for (const char* line : {"user bob on s3cret", "user bob \">s3cret", "user", "usr bob >s3cret"}) {
    const std::string error = start_with(base::concat("port 7000\n", line, "\n"));
    EXPECT_THAT(error.empty() ? rules_of("bob") : error, names_only("r.conf:2"));
  }
  for (const char* line : {"user = [\"bob on s3cret\"]", "user = \"bob >s3cret\"", "user = [1]",
                           "user = [bob >s3cret]", "user = [\"bob >s3cret]"}) {
    put("k.toml", base::concat("[users]\n", line, "\n"));
    const std::string error = start({"--config", "k.toml"});
    EXPECT_THAT(error.empty() ? rules_of("bob") : error, names_only("k.toml:2"));
  }
}

TEST_F(ConfiguredUsers, LinesAndAFileTogetherAreRefused) {
  ASSERT_EQ(start_with("user bob\naclfile users.acl\n"), "");
  EXPECT_THAT(rules_of("bob"), testing::HasSubstr("use only one"));
}

}  // namespace
}  // namespace kvorum::server
