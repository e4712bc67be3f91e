// The engine alone, with two commands and a cluster that exist only in this test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "tests/unit/engine/lone_leader.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

void set(CommandContext& context) {
  context.keys.change({.kind = storage::EffectKind::kSet,
                       .key = context.arguments[1],
                       .value = context.arguments[2]});
  context.reply.ok();
}

void get(CommandContext& context) {
  const storage::Entry* entry = context.keys.lookup(context.arguments[1], Lookup::kRead);
  if (entry == nullptr) {
    context.reply.null();
  } else {
    context.reply.bulk(entry->string());
  }
}

Command command(std::string_view name, int arity, uint64_t flags, Handler handler) {
  return {name, arity, flags, {1, 1, 1}, handler};
}

const Command kCommands[] = {command("set", 3, command_flag::kWrite, set),
                             command("get", 2, command_flag::kReadOnly, get)};

const Command* find(std::string_view name) {
  for (const Command& row : kCommands) {
    if (base::equal_ignoring_case(row.name, name)) return &row;
  }
  return nullptr;
}

std::unique_ptr<ClusterInterface> make_lone_leader(Node& node) {
  return std::make_unique<LoneLeader>(node);
}

class EngineTest : public testing::Test {
 protected:
  EngineTest() {
    LoneLeader::placement = {};
    EXPECT_TRUE(node_.start().ok());
    let_disk_write();
    EXPECT_TRUE(node_.loaded());
  }

  Execution execute(Session& session, const std::vector<std::string_view>& words) {
    node_.refresh_clock();
    return node_.execute(session, words);
  }
  void let_disk_write() {
    node_.end_turn();
    while (host_.run_one(Lane::kWal) || host_.run_one(Lane::kBackground)) node_.end_turn();
  }
  static std::string take(Session& session) {
    std::string bytes(session.output.sendable());
    session.output.sent(bytes.size());
    session.looked_at();
    return bytes;
  }

  TestHost host_;
  OptionTable options_;
  Node node_{options_, host_, {.make_cluster = make_lone_leader, .find_command = find}};
};

TEST_F(EngineTest, AWriteIsAnsweredWhenItIsOnTheDisk) {
  Session& writer = node_.connect();
  execute(writer, {"SET", "key", "value"});
  EXPECT_EQ(take(writer), "");
  Session& reader = node_.connect();
  execute(reader, {"GET", "key"});
  EXPECT_EQ(take(reader), "") << "what it has seen may still be lost";
  let_disk_write();
  EXPECT_EQ(take(writer), "+OK\r\n");
  EXPECT_EQ(take(reader), "$5\r\nvalue\r\n");
  execute(reader, {"GET", "key"});
  EXPECT_EQ(take(reader), "$5\r\nvalue\r\n");
}

TEST_F(EngineTest, BelowTheRunningVersionsOnlyMigrationsAreWritten) {
  ClusterStatus status = node_.cluster_status();
  status.version = storage::kOldestRunningVersion - 1;
  node_.set_cluster_status(status);
  Session& session = node_.connect();
  execute(session, {"SET", "key", "value"});
  execute(session, {"GET", "key"});
  EXPECT_EQ(take(session), "-LOADING\r\n-LOADING\r\n");
  EXPECT_FALSE(node_.tasks().may_write({.despite_pause = true}));
  EXPECT_TRUE(node_.tasks().may_write({.before_serving = true}));

  status.version = storage::kOldestRunningVersion;
  node_.set_cluster_status(status);
  EXPECT_TRUE(node_.tasks().may_write({}));
  execute(session, {"SET", "key", "value"});
  let_disk_write();
  EXPECT_EQ(take(session), "+OK\r\n");
}

TEST_F(EngineTest, TheClusterDecidesAboutCommandsIfAnotherNodeLeads) {
  node_.log().stop_leading();
  Session& session = node_.connect();
  LoneLeader::placement = {Placement::Kind::kRefused, other_refusal("READONLY Ask another node")};
  EXPECT_EQ(execute(session, {"SET", "key", "value"}), Execution::kDone);
  EXPECT_EQ(take(session), "-READONLY Ask another node\r\n");
  LoneLeader::placement = {Placement::Kind::kRetryLater};
  EXPECT_EQ(execute(session, {"GET", "key"}), Execution::kComeAgain);
  EXPECT_EQ(session.state(), SessionState::kPostponed);
  LoneLeader::placement = {};
  node_.waits().wake_all();
  EXPECT_EQ(execute(session, {"GET", "key"}), Execution::kDone);
  EXPECT_EQ(take(session), "$-1\r\n");
}

TEST_F(EngineTest, UnknownCommandsAreRefused) {
  Session& session = node_.connect();
  execute(session, {"FLY"});
  EXPECT_THAT(take(session), testing::StartsWith("-ERR unknown command 'FLY'"));
}

}  // namespace
}  // namespace kvorum::server
