// Many libraries, os.clock, and the commands of scripts that concern other nodes.
#include <string>
#include <vector>

#include "base/text.h"
#include "server/commands/scripting/sha1.h"
#include "storage/rdb/dump_payload.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// Its one function returns the library's name.
std::string library_with(std::string_view name, std::string_view function) {
  return base::concat("#!lua name=", name, "\nredis.register_function('", function,
                      "', function() return '", name, "' end)");
}

class LibraryChanges : public NodeFixture {
 protected:
  std::string load(std::string_view name, std::string_view function) {
    return run({"FUNCTION", "LOAD", "REPLACE", library_with(name, function)});
  }
  std::string call(const std::string& function) { return run({"FCALL", function, "0"}); }
};

TEST_F(LibraryChanges, AFunctionsNameIsFreeOnceItsLibraryIsReplacedOrDeleted) {
  load("a", "f");
  EXPECT_EQ(load("b", "F"), "-ERR Function F already exists\r\n");
  load("a", "g");
  EXPECT_EQ(call("f"), "-ERR Function not found\r\n");
  load("b", "f");
  run({"FUNCTION", "DELETE", "a"});
  EXPECT_EQ(call("g"), "-ERR Function not found\r\n");
  load("c", "g");
  EXPECT_EQ(call("f") + call("g"), "$1\r\nb\r\n$1\r\nc\r\n");
}

TEST_F(LibraryChanges, RestoreMayMoveFunctionsBetweenLibraries) {
  load("a", "f");
  load("b", "g");
  const std::string first = library_with("a", "g");
  const std::string second = library_with("b", "f");
  const std::vector<std::string_view> codes = {first, second};
  EXPECT_EQ(run({"FUNCTION", "RESTORE", storage::dump_libraries(codes), "REPLACE"}), kOk);
  EXPECT_EQ(call("f") + call("g"), "$1\r\nb\r\n$1\r\na\r\n");
}

TEST_F(LibraryChanges, ARolledBackTransactionLeavesTheOldLibraries) {
  load("a", "f");
  load("b", "g");
  run({"CLIENT", "ROLLBACK", "ON"});
  run({"MULTI"});
  run({"FUNCTION", "DELETE", "a"});
  load("c", "f");
  call("missing");
  EXPECT_THAT(run({"EXEC"}), StartsWith("-EXECABORT"));
  load("d", "h");
  EXPECT_EQ(call("f"), "$1\r\na\r\n");
  EXPECT_THAT(run({"FUNCTION", "STATS"}), HasSubstr("libraries_count\r\n:3\r\n"));
}

// If each change looked at all libraries, this would take minutes.
TEST_F(LibraryChanges, TenThousandAreLoadedAndDeletedOneByOne) {
  constexpr int kLibraries = 10'000;
  for (int i = 0; i < kLibraries; ++i) load(base::concat("l", i), base::concat("f", i));
  for (int i = 1; i < kLibraries; ++i) run({"FUNCTION", "DELETE", base::concat("l", i)});
  EXPECT_EQ(call("f0") + call("f1"), "$2\r\nl0\r\n-ERR Function not found\r\n");
}

class ScriptClock : public NodeFixture {};

TEST_F(ScriptClock, IsTheHostsStopwatchInSecondsAndNoLibraryLoadsByIt) {
  host.stopwatch_now_us = 7'250'000;
  host.us_per_look = 0;
  EXPECT_EQ(run({"EVAL", "return tostring(os.clock())", "0"}), "$4\r\n7.25\r\n");
  EXPECT_THAT(run({"FUNCTION", "LOAD", library_with("a", "f") + " os.clock()"}),
              HasSubstr("nonexistent global variable 'os'"));
}

class ScriptsAtAFollower : public ThreeNodes {};

TEST_F(ScriptsAtAFollower, CommandsThatWaitAnswerAtOnce) {
  start_three();
  EXPECT_EQ(say(*asked, {"EVAL", "return server.call('blpop', 'q', 0)", "0"}), "$-1\r\n");
  EXPECT_EQ(
      say(*asked, {"EVAL_RO", "return server.call('xread', 'block', 0, 'streams', 's', '$')", "0"}),
      "$-1\r\n");
  for (const char* command : {"EVAL", "EVAL_RO"}) {
    EXPECT_EQ(say(*asked, {command, "return server.call('wait', 3, 0)", "0"}), ":2\r\n") << command;
  }
}

TEST_F(ScriptsAtAFollower, ShowHasWhatWasLoadedAtAnotherNode) {
  start_three();
  say(*third, {"SCRIPT", "LOAD", "return 1"});
  EXPECT_EQ(say(*asked, {"SCRIPT", "SHOW", sha1_hex("return 1")}), "$8\r\nreturn 1\r\n");
}

}  // namespace
}  // namespace kvorum::server
