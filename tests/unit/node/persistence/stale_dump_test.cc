// What a clean stop leaves under the name dump.rdb.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/engine/persistence/persistence.h"
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/node_fixture.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::ElementsAre;

std::vector<std::string> dumps_in(storage::FileSystem& files, const OptionTable& options) {
  std::vector<std::string> names = files.list(options.values().data_dir).value();
  std::erase_if(names, [](const std::string& name) { return !name.starts_with("dump.rdb"); });
  return names;
}

class StaleDumpTest : public NodeFixture {
 protected:
  StaleDumpTest() {
    run({"SET", "k", "old"});
    run_ticks(100);
  }
  void run_ticks(int count) {
    for (int i = 0; i < count; ++i) {
      tick();
      settle();
    }
  }
  void save() {
    ASSERT_TRUE(node->persistence().start_save().ok());
    run_ticks(100);
    ASSERT_FALSE(node->persistence().save_in_progress());
  }
  void stop(bool with_save = false) {
    host.exit_code = -1;
    node->shut_down().begin(with_save, /*force=*/false);
    for (int i = 0; i < 200 && host.exit_code != 0; ++i) run_ticks(1);
    ASSERT_EQ(host.exit_code, 0);
  }
  std::vector<std::string> dumps() { return dumps_in(host.disk, options); }
  std::string path_of(const std::string& name) { return options.values().data_dir + "/" + name; }
};

TEST_F(StaleDumpTest, ACurrentDumpKeepsItsNameThroughRestarts) {
  save();
  stop();
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb"));
  restart();
  stop();
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb"));
}

TEST_F(StaleDumpTest, AStaleDumpIsRenamedAndReplacesNoEarlierOne) {
  save();
  const std::string first = host.disk.contents(path_of("dump.rdb"));
  run({"SET", "k", "new"});
  stop();
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb.stale"));
  restart();
  save();
  run({"DEL", "k"});
  stop();
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb.stale", "dump.rdb.stale-2"));
  EXPECT_EQ(host.disk.contents(path_of("dump.rdb.stale")), first);
}

TEST_F(StaleDumpTest, AWriteFromBeforeACrashCounts) {
  save();
  run({"SET", "k", "new"});
  restart();
  stop();
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb.stale"));
}

TEST_F(StaleDumpTest, TheSaveRulesGoOnAfterARename) {
  save();
  run({"SET", "k", "new"});
  stop();
  restart();
  advance_ms(3'700'000);
  run_ticks(100);
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb", "dump.rdb.stale"));
}

TEST_F(StaleDumpTest, ShutdownSaveLeavesANewDump) {
  save();
  run({"SET", "k", "new"});
  stop(/*with_save=*/true);
  ASSERT_THAT(dumps(), ElementsAre("dump.rdb"));
  EXPECT_THAT(host.disk.contents(path_of("dump.rdb")), testing::HasSubstr("new"));
}

TEST_F(StaleDumpTest, TheDumpOfRedisIsRenamedEvenIfDumpsAreOff) {
  set_option("write-dump", "no");
  host.disk.set_contents(path_of("dump.rdb"), "the dump that was imported");
  run({"SET", "k", "new"});
  stop(/*with_save=*/true);
  EXPECT_THAT(dumps(), ElementsAre("dump.rdb.original"));
}

TEST_F(StaleDumpTest, AnotherFileOfTheServerIsNotTakenForADump) {
  set_option("dbfilename", "identity");
  stop();
  EXPECT_TRUE(host.disk.exists(path_of("identity")));
}

class StaleDumpOfMemberTest : public ThreeNodes {
 protected:
  void save_everywhere() {
    ASSERT_NO_FATAL_FAILURE(start_three());
    ASSERT_EQ(say(*leads, {"SET", "k", "old"}), "+OK\r\n");
    run_ms(5000);
    for (Member* member : alive()) {
      ASSERT_TRUE(member->node->persistence().start_save().ok());
      ASSERT_TRUE(wait_for([&] { return !member->node->persistence().save_in_progress(); }));
    }
  }
  std::vector<std::string> dumps_after_stop(Member& member) {
    member.node->shut_down().begin(/*snapshot=*/false, /*force=*/false);
    EXPECT_TRUE(wait_for([&] { return member.host.exit_code == 0; }));
    return dumps_in(member.host.disk, member.options);
  }
};

TEST_F(StaleDumpOfMemberTest, AFollowerKeepsACurrentDump) {
  ASSERT_NO_FATAL_FAILURE(save_everywhere());
  EXPECT_THAT(dumps_after_stop(*asked), ElementsAre("dump.rdb"));
}

TEST_F(StaleDumpOfMemberTest, AHandOverMakesNoDumpStale) {
  ASSERT_NO_FATAL_FAILURE(save_everywhere());
  EXPECT_THAT(dumps_after_stop(*leads), ElementsAre("dump.rdb"));
}

TEST_F(StaleDumpOfMemberTest, AFollowerThatHasMissedAWriteRenamesItsDump) {
  ASSERT_NO_FATAL_FAILURE(save_everywhere());
  isolate(*asked);
  ASSERT_EQ(say(*leads, {"SET", "k", "new"}), "+OK\r\n");
  EXPECT_THAT(dumps_after_stop(*asked), ElementsAre("dump.rdb.stale"));
}

}  // namespace
}  // namespace kvorum::server
