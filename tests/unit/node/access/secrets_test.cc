// No secret is shown, for every row of the tables of options and commands.
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/options/redaction.h"
#include "server/migration/source/source_wire.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

constexpr char kMarkedSecret[] = "hush-0123456789-0123456789-0123456789";

void expect_no_marked_secret(const std::string& shown) {
  EXPECT_THAT(shown, testing::Not(testing::HasSubstr("hush")));
}

void expect_marked_secret_redacted(const std::vector<std::string_view>& words) {
  SCOPED_TRACE(testing::PrintToString(words));
  for (const std::string_view word : redact(words)) expect_no_marked_secret(std::string(word));
}

class ShownSecrets : public NodeFixture {};

TEST_F(ShownSecrets, NoOptionIsShownUnderAnyName) {
  ASSERT_EQ(run({"ACL", "SETUSER", "u", "on", "nopass", "+@all"}), kOk);
  Session& user = connect();
  ASSERT_EQ(run(user, {"AUTH", "u", "any"}), kOk);
  for (const Option& option : OptionTable::options()) {
    for (const std::string_view ending : {"pass", "auth", "secret"}) {
      EXPECT_TRUE(option.secret || option.type != OptionType::kString ||
                  !option.name.ends_with(ending))
          << option.name;
    }
    if (!option.secret) continue;
    ASSERT_TRUE(options.set(option, kMarkedSecret).ok()) << option.name;
    for (const std::string_view name : {option.name, option.redis_name}) {
      if (name.empty()) continue;
      const std::vector<std::string> words = {"CONFIG", "GET", std::string(name)};
      EXPECT_EQ(run(user, words), "*0\r\n") << name;
      EXPECT_EQ(run(words) == "*0\r\n", option.section == "region" || option.section == "shard")
          << name;
      expect_marked_secret_redacted({"CONFIG", "SET", "timeout", "0", name, kMarkedSecret});
    }
  }
  expect_no_marked_secret(run(user, {"CONFIG", "GET", "*"}));
  expect_no_marked_secret(run(user, {"INFO", "everything"}));
}

TEST_F(ShownSecrets, EveryCommandThatTakesAPasswordIsRedacted) {
  std::vector<std::string_view> with_password;
  for (const Command* command : all_commands()) {
    const std::string docs = run({"COMMAND", "DOCS", std::string(command->name)});
    if (docs.find("\r\npassword\r\n") != std::string::npos) with_password.push_back(command->name);
  }
  EXPECT_THAT(with_password, testing::UnorderedElementsAre("auth", "hello", "migrate"));
  for (const std::string_view call :
       {"AUTH hush", "AUTH auth hush", "HELLO AUTH u hush", "HELLO 2 AUTH auth hush",
        "HELLO 2 SETNAME auth AUTH u hush", "HELLO 2 SETNAME AUTH u hush",
        "HELLO 2 AUTH u hush AUTH u hush", "MIGRATE h 1 auth 0 1 COPY AUTH hush",
        "MIGRATE h 1 k 0 1 AUTH2 keys hush", "ACL SETUSER u >hush",
        "CONFIG SET cluster_secret hush", "CONFIG SET maxmemory requirepass hush"}) {
    for (const std::string_view wrapper : {"", "ONCE id ", "ACL DRYRUN u ", "COMMAND GETKEYS "}) {
      const std::string line = base::concat(wrapper, call);
      expect_marked_secret_redacted(base::split(line, " "));
    }
  }
}

TEST_F(ShownSecrets, ASourceCannotRepeatThePassword) {
  for (std::string_view reply :
       {"-ERR unknown command 'AUTH', with args beginning with: 'hush-01'\r\n", "-hush\r\n",
        "500 AUTH hush\r\n"}) {
    SourceWire::Greeting greeting;
    greeting.password = kMarkedSecret;
    SourceWire wire(greeting);
    wire.take(reply);
    EXPECT_TRUE(wire.stage() == SourceWire::Stage::kFailed);
    expect_no_marked_secret(wire.failure());
  }
}

}  // namespace
}  // namespace kvorum::server
