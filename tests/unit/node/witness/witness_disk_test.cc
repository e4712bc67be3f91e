// What a witness has on its disk and in its memory.
#include "server/engine/persistence/snapshot_fetch.h"
#include "storage/keyspace/inverse.h"
#include "tests/unit/node/witness_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class WitnessDiskTest : public WitnessFixture {
 protected:
  void start_and_damage_snapshot_of_witness() {
    ASSERT_NO_FATAL_FAILURE(start_with_short_log());
    write_keys(0, 100);
    ASSERT_TRUE(wait_for([&] { return stored_cut(*witness) > storage::Lsn{10}; }));
    run_ms(3000);
    witness->host.disk.flip_bit(witness->node->persistence().newest_snapshot()->path, 500'000, 1);
  }
  // Only the witness can confirm writes, and no snapshot comes. Returns how many were answered.
  int fill_disk_of_witness() {
    witness->host.disk.set_capacity(4 << 20);
    run_ms(200);
    kill(*other);
    leads->background_stuck = true;
    TestClient& client = connect(*leads);
    int written = 0;
    while (written < 1000 && ask(client, {"SET", "key", value_of(written)}) == "+OK\r\n") ++written;
    EXPECT_GT(written, 100);
    EXPECT_LT(written, 1000);
    return written;
  }
};

TEST_F(WitnessDiskTest, HasNoKeysAndNoRequestIdsInMemory) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  EXPECT_EQ(say(*witness, {"ONCE", "id", "INCR", "count"}), ":1\r\n");
  EXPECT_EQ(say(*leads, {"ACL", "SETUSER", "ann", "on", ">pass", "+@all", "~*"}), "+OK\r\n");
  write_keys(0, 200);
  ASSERT_TRUE(wait_for([&] { return stored_cut(*witness) > storage::Lsn{10}; }));
  for (int start = 0; start < 2; ++start) {
    const storage::Keyspace& keyspace = witness->node->keyspace();
    EXPECT_EQ(keyspace.keys_of_clients(), 0u);
    EXPECT_EQ(keyspace.expires(storage::kSystemDatabase), 0u);
    EXPECT_EQ(say(*witness, {"AUTH", "ann", "pass"}), "+OK\r\n");
    EXPECT_EQ(say(*witness, {"ONCE", "id", "INCR", "count"}), ":1\r\n");
    restart_as(*witness, true);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
}

TEST_F(WitnessDiskTest, ItsDiskDoesNotGrowWhileADataNodeIsAway) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  kill(*other);
  uint64_t most_bytes = 0;
  for (int i = 0; i < 3000; i += 10) {
    write_keys(i, i + 10, /*distinct=*/50);
    run_ms(100);
    most_bytes = std::max(most_bytes, witness->host.disk.used_bytes());
  }
  EXPECT_LT(most_bytes, 10u << 20);  // of 48 MB that were written
  EXPECT_EQ(witness->node->persistence().figures().snapshots_taken, 0u);
  EXPECT_EQ(leads->node->statistics().full_syncs, 0u);
}

TEST_F(WitnessDiskTest, AWitnessThatWasAwayInstallsASnapshotWithoutLoadingKeys) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  kill(*witness);
  write_keys(0, 600);
  EXPECT_EQ(say(*leads, {"CONFIG", "SET", "maxmemory", "123mb"}), "+OK\r\n");
  EXPECT_EQ(say(*leads, {"SAVE"}), "+OK\r\n");
  open(*witness);
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "installed the snapshot"); }));
  EXPECT_EQ(witness->node->keyspace().keys_of_clients(), 0u);
  EXPECT_EQ(witness->options.values().maxmemory, 123u << 20);
}

TEST_F(WitnessDiskTest, ARestartTurnsAWitnessIntoADataNodeAndBack) {
  ASSERT_NO_FATAL_FAILURE(start_with_short_log());
  write_keys(0, 300);
  ASSERT_TRUE(wait_for([&] { return stored_cut(*witness) > storage::Lsn{10}; }));
  run_ms(1000);
  const storage::Digest digest = leads->node->keyspace().digest();
  isolate(*witness);  // it needs nothing of the others
  restart_as(*witness, false);
  ASSERT_TRUE(wait_for([&] { return witness->node->loaded(); }));
  EXPECT_EQ(witness->node->keyspace().digest(), digest);
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_THAT(say(*leads, {"INFO", "quorum"}), HasSubstr("witnesses:none"));
  EXPECT_EQ(say(*witness, {"REPLICAOF", "NO", "ONE"}), "+OK\r\n");
  restart_as(*witness, true);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_THAT(say(*leads, {"INFO", "quorum"}), HasSubstr("witnesses:3"));
  EXPECT_EQ(witness->node->keyspace().keys_of_clients(), 0u);
}

