// Once a reply shows a flush of scripts or functions, it holds for all nodes.
#include "server/commands/scripting/sha1.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

class FlushPlacesTest : public ThreeNodes {
 protected:
  static constexpr char kScript[] = "return 'has run'";

  // The replies of a follower that has not heard of `change` when it gets the commands.
  std::string after_unheard(const Words& change, const std::vector<Words>& commands) {
    held = {{leads->id, asked->id}};
    EXPECT_EQ(say(*leads, change), "+OK\r\n");
    TestClient& client = send(*asked, commands);
    run_ms(10);
    held.clear();
    return all_replies(client);
  }

  const std::string sha_ = sha1_hex(kScript);
};

TEST_F(FlushPlacesTest, AFollowerDoesNotBringAFlushedScriptBack) {
  start_three();
  const Words by_sha = {"EVALSHA", sha_, "0"}, reading = {"EVALSHA_RO", sha_, "0"};
  const std::vector<std::vector<Words>> pipelines = {
      {by_sha},
      {reading},
      {{"SET", "k", "v"}, reading},
      {{"ONCE", "id", "EVALSHA", sha_, "0"}},
      {{"MULTI"}, {"SET", "k", "v"}, by_sha, reading, {"EXEC"}},
      {{"MULTI"}, {"SET", "k", "v"}, reading, by_sha, {"EXEC"}},
      {{"MULTI"}, reading, {"EXEC"}},
      {{"SCRIPT", "SHOW", sha_}}};
  for (const std::vector<Words>& pipeline : pipelines) {
    SCOPED_TRACE(testing::PrintToString(pipeline));
    ASSERT_THAT(say(*asked, {"EVAL", kScript, "0"}), HasSubstr("has run"));
    const std::string replies = after_unheard({"SCRIPT", "FLUSH"}, pipeline);
    EXPECT_THAT(replies, HasSubstr("-NOSCRIPT"));
    EXPECT_THAT(replies, Not(HasSubstr("has run")));
    for (Member* member : alive())
      EXPECT_EQ(say(*member, {"SCRIPT", "EXISTS", sha_}), "*1\r\n:0\r\n");
  }
}

TEST_F(FlushPlacesTest, AScriptThatComesAfterTheFlushIsKnown) {
  start_three();
  const Words eval = {"EVAL", kScript, "0"}, by_sha = {"EVALSHA", sha_, "0"};
  EXPECT_THAT(after_unheard({"SCRIPT", "FLUSH"}, {eval, by_sha}), Not(HasSubstr("-NOSCRIPT")));
  EXPECT_THAT(after_unheard({"SCRIPT", "FLUSH"}, {{"MULTI"}, eval, by_sha, {"EXEC"}}),
              EndsWith("*2\r\n$7\r\nhas run\r\n$7\r\nhas run\r\n"));
  // Only the follower has this one, so its text has to reach the leader.
  say(*leads, {"SCRIPT", "FLUSH"});
  say(*asked, {"EVAL_RO", kScript, "0"});
  EXPECT_THAT(say(*asked, by_sha), HasSubstr("has run"));
}

TEST_F(FlushPlacesTest, NoScriptIsAnsweredWhenTheFlushIsCommitted) {
  start_three();
  say(*asked, {"EVAL", kScript, "0"});
  asked->disk_stuck = third->disk_stuck = true;
  send(*leads, {{"SCRIPT", "FLUSH"}});
  TestClient& client = send(*leads, {{"EVALSHA", sha_, "0"}});
  run_ms(50);
  EXPECT_EQ(client.take(), "");
  asked->disk_stuck = third->disk_stuck = false;
  EXPECT_THAT(all_replies(client), HasSubstr("-NOSCRIPT"));
}

TEST_F(FlushPlacesTest, AFollowerDoesNotCallARemovedFunction) {
  start_three();
  const std::string library =
      "#!lua name=l\nredis.register_function{function_name='f', "
      "callback=function() return 1 end, flags={'no-writes'}}";
  for (const Words& removal : {Words{"FUNCTION", "FLUSH"}, Words{"FUNCTION", "DELETE", "l"}}) {
    for (const char* call : {"FCALL", "FCALL_RO"}) {
      say(*leads, {"FUNCTION", "LOAD", library});
      ASSERT_EQ(say(*asked, {"FCALL_RO", "f", "0"}), ":1\r\n");
      EXPECT_EQ(after_unheard(removal, {{call, "f", "0"}}), "-ERR Function not found\r\n");
    }
  }
}

}  // namespace
}  // namespace kvorum::server
