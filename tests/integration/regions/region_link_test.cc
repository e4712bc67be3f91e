// The connection between two regions, on real sockets.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <string>

#include "tests/integration/server_process.h"

namespace kvorum::integration {
namespace {

class RegionSocketsTest : public testing::Test {
 protected:
  void start_primary(const ServerProcess::Flags& flags = {}) {
    ASSERT_TRUE(eu_.start(flags)) << eu_.error();
    admin_ = eu_.connect();
    ASSERT_EQ(admin_->ask({"REGION", "CREATE"}), "OK");
  }
  void start_joiner(ServerProcess::Flags flags = {}) {
    flags.insert(flags.end(), {"--region-join", "127.0.0.1:" + std::to_string(eu_.port())});
    ASSERT_TRUE(us_.start(flags)) << us_.error();
  }
  // True when a write of the primary has reached the other region.
  bool carries(const std::string& value) {
    EXPECT_EQ(admin_->ask({"SET", "k", value}), "OK");
    return eventually([&] { return us_.ask({"GET", "k"}) == value; });
  }

  ServerProcess eu_{{"--region-name", "eu", "--region-secret", "secret"}};
  ServerProcess us_{{"--region-name", "us", "--region-secret", "secret"}};
  std::unique_ptr<Client> admin_;
};

TEST_F(RegionSocketsTest, NoLimitOfClientsConcernsALink) {
  start_primary({"--maxclients", "1", "--max-output-bytes", "100kb", "--maxmemory-clients", "1",
                 "--io-threads", "2", "--rename-command", "replconf", "", "--busy-reply-threshold",
                 "1", "--script-time-limit-ms", "100"});
  ASSERT_EQ(admin_->ask({"SETRANGE", "long", "2999999", "x"}), "3000000");
  start_joiner();
  ASSERT_TRUE(carries("before the password"));
  // A region without requirepass could not join now, but a member still gets a new link.
  ASSERT_EQ(admin_->ask({"CONFIG", "SET", "requirepass", "password"}), "OK");
  ASSERT_EQ(us_.stop(SIGTERM).code, 0);
  start_joiner({"--region-timeout-ms", "60000"});
  ASSERT_TRUE(carries("before the script"));
  EXPECT_EQ(us_.ask({"STRLEN", "long"}), "3000000");

  const auto link = [&] { return admin_->ask({"CLIENT", "LIST", "TYPE", "replica"}); };
  const std::string before = link();
  admin_->append({"EVAL", "while true do end", "0"});
  admin_->send();
  ASSERT_TRUE(eu_.logs("a script keeps this node busy"));
  // The other region tells a new timeout at once.
  ASSERT_EQ(us_.ask({"CONFIG", "SET", "region-timeout-ms", "50000"}), "OK");
  EXPECT_TRUE(admin_->read()->is_error());
  EXPECT_TRUE(carries("after the script"));
  EXPECT_THAT(link(), testing::StartsWith(before.substr(0, before.find(' ') + 1)));
  EXPECT_THAT(admin_->ask({"INFO", "clients"}), testing::HasSubstr("connected_clients:1\r\n"));
  EXPECT_EQ(eu_.stop(SIGTERM).code, 0);
  EXPECT_EQ(us_.stop(SIGTERM).code, 0);
}

TEST_F(RegionSocketsTest, WithRegionTlsOnlyAnEncryptedLinkIsTaken) {
  const TlsAuthority authority(eu_.root());
  authority.issue("node");
  start_primary(authority.server_flags("node"));
  start_joiner(authority.server_flags("node"));
  ASSERT_TRUE(carries("in the clear"));
  ASSERT_EQ(admin_->ask({"CONFIG", "SET", "region-tls", "yes"}), "OK");
  EXPECT_TRUE(eu_.logs("this node takes other regions only with TLS"));
  EXPECT_TRUE(us_.logs("this node takes other regions only with TLS"));
  ASSERT_EQ(us_.ask({"CONFIG", "SET", "region-tls", "yes"}), "OK");
  EXPECT_TRUE(carries("encrypted"));
}

TEST_F(RegionSocketsTest, TheDiallerChecksTheNameInTheCertificate) {
  const TlsAuthority authority(eu_.root());
  authority.issue("elsewhere", {.name = "other", .alternative_names = "DNS:other.example"});
  authority.issue("node");
  start_primary(authority.server_flags("elsewhere"));
  ServerProcess::Flags flags = authority.server_flags("node");
  flags.insert(flags.end(), {"--region-tls", "yes"});
  start_joiner(flags);
  EXPECT_TRUE(us_.logs("it cannot be reached with TLS"));
  ASSERT_EQ(us_.ask({"CONFIG", "SET", "tls-verify-peer-name", "no"}), "OK");
  EXPECT_TRUE(carries("unchecked"));
}

TEST_F(RegionSocketsTest, RegionTlsNeedsACertificate) {
  EXPECT_FALSE(eu_.start({"--region-tls", "yes"}));
  EXPECT_THAT(eu_.error(), testing::HasSubstr("region-tls: TLS needs tls-cert-file"));
  ASSERT_TRUE(us_.start());
  EXPECT_THAT(us_.ask({"CONFIG", "SET", "region-tls", "yes"}),
              testing::HasSubstr("TLS needs tls-cert-file"));
}

}  // namespace
}  // namespace kvorum::integration
