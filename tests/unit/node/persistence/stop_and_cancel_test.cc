// BGSAVE CANCEL and SHUTDOWN SAFE.
#include <string>
#include <vector>

#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class CancelledSnapshot : public NodeFixture {
 protected:
  CancelledSnapshot() { run({"SET", "k", "v"}); }

  void cancel() { EXPECT_EQ(run({"BGSAVE", "CANCEL"}), "+Background saving cancelled\r\n"); }
  uint64_t snapshots_in_the_end() {
    for (int i = 0; i < 10; ++i) {
      tick();
      settle();
    }
    EXPECT_FALSE(node->persistence().snapshot_in_progress());
    return node->persistence().figures().snapshots_taken;
  }
};

TEST_F(CancelledSnapshot, LeavesNoFileAndIsNoFailure) {
  const auto files = *host.disk.list(options.values().data_dir);
  run({"BGSAVE"});
  cancel();
  EXPECT_EQ(snapshots_in_the_end(), 0U);
  EXPECT_EQ(*host.disk.list(options.values().data_dir), files);
  EXPECT_THAT(run({"INFO", "persistence"}), HasSubstr("rdb_last_bgsave_status:ok"));
  EXPECT_THAT(run({"BGSAVE", "CANCEL"}), StartsWith("-ERR"));
  run({"BGSAVE"});
  EXPECT_EQ(snapshots_in_the_end(), 1U);
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(CancelledSnapshot, OneThatHasNotBegunNeverDoes) {
  run({"MULTI"});
  run({"SET", "k", "w"});
  run({"BGSAVE"});
  run({"BGSAVE", "CANCEL"});
  EXPECT_THAT(run({"EXEC"}), HasSubstr("cancelled"));
  EXPECT_EQ(snapshots_in_the_end(), 0U);
}

TEST_F(CancelledSnapshot, TheLogNamesOnlyTheDumpIfTheSnapshotIsDone) {
  run({"BGSAVE"});
  for (int i = 0; i < 100 && node->persistence().snapshot_in_progress(); ++i) {
    tick();
    pump();
  }
  cancel();
  EXPECT_EQ(snapshots_in_the_end(), 1U);
  EXPECT_THAT(host.log_lines, Contains(StartsWith("the dump was cancelled")));
  EXPECT_THAT(host.log_lines, Not(Contains(StartsWith("the snapshot was cancelled"))));
}

TEST_F(CancelledSnapshot, TheLogNamesOnlyTheSnapshotIfThereIsNoDump) {
  run({"BGREWRITEAOF"});
  cancel();
  EXPECT_THAT(host.log_lines, Contains(StartsWith("the snapshot was cancelled")));
  EXPECT_THAT(host.log_lines, Not(Contains(StartsWith("the dump was cancelled"))));
}

TEST_F(CancelledSnapshot, SaveAndShutdownSaveDoNotReportSuccess) {
  for (const auto& words : {std::vector<std::string>{"SAVE"}, {"SHUTDOWN", "SAVE"}}) {
    Session& session = connect();
    execute(session, words);
    cancel();
    EXPECT_EQ(snapshots_in_the_end(), 0U);
    EXPECT_THAT(take(session), StartsWith("-ERR")) << words[0];
    EXPECT_EQ(host.exit_code, -1);
  }
}

class SafeShutdown : public ThreeNodes {
 protected:
  bool stops(Member& member, const Words& command) {
    send(member, {command});
    return member.node->shut_down().in_progress();
  }
};

TEST_F(SafeShutdown, AStandaloneNodeStops) {
  start(1);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_TRUE(stops(*leader(), {"SHUTDOWN", "SAFE"}));
}

TEST_F(SafeShutdown, TheLeaderOfThreeStopsAndHandsOver) {
  start_three();
  EXPECT_TRUE(stops(*leads, {"SHUTDOWN", "SAFE", "FAILOVER"}));
  EXPECT_TRUE(wait_for([&] { return leads->host.exit_code == 0 && leader() != nullptr; }));
}

TEST_F(SafeShutdown, AFollowerOfThreeStops) {
  start_three();
  EXPECT_TRUE(stops(*asked, {"SHUTDOWN", "SAFE"}));
}

TEST_F(SafeShutdown, NeitherOfTheLastTwoStopsUnlessForced) {
  start_three();
  kill(*third);
  for (Member* member : {leads, asked}) {
    EXPECT_THAT(say(*member, {"SHUTDOWN", "SAFE"}), HasSubstr("too few voters"));
  }
  EXPECT_EQ(say(*asked, {"SET", "k", "v"}), kOk);
  EXPECT_TRUE(stops(*asked, {"SHUTDOWN", "SAFE", "FORCE"}));
}

}  // namespace
}  // namespace kvorum::server
