// Users at a standalone node: their rules, their files, and where their passwords must not show.
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/access/password.h"
#include "server/engine/access/user_files.h"
#include "storage/disk/whole_file.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class UsersAtOneNode : public NodeFixture {
 protected:
  static constexpr std::string_view kFile = "/etc/users.acl";

  std::string say(Session& session, std::string_view line) {
    const auto words = base::split(line, " ");
    return run(session, {words.begin(), words.end()});
  }
  std::string say(std::string_view line) {
    if (client == nullptr) client = &connect();
    return say(*client, line);
  }
  Session& logged_in(std::string_view name_and_password) {
    Session& session = connect();
    EXPECT_EQ(say(session, base::concat("AUTH ", name_and_password)), kOk);
    return session;
  }
  bool may_log_in(std::string_view name_and_password) {
    return say(connect(), base::concat("AUTH ", name_and_password)) == kOk;
  }
  void put_file(std::string_view text) {
    ASSERT_TRUE(host.disk.create_directory("/etc").ok());
    ASSERT_TRUE(host.disk.sync_directory("/").ok());
    ASSERT_TRUE(storage::replace_file(host.disk, std::string(kFile), text).ok());
    set_option("aclfile", kFile);
  }
  std::string text_of(const std::string& path) {
    const auto file = host.disk.open(path, storage::OpenMode::kRead);
    if (!file.ok()) return {};
    std::string text((*file)->size().value(), '\0');
    EXPECT_TRUE((*file)->read_at(0, text.data(), text.size()).ok());
    return text;
  }
  // Empty if the node starts.
  std::string error_of_start() {
    client = nullptr;
    node.reset();
    host.drop_jobs();
    node = std::make_unique<Node>(options, host, whole_node());
    return std::string(node->start().message());
  }
};

// --- Rules.

TEST_F(UsersAtOneNode, ABadRuleChangesNothing) {
  ASSERT_EQ(say("ACL SETUSER bob on >pw ~a* +get"), kOk);
  const std::string before = say("ACL LIST");
  for (const char* rule : {"+nosuch", "+@nosuch", "%X~a", "%~a", "%R", "#12", "<other", "(+get",
                           "(on)", "+config|nosuch", "-get|a", "+get|", "allkeys ~a", "&* &a"}) {
    EXPECT_THAT(say(base::concat("ACL SETUSER bob off +set ", rule)), StartsWith("-ERR ")) << rule;
    EXPECT_THAT(say(base::concat("ACL SETUSER new on ", rule)), StartsWith("-ERR ")) << rule;
  }
  EXPECT_EQ(say("ACL LIST"), before);
}

TEST_F(UsersAtOneNode, PatternsMayFollowReadingAndWritingOfAllKeys) {
  ASSERT_EQ(say("ACL SETUSER bob ~a %R~* %W~* ~b +set"), kOk);
  EXPECT_THAT(say("ACL LIST"),
              HasSubstr("user bob off sanitize-payload ~* resetchannels -@all +set\r\n"));
}

TEST_F(UsersAtOneNode, ReadingAndWritingAreRightsOfTheirOwn) {
  ASSERT_EQ(say("ACL SETUSER bob %R~r %W~w +@all"), kOk);
  for (const char* allowed : {"GET r", "SET w 1", "COPY r w", "BITFIELD r GET u8 0", "EXISTS r w",
                              "SORT r STORE w", "ZUNIONSTORE w 1 r", "DEL w"}) {
    EXPECT_EQ(say(base::concat("ACL DRYRUN bob ", allowed)), kOk) << allowed;
  }
  for (const char* denied : {"GET w", "SET r 1", "SET w 1 GET", "COPY w r", "INCR w", "LPOP r",
                             "BITFIELD r SET u8 0 1", "SORT r STORE r", "GETDEL w", "DEL r"}) {
    EXPECT_THAT(say(base::concat("ACL DRYRUN bob ", denied)), HasSubstr("' key")) << denied;
  }
}

TEST_F(UsersAtOneNode, ACommandHasToPassOneSelectorAsAWhole) {
  ASSERT_EQ(say("ACL SETUSER bob on >pw (~a* +mget +get) (~b* +mget)"), kOk);
  Session& bob = logged_in("bob pw");
  EXPECT_EQ(say(bob, "MGET b1 b2"), "*2\r\n$-1\r\n$-1\r\n");
  EXPECT_THAT(say(bob, "MGET a1 b2"), StartsWith("-NOPERM "));
  EXPECT_EQ(say(bob, "GET a1"), "$-1\r\n");
  EXPECT_THAT(say(bob, "GET b1"), StartsWith("-NOPERM "));  // after a GET that was allowed
}

