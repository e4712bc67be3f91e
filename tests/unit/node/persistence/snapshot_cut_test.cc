// When a node takes a snapshot, and how the snapshot fits the log.
#include <set>
#include <string>

#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/durability_fixture.h"

namespace kvorum::server {
namespace {

class SnapshotCutTest : public DurabilityTest {};

TEST_F(SnapshotCutTest, ASnapshotHoldsItsCutAndTheLogTheRest) {
  for (int i = 0; i < 3000; ++i) run({"SET", "k" + std::to_string(i), "old"});
  ASSERT_TRUE(node->persistence().start_snapshot().ok());
  for (int i = 0; i < 3000; i += 3) {
    run({"SET", "k" + std::to_string(i), "new"});
    tick();
  }
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
  const storage::Digest digest = node->keyspace().digest();
  restart();
  EXPECT_EQ(node->keyspace().digest(), digest);
}

TEST_F(SnapshotCutTest, ASnapshotUsesTheRoomThatIsJustBeingReservedForIt) {
  host.disk.set_capacity(64 << 20);
  for (int i = 0; i < 40; ++i) run({"SET", std::to_string(i), std::string(100'000, 'v')});
  advance_ms(200);
  tick();
  ASSERT_TRUE(host.run_one(Lane::kBackground));  // looks at the disk, and orders the reserve
  host.disk.set_capacity(host.disk.used_bytes() + (6 << 20));
  ASSERT_TRUE(node->persistence().start_snapshot().ok());
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
}

TEST_F(SnapshotCutTest, ASnapshotInsideATransactionIsCutAfterIt) {
  Session& session = connect();
  run(session, {"MULTI"});
  run(session, {"SET", "a", "1"});
  run(session, {"BGSAVE"});
  run(session, {"SET", "a", "2"});
  run(session, {"EXEC"});
  node->tick();
  finish_snapshot();
  const storage::Digest digest = node->keyspace().digest();
  restart();
  EXPECT_EQ(node->keyspace().digest(), digest);
  EXPECT_EQ(run({"GET", "a"}), "$1\r\n2\r\n");
}

TEST_F(SnapshotCutTest, ASnapshotWhoseRecordsWereUndoneIsAbandoned) {
  run({"SET", "k", "kept"});
  ASSERT_TRUE(options.set(*OptionTable::find("snapshot-interval"), "0").ok());
  Session& session = connect();
  execute(session, {"SET", "k", too_much()});
  ASSERT_TRUE(node->persistence().start_snapshot().ok());
  make_space_for(0);
  finish_snapshot();
  EXPECT_FALSE(node->persistence().figures().snapshot_last_ok);
  make_space_for(1 << 20);
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$4\r\nkept\r\n");
}

TEST_F(SnapshotCutTest, ASnapshotAfterAnUndoFitsTheLog) {
  run({"SET", "k", "kept"});
  const uint64_t used = host.disk.used_bytes();
  host.disk.set_capacity(used);
  run({"SET", "k", too_much()});
  host.disk.set_capacity(used + (1 << 20));
  probe();
  ASSERT_TRUE(node->persistence().start_snapshot().ok());
  finish_snapshot();
  EXPECT_TRUE(node->persistence().figures().snapshot_last_ok);
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$4\r\nkept\r\n");
}

TEST_F(SnapshotCutTest, TwoSnapshotsOfOneCutLeaveOne) {
  run({"SET", "k", "v"});
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(node->persistence().start_snapshot().ok());
    finish_snapshot();
  }
  restart();
  EXPECT_EQ(run({"GET", "k"}), "$1\r\nv\r\n");
}

TEST_F(SnapshotCutTest, SnapshotsAreTakenByTheLengthOfTheLogAndRetireIt) {
  set_option("snapshot-wal-size", "100000");
  set_option("snapshot-interval", "0");
  for (int i = 0; i < 300; ++i) run({"SET", "k", std::string(1000, 'x')});
  EXPECT_FALSE(node->persistence().snapshot_in_progress());
  advance_ms(1100);
  node->tick();
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
}

// Otherwise three nodes with the same log would all take their snapshots at once.
TEST_F(SnapshotCutTest, TheLogLengthBeforeASnapshotIsRandomEachTime) {
  set_option("snapshot-wal-size", "1000000");
  set_option("snapshot-interval", "0");
  std::set<int> lengths;
  for (uint64_t taken = 1; taken <= 8; ++taken) {
    int writes = 0;
    while (!node->persistence().snapshot_in_progress()) {
      for (int i = 0; i < 10; ++i) run({"SET", "k", std::string(1000, 'x')});
      writes += 10;
      advance_ms(1100);
      node->tick();
    }
    finish_snapshot();
    ASSERT_EQ(node->persistence().figures().snapshots_taken, taken);
    EXPECT_LE(writes, 1000);
    EXPECT_GE(writes, 450);  // a record takes up to three sectors
    lengths.insert(writes);
  }
  EXPECT_GT(lengths.size(), 2u);
}

TEST_F(SnapshotCutTest, SnapshotsAreTakenByAgeOnlyIfAnythingChanged) {
  set_option("snapshot-interval", "60");
  run({"SET", "k", "v"});
  advance_ms(61'000);
  node->tick();
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
  advance_ms(61'000);
  node->tick();
  finish_snapshot();
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
}

}  // namespace
}  // namespace kvorum::server
