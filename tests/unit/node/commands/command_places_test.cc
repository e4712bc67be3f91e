// Every command has a kind, which gives it a place in the log's order (docs/internals/ordering.md).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_traits.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

class CommandPlacesTest : public ThreeNodes {
 protected:
  static std::vector<const Command*> runnable_commands() {
    std::vector<const Command*> commands;
    for (const Command* command : all_commands()) {
      if (command->handler != nullptr) commands.push_back(command);
      for (const Command& each : command->subcommands) commands.push_back(&each);
    }
    return commands;
  }

  // With the fewest arguments that it takes.
  static Words call_of(const Command& command) {
    Words words;
    for (const std::string_view word : base::split(command.name, "|")) words.emplace_back(word);
    words.resize(std::max(words.size(), static_cast<size_t>(std::abs(command.arity))), "1");
    return words;
  }
};

TEST_F(CommandPlacesTest, TheKindOfACommandAgreesWithItsFlags) {
  for (const Command* command : runnable_commands()) {
    SCOPED_TRACE(command->name);
    const auto has = [&](uint64_t flags) { return (command->flags & flags) == flags; };
    const Kind kind = command->kind;
    EXPECT_EQ(kind == Kind::kScript, has(kScript));
    EXPECT_EQ(kind == Kind::kWrite, has(kWrite) && !has(kScript));
    EXPECT_EQ(kind == Kind::kRead, reads(*command) && !has(kScript));
    EXPECT_EQ(kind == Kind::kTransaction, has(kExec));
    EXPECT_EQ(kind == Kind::kWatch, has(kWatches));
    EXPECT_EQ(kind == Kind::kCopy, has(kCopiesAllData));
    EXPECT_EQ(kind == Kind::kMessage, has(kPubSub | kMayReplicate));
    EXPECT_EQ(changes_subscriptions(*command), has(kPubSub | kNoScript));
    EXPECT_EQ(kind == Kind::kCount, has(kPubSub) && !has(kMayReplicate) && !has(kNoScript));
    EXPECT_TRUE(kind == Kind::kWait || !has(kWaitsForFollowers));
    // route_of() looks for these flags only in these kinds.
    EXPECT_TRUE(kind == Kind::kConnection || !has(kTracksKeys));
    EXPECT_TRUE(kind == Kind::kSetting || kind == Kind::kNode || !has(kShowsOptions));
    EXPECT_TRUE(kind == Kind::kSetting || kind == Kind::kNode || has(kWrite) || !has(kOfMembers));
  }
}

TEST_F(CommandPlacesTest, AFollowerAsksTheLeaderBeforeItAnswersWhatDependsOnOtherNodes) {
  start_three();
  for (const char* line : {"GET k",
                           "DBSIZE",
                           "SET k 1",
                           "EVAL return 0",
                           "EVAL_RO return 0",
                           "WATCH k",
                           "WAIT 0 0",
                           "WAITAOF 0 0 0",
                           "PUBLISH c m",
                           "SPUBLISH c m",
                           "SUBSCRIBE c",
                           "PSUBSCRIBE c",
                           "SSUBSCRIBE c",
                           "UNSUBSCRIBE",
                           "PUNSUBSCRIBE",
                           "SUNSUBSCRIBE",
                           "TIME",
                           "CONFIG GET port",
                           "CONFIG SET maxmemory 1gb",
                           "MEMBER LIST"}) {
    const std::vector<std::string_view> words = base::split(line, " ");
    TestClient& client = send(*asked, {Words(words.begin(), words.end())});
    EXPECT_TRUE(client.unexecuted() == 1 || client.session().forwarding.commands == 1) << line;
    EXPECT_NE(all_replies(client), "") << line;
  }
}

TEST_F(CommandPlacesTest, AFixedReplyComesAtOnceAndIsTheSameAtAnyPlace) {
  start_three();
  for (const Command* command : runnable_commands()) {
    if (command->kind != Kind::kFixed) continue;
    if (command->name == "acl|genpass" || command->name == "pfselftest") continue;  // random; slow
    const std::string before = send(*asked, {call_of(*command)}).take();
    say(*leads, {"INCR", "1"});
    EXPECT_NE(before, "") << command->name;
    EXPECT_TRUE(say(*leads, call_of(*command)) == before) << command->name;
  }
}

}  // namespace
}  // namespace kvorum::server
