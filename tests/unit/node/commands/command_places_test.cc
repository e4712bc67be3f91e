// Every command has a kind, which gives it a place in the log's order (docs/internals/ordering.md).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command.h"
#include "server/engine/command/command_traits.h"
#include "tests/unit/node/commands/runnable_commands.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

using CommandPlacesTest = ThreeNodes;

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
                           "PUBSUB NUMPAT",
                           "CLIENT PAUSE 1",
                           "CLIENT UNPAUSE",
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
