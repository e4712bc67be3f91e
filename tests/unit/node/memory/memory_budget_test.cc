// What snapshots and flushed keys keep alive stays within memory-limit.
#include <gmock/gmock.h>

#include "server/engine/host/spare_time.h"
#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class MemoryBudgetTest : public NodeFixture {
 protected:
  MemoryBudgetTest() {
    set_option("memory-limit", "132mb");     // tight at 80 MiB, and full at 90
    host.us_per_look = SpareTime::kSliceUs;  // a slice writes one key, or frees 100
    write_all_keys();
    settle();
  }
  void write_all_keys() {
    Session& writer = connect();
    for (int i = 0; i < 500; ++i) execute(writer, {"SETRANGE", std::to_string(i), "32767", "x"});
  }
  // The log is written, but the snapshot's disk stands still.
  void tick_with_heap(uint64_t mebibytes) {
    host.memory.heap = {mebibytes << 20, mebibytes << 20};
    advance_ms(10);
    node->tick();
    while (host.run_one(Lane::kWal)) node->end_turn();
  }
  void begin_save() {
    execute(connect(), {"BGSAVE"});
    tick_with_heap(70);
    ASSERT_TRUE(node->persistence().snapshot_in_progress());
  }
  void expect_save_to_succeed() {
    for (int i = 0; i < 1000 && node->persistence().save_in_progress(); ++i) {
      tick_with_heap(70);
      settle();
    }
    EXPECT_FALSE(node->persistence().save_in_progress());
    EXPECT_THAT(run({"INFO"}), testing::HasSubstr("rdb_last_bgsave_status:ok"));
  }
};

TEST_F(MemoryBudgetTest, WritersWaitForTheDiskOfASnapshotOnlyWhenMemoryIsFull) {
  begin_save();
  write_all_keys();
  tick_with_heap(85);
  EXPECT_FALSE(node->persistence().must_wait_for_room(1));
  tick_with_heap(91);
  EXPECT_TRUE(node->persistence().must_wait_for_room(1));
  // The disk first creates the file, and then takes the blocks.
  for (int i = 0; i < 2; ++i) {
    settle();
    tick_with_heap(91);
  }
  EXPECT_FALSE(node->persistence().must_wait_for_room(1));
  expect_save_to_succeed();
}

TEST_F(MemoryBudgetTest, ASnapshotOnAStuckDiskGivesWayButOnlyOnce) {
  begin_save();
  for (const bool second_time : {false, true}) {
    write_all_keys();
    for (int i = 0; i < 250; ++i) tick_with_heap(91);
    EXPECT_EQ(node->persistence().must_wait_for_room(1), second_time);
    settle();
    for (int i = 0; i < 2; ++i) tick_with_heap(70);
  }
  expect_save_to_succeed();
}

TEST_F(MemoryBudgetTest, ASnapshotLetsFlushedKeysGoWhenNewOnesNeedTheMemory) {
  begin_save();
  execute(connect(), {"FLUSHALL"});
  for (int i = 0; i < 2; ++i) tick_with_heap(79);
  EXPECT_EQ(node->keyspace().unreclaimed(), 0u);
  tick_with_heap(84);
  EXPECT_GT(node->keyspace().unreclaimed(), 0u);
  expect_save_to_succeed();
  EXPECT_LT(node->persistence().figures().snapshot_last_bytes, 32'768u);
}

TEST_F(MemoryBudgetTest, ABackupLetsFlushedKeysGoAndSaysWhy) {
  Session& asking = connect();
  execute(asking, {"BACKUP", "/backup"});
  settle();
  tick_with_heap(70);
  ASSERT_TRUE(node->persistence().writes_snapshot());
  execute(connect(), {"FLUSHALL"});
  for (const uint64_t mebibytes : {79u, 79u, 84u}) tick_with_heap(mebibytes);
  EXPECT_GT(node->keyspace().unreclaimed(), 0u);
  for (int i = 0; i < 1000 && node->persistence().figures().backup.in_progress; ++i) {
    settle();
    tick_with_heap(70);
  }
  EXPECT_EQ(take(asking), kOk);
  EXPECT_THAT(
      host.log_lines,
      testing::Contains(
          "backup /backup: it was cancelled to free the memory of its keys; starting again"));
}

TEST_F(MemoryBudgetTest, KeysThatTheLogFlushesAreFreedWhileItIsReplayed) {
  run({"FLUSHALL"});
  run({"SET", "key", "value"});
  restart();
  EXPECT_EQ(node->keyspace().unreclaimed(), 0u);
  EXPECT_EQ(run({"DBSIZE"}), ":1\r\n");
}

TEST_F(MemoryBudgetTest, FlushedKeysAreFreedAsFastAsNewOnesNeedTheMemory) {
  run({"FLUSHALL"});
  for (int i = 0; i < 2; ++i) tick_with_heap(79);
  EXPECT_EQ(node->keyspace().unreclaimed(), 300u);
  tick_with_heap(90);
  EXPECT_EQ(node->keyspace().unreclaimed(), 0u);
}

}  // namespace
}  // namespace kvorum::server
