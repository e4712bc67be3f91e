// rename-command on one node. tests/integration/migration/redis_start_test.cc has it through a
// follower.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class RenamedCommands : public NodeFixture {
 protected:
  RenamedCommands() {
    options.set_command_names({{"flushall", ""},
                               {"replconf", ""},
                               {"config", ""},
                               {"hidden", "config"},
                               {"incr", "decr"},
                               {"decr", "incr"},
                               {"set", ""},
                               {"put", "set"}});
  }
};

TEST_F(RenamedCommands, OnlyTheNewNameWorks) {
  EXPECT_EQ(run({"PuT", "k", "v"}), kOk);
  EXPECT_EQ(run({"SET", "k", "v"}),
            "-ERR unknown command 'SET', with args beginning with: 'k' 'v' \r\n");
  EXPECT_THAT(run({"flushall"}), StartsWith("-ERR unknown command 'flushall'"));
  EXPECT_THAT(run({"REPLCONF", "capa", "eof"}), StartsWith("-ERR unknown command"));
  EXPECT_THAT(run({""}), StartsWith("-ERR unknown command ''"));
  EXPECT_EQ(run({"put"}), "-ERR wrong number of arguments for 'set' command\r\n");
  EXPECT_EQ(run({"hidden", "set", "timeout", "5"}), kOk);
  EXPECT_EQ(run({"INCR", "n"}), ":-1\r\n");
}

TEST_F(RenamedCommands, InATransactionANameIsChangedOnce) {
  run({"MULTI"});
  run({"INCR", "n"});
  EXPECT_EQ(run({"EXEC"}), "*1\r\n:-1\r\n");
  run({"MULTI"});
  EXPECT_THAT(run({"FLUSHALL"}), StartsWith("-ERR unknown command"));
  EXPECT_THAT(run({"EXEC"}), StartsWith("-EXECABORT"));
  EXPECT_EQ(run({"DBSIZE"}), ":1\r\n");
}

TEST_F(RenamedCommands, BehindOnce) {
  EXPECT_THAT(run({"ONCE", "a", "FLUSHALL"}), StartsWith("-ERR unknown command 'FLUSHALL'"));
  EXPECT_EQ(run({"ONCE", "b", "INCR", "n"}), ":-1\r\n");
  options.set_command_names({{"once", ""}, {"one", "once"}, {"flushall", ""}});
  EXPECT_THAT(run({"ONE", "c", "FLUSHALL"}), StartsWith("-ERR unknown command 'FLUSHALL'"));
  EXPECT_EQ(run({"ONE", "d", "INCR", "n"}), ":0\r\n");
}

TEST_F(RenamedCommands, InScripts) {
  EXPECT_THAT(run({"EVAL", "return redis.call('flushall')", "0"}), HasSubstr("Unknown"));
  EXPECT_THAT(run({"EVAL", "return redis.acl_check_cmd('set', 'k', 'v')", "0"}),
              HasSubstr("Invalid command"));
  EXPECT_EQ(run({"EVAL", "return redis.call('incr', 'n')", "0"}), ":-1\r\n");
}

TEST_F(RenamedCommands, CommandKnowsTheNewNamesAndNeverShowsThem) {
  EXPECT_EQ(run({"COMMAND", "INFO", "set", "config|get"}), "*2\r\n$-1\r\n$-1\r\n");
  EXPECT_THAT(run({"COMMAND", "INFO", "hidden|get"}), HasSubstr("config|get"));
  EXPECT_EQ(run({"COMMAND", "DOCS", "flushall"}), "*0\r\n");
  EXPECT_EQ(run({"COMMAND", "LIST", "FILTERBY", "PATTERN", "flush*"}), "*1\r\n$7\r\nflushdb\r\n");
  EXPECT_EQ(run({"COMMAND", "COUNT"}), base::concat(":", all_commands().size() - 2, "\r\n"));
  EXPECT_EQ(run({"COMMAND", "GETKEYS", "put", "k", "v"}), "*1\r\n$1\r\nk\r\n");
  EXPECT_THAT(run({"COMMAND", "GETKEYS", "set", "k", "v"}), HasSubstr("Invalid command"));
  EXPECT_THAT(run({"COMMAND"}), Not(HasSubstr("hidden")));
  EXPECT_THAT(run({"hidden", "GET", "*"}), Not(HasSubstr("hidden")));
}

TEST_F(RenamedCommands, TheSlowLogHasNeitherTheNewNameNorAPassword) {
  run({"hidden", "SET", "slowlog-log-slower-than", "0"});
  run({"hidden", "SET", "requirepass", "secret"});
  const std::string log = run({"SLOWLOG", "GET"});
  EXPECT_THAT(log, HasSubstr("requirepass"));
  EXPECT_THAT(log, Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("hidden"))));
}

}  // namespace
}  // namespace kvorum::server