TEST_F(UsersAtOneNode, AWaiterWhoHasLostItsRightTakesNothing) {
  ASSERT_EQ(say("ACL SETUSER bob on >pw ~* +@all"), kOk);
  Session& bob = logged_in("bob pw");
  execute(bob, {"BLPOP", "jobs", "0"});
  ASSERT_EQ(say("ACL SETUSER bob resetkeys"), kOk);
  EXPECT_EQ(say("LPUSH jobs a"), ":1\r\n");
  EXPECT_EQ(take(bob), "-NOPERM No permissions to access a key\r\n");
  EXPECT_EQ(say("LLEN jobs"), ":1\r\n");
  EXPECT_THAT(say(bob, "CLIENT INFO"), testing::HasSubstr(" tot-cmds=2\n")) << "AUTH and BLPOP";
}

TEST_F(UsersAtOneNode, NamesAndRulesHaveLimits) {
  EXPECT_EQ(run({"ACL", "SETUSER", std::string(1024, 'n')}), kOk);
  for (const std::string& name :
       {std::string(1025, 'n'), std::string(), std::string("a\nb"), std::string("a\0b", 3)}) {
    EXPECT_THAT(run({"ACL", "SETUSER", name}), StartsWith("-ERR Usernames "));
  }
  const std::string too_large = "-ERR a user has at most 10000 rules, of 1 MiB together\r\n";
  EXPECT_EQ(run({"ACL", "SETUSER", "bob", "~" + std::string(600'000, 'a')}), kOk);
  EXPECT_EQ(run({"ACL", "SETUSER", "bob", "~" + std::string(600'000, 'b')}), too_large);
  std::vector<std::string> words = {"ACL", "SETUSER", "eve"};
  words.resize(words.size() + 10'001, "()");
  EXPECT_EQ(run(words), too_large);
  EXPECT_EQ(say("ACL GETUSER eve"), "$-1\r\n");
}

// --- The log and the files.

TEST_F(UsersAtOneNode, UsersOutliveRestartsSnapshotsAndFlushAll) {
  ASSERT_EQ(say("ACL SETUSER bob on >pw %R~a* &c +get +select|1 (~b* +set)"), kOk);
  ASSERT_EQ(say("ACL SETUSER gone on >pw"), kOk);
  ASSERT_EQ(say("ACL DELUSER gone"), ":1\r\n");
  const std::string users = say("ACL LIST");
  for (const char* command : {"PING", "FLUSHALL", "BGSAVE"}) {
    EXPECT_THAT(say(command), StartsWith("+"));
    restart();
    EXPECT_EQ(say("ACL LIST"), users) << command;
  }
  EXPECT_EQ(say(logged_in("bob pw"), "SET b 1"), kOk);
}

TEST_F(UsersAtOneNode, TheFileSeedsTheLogAndAnUnchangedOneRollsNothingBack) {
  put_file("user bob on >first +ping\n");
  restart();
  tick();
  settle();
  EXPECT_TRUE(may_log_in("bob first"));
  tick();
  ASSERT_EQ(say("ACL SETUSER bob resetpass >second"), kOk);
  restart();
  tick();
  EXPECT_FALSE(may_log_in("bob first"));
  EXPECT_TRUE(may_log_in("bob second"));
  EXPECT_THAT(host.log_lines, testing::Contains(HasSubstr("settings in force: user bob")));
  ASSERT_EQ(say("ACL LOAD"), kOk);
  EXPECT_TRUE(may_log_in("bob first"));
  EXPECT_FALSE(may_log_in("bob second"));
}

TEST_F(UsersAtOneNode, AFileIsReadHoweverItWasSaved) {
  for (const char* text :
       {"user bob on >pw", "\xef\xbb\xbfuser bob on >pw\r\n", "# a\r\n\r\nuser bob on >pw\r\n",
        "# a\ruser bob on >pw\r", "\xef\xbb\xbf# \xe4\n \t\n\tUSER\tbob  ON >pw \n\n"}) {
    say("ACL DELUSER bob");
    put_file(text);
    EXPECT_EQ(say("ACL LOAD"), kOk) << text;
    EXPECT_TRUE(may_log_in("bob pw")) << text;
  }
  put_file(std::string_view("\xff\xfeu\0s\0", 6));
  EXPECT_THAT(say("ACL LOAD"), HasSubstr("UTF-16"));
  put_file("");
  EXPECT_EQ(say("ACL LOAD"), kOk);
  EXPECT_EQ(say("ACL USERS"), "*1\r\n$7\r\ndefault\r\n");
}

TEST_F(UsersAtOneNode, ABadFileIsRefusedByItsLineAndShowsNoPassword) {
  for (const char* line :
       {"user bob on s3cret", "user bob <s3cret", "user bob #s3cret", "user bob (>s3cret)",
        "user bob (+get >s3cret", "bob on >s3cret", ">s3cret", "user bob >s3cret +nosuch",
        "user bob (+nosuch >s3cret)", "user ann >s3cret"}) {
    put_file(base::concat("user ann on\n", line, "\n"));
    const auto names_only_the_line =
        testing::AllOf(HasSubstr("/etc/users.acl:2: "), Not(HasSubstr("s3cret")));
    EXPECT_THAT(say("ACL LOAD"), names_only_the_line);
    EXPECT_EQ(say("ACL GETUSER ann"), "$-1\r\n");
  }
  EXPECT_THAT(error_of_start(), HasSubstr("/etc/users.acl:2: Duplicate user 'ann'"));
}

TEST_F(UsersAtOneNode, AMissingFileStopsTheStart) {
  set_option("aclfile", kFile);
  EXPECT_THAT(error_of_start(), HasSubstr(kFile));
}

TEST_F(UsersAtOneNode, WhatIsSavedLoadsAsTheSameUsers) {
  put_file("");
  ASSERT_EQ(say("ACL SETUSER bob on >pw ~a) %W~\"b &c* +@read -get (%R~(x +select|1)"), kOk);
  const std::string users = say("ACL LIST");
  ASSERT_EQ(say("ACL SAVE"), kOk);
  ASSERT_EQ(say("ACL DELUSER bob"), ":1\r\n");
  ASSERT_EQ(say("ACL LOAD"), kOk);
  EXPECT_EQ(say("ACL LIST"), users);
}

TEST_F(UsersAtOneNode, SaveWritesNoFileThatWouldBeReadOtherwise) {
  put_file("user ann\n");
  // The first would stop the next start. The second would give bob the right to GET b.
  for (const char* selector : {"(~a) +get)", "(~a) ~b +get +select|1)"}) {
    ASSERT_EQ(run({"ACL", "SETUSER", "bob", "reset", selector}), kOk);
    EXPECT_THAT(say("ACL SAVE"), HasSubstr("no pattern may end with ')'"));
    EXPECT_EQ(text_of(std::string(kFile)), "user ann\n");
  }
}

// --- Passwords.

TEST_F(UsersAtOneNode, RequirepassHoldsUntilTheDefaultUserHasAPasswordOfItsOwn) {
  ASSERT_EQ(say("ACL SETUSER default -flushall"), kOk);
  set_option("requirepass", "option");
  restart();
  EXPECT_THAT(say("PING"), StartsWith("-NOAUTH "));
  ASSERT_EQ(say("AUTH option"), kOk);
  ASSERT_EQ(say("ACL SETUSER default resetpass >own"), kOk);
  restart();
  EXPECT_FALSE(may_log_in("option"));
  ASSERT_EQ(say("AUTH own"), kOk);
  ASSERT_EQ(say("CONFIG SET requirepass newer"), kOk);
  EXPECT_FALSE(may_log_in("own"));
  EXPECT_TRUE(may_log_in("newer"));
}

TEST_F(UsersAtOneNode, AFileWithoutTheDefaultUserLeavesRequirepassOn) {
  set_option("requirepass", "option");
  put_file("user bob on >pw\n");
  restart();
  ASSERT_EQ(say("AUTH option"), kOk);
  ASSERT_EQ(say("ACL LOAD"), kOk);
  EXPECT_THAT(say(connect(), "PING"), StartsWith("-NOAUTH "));
}

TEST_F(UsersAtOneNode, NoLogShowsAPassword) {
  ASSERT_EQ(say("CONFIG SET slowlog-log-slower-than 0 commandlog-request-larger-than 0"), kOk);
  Session& monitor = connect();
  ASSERT_EQ(say(monitor, "MONITOR"), kOk);
  const std::string hash = hex_of_password(hash_password("s3cret"));
  std::string shown;
  for (const std::string& line :
       {std::string("acl setuser bob on >s3cret +@all"), "ACL SETUSER bob #" + hash}) {
    EXPECT_EQ(say(line), kOk);
  }
  for (const char* line :
       {"ACL SETUSER bob <s3cret2", "ACL DRYRUN bob AUTH s3cret", "AUTH bob s3cret",
        "AUTH bob s3cret2", "HELLO 2 AUTH bob s3cret", "AUTH s3cret"}) {
    shown += say(line);
  }
  for (const char* line : {"ONCE id ACL SETUSER bob >s3cret", "MIGRATE a 1 k 0 1 AUTH s3cret"}) {
    shown += say(line);
  }
  for (const char* line : {"SLOWLOG GET -1", "COMMANDLOG GET -1 large-request"}) {
    const std::string log = say(line);
    EXPECT_THAT(log, HasSubstr("setuser\r\n$10\r\n(redacted)")) << line;
    shown += log;
  }
  shown += say("ACL LOG");
  shown += take(monitor);
  for (const std::string& line : host.log_lines) shown += line;
  EXPECT_THAT(shown, HasSubstr("\"AUTH\" \"(redacted)\""));
  EXPECT_THAT(shown, testing::AllOf(Not(HasSubstr("s3cret")), Not(HasSubstr(hash))));

  std::string stored;
  const std::string& directory = options.values().data_dir;
  const std::vector<std::string> names = host.disk.list(directory).value();
  for (const std::string& name : names) stored += text_of(base::concat(directory, "/", name));
  EXPECT_NE(stored.find(hash), std::string::npos);
  EXPECT_EQ(stored.find("s3cret"), std::string::npos);
}

}  // namespace
}  // namespace kvorum::server