TEST_F(WitnessDiskTest, ADamagedSnapshotIsFoundWithinADayAndFetchedAgain) {
  ASSERT_NO_FATAL_FAILURE(start_and_damage_snapshot_of_witness());
  witness->host.log_lines.clear();
  for (Member* member : alive()) member->host.monotonic_now_us += SnapshotFetch::kCheckIntervalUs;
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "ALARM: this witness's copy"); }));
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "stored the snapshot"); }));
  EXPECT_TRUE(witness->node->persistence().figures().snapshot_last_ok);
  restart_as(*witness, false);
  ASSERT_TRUE(wait_for([&] { return witness->node->loaded(); }));
  EXPECT_FALSE(has_logged(*witness, "put aside"));
}

TEST_F(WitnessDiskTest, DamageThatAFailoverMeetsIsRepairedWhenALeaderIsBack) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"segment-size", "64kb"}, {"backlog-size", "1mb"}}));
  kill(*other);
  write_keys(0, 200);
  const std::string directory = witness->options.values().data_dir;
  std::vector<std::string> names = *witness->host.disk.list(directory);
  std::erase_if(names, [](const std::string& name) { return !name.starts_with("segment-"); });
  std::ranges::sort(names);
  witness->host.disk.flip_bit(base::concat(directory, "/", names.at(3)), 20'000, 1);
  kill(*leads);
  open(*other);
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "ALARM: this witness's copy"); }));
  open(*leads);
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "stored the snapshot"); }));
  ASSERT_TRUE(
      wait_for([&] { return witness->node->log().wal().oldest_lsn() > storage::Lsn{100}; }));
  EXPECT_EQ(say(*witness, {"DBSIZE"}), ":200\r\n");
}

TEST_F(WitnessDiskTest, ADamagedSnapshotIsFoundAtTheStart) {
  ASSERT_NO_FATAL_FAILURE(start_and_damage_snapshot_of_witness());
  restart_as(*witness, true);
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "the snapshot is put aside"); }));
  EXPECT_TRUE(wait_for(
      [&] { return settled() && witness->node->log().last() == leads->node->log().last(); }));
}

TEST_F(WitnessDiskTest, ALeaderWhoseSnapshotWaitsForAFullWitnessTakesOneOfTheCommit) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"segment-size", "64kb"}}));
  fill_disk_of_witness();
  leads->background_stuck = false;
  ASSERT_TRUE(wait_for([&] { return has_logged(*witness, "stored the snapshot"); }, 20'000));
  EXPECT_EQ(say(*witness, {"SET", "key", value_of(0)}), "+OK\r\n");
}

TEST_F(WitnessDiskTest, ItStopsTakingRecordsWhileAnElectionStillFits) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"segment-size", "64kb"}}));
  const int written = fill_disk_of_witness();
  EXPECT_TRUE(witness->node->persistence().figures().wal_last_write_ok);
  EXPECT_TRUE(witness->node->persistence().figures().wal_waits);
  kill(*leads);
  open(*other);
  ms_until_leading(*other);
  EXPECT_EQ(say(*other, {"GET", "key"}), bulk(value_of(written - 1)));
  EXPECT_EQ(say(*other, {"SET", "key", "again"}), "+OK\r\n");
}

TEST_F(WitnessDiskTest, TwoDataNodesThatDifferRaiseTheAlarm) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  storage::Inverse inverse;
  other->node->keyspace().apply({.key = "key", .value = "wrong"},
                                {other->node->log().applied_hlc(), NodeId{1}}, inverse);
  write_keys(0, 1);
  EXPECT_TRUE(wait_for([&] { return has_logged(*leads, "no digest has a majority"); }));
}

}  // namespace
}  // namespace kvorum::server
