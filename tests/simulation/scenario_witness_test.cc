// Two data nodes and a witness, under load: the traps of docs/internals/witness.md.
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/simulation/scenario.h"

namespace kvorum::simulation {
namespace {

// The lowest id, so that it would win whatever goes by ids.
constexpr Endpoint kWitness = 1;

class ScenarioWitnessTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    leader = story.leader();
    other = leader == 2 ? 3 : 2;
    story.run_ms(500);
  }
  // Several times the log after which a snapshot is due.
  void write_much() {
    ScenarioClient client = story.client(story.leader());
    for (int i = 0; i < 200; ++i)
      ASSERT_EQ(client.ask({"SET", base::concat("key", i), std::string(2000, 'v')}), "OK");
  }
  // Only the leader and the witness get this write.
  void write_without_other() {
    story.simulation().world().network.block(leader, other);
    EXPECT_EQ(story.client(leader).ask({"SET", "last", "answered"}), "OK");
  }
  void expect_other_to_lead_within_ms(int64_t ms) {
    story.crash(leader);
    EXPECT_TRUE(story.simulation().run_until([&] { return story.leader() == other; }, 1000 * ms))
        << story.simulation().what_is_missing();
    story.reconnect();
    story.node(kWitness).free_disk();
    EXPECT_EQ(story.client(kWitness).ask({"GET", "last"}), "answered");
    story.expect_recovery();
  }

  Scenario story{3, [](Parameters& parameters) {
                   parameters.witnesses = {kWitness};
                   parameters.segment_bytes = 16 << 10;
                 }};
  Endpoint leader = 0, other = 0;
};

TEST_F(ScenarioWitnessTest, ALaggingDataNodeLeadsSoonAfterOneTimeout) {
  write_without_other();
  expect_other_to_lead_within_ms(450);
}

TEST_F(ScenarioWitnessTest, AfterALongAbsenceADataNodeGetsEverythingFromTheWitness) {
  const storage::Lsn first_missed = story.node(other).node()->log().last().lsn.next();
  story.crash(other);
  write_much();
  story.crash(kWitness);  // or it would send the records from memory
  story.start(kWitness);
  story.wait_for_leader();
  write_without_other();
  EXPECT_GT(story.node(kWitness).node()->log().wal().oldest_lsn(), first_missed);
  story.node(other).restart_after(1000);
  expect_other_to_lead_within_ms(1500);
}

TEST_F(ScenarioWitnessTest, AWitnessThatLacksASnapshotForAFollowerWritesNone) {
  story.crash(other);
  story.node(kWitness).configure = [](server::Options& options) { options.snapshot_wal_size = 0; };
  story.crash(kWitness);
  story.start(kWitness);
  story.wait_for_leader();
  write_much();
  write_without_other();
  // The log is damaged where only a caretaker would read it, after a restart has emptied memory.
  story.crash(kWitness);
  story.start(kWitness);
  story.run_ms(1000);
  story.crash(leader);
  storage::SimulatedDisk& disk = story.node(kWitness).disk();
  disk.set_fault([](storage::DiskOperation operation, const std::string& path) {
    const bool fails =
        operation == storage::DiskOperation::kRead && path.starts_with("data/segment-");
    return fails ? absl::InternalError("unreadable") : absl::OkStatus();
  });
  story.start(other);
  story.run_ms(3000);
  EXPECT_EQ(story.leader(), 0u);
  EXPECT_EQ(story.node(kWitness).node()->persistence().newest_snapshot(), nullptr);
  disk.set_fault([](storage::DiskOperation, const std::string&) { return absl::OkStatus(); });
  story.expect_recovery();
}

TEST_F(ScenarioWitnessTest, ACleanStopHandsOverToTheDataNode) {
  story.node(other).set_priority(0);
  story.run_ms(100);
  story.node(leader).stop_cleanly();
  EXPECT_TRUE(story.simulation().run_until([&] { return story.leader() == other; }, 100'000));
  EXPECT_EQ(story.simulation().world().faults.of(Fault::kCaretaker), 0u);
  story.expect_recovery();
}

TEST_F(ScenarioWitnessTest, AWitnessWithLittleRoomCanStillBeElected) {
  story.crash(other);
  story.node(kWitness).fill_disk(400 << 10);
  // The leader's disk takes its log, but no snapshot.
  story.node(leader).disk().set_fault([](storage::DiskOperation, const std::string& path) {
    return path.starts_with("data/snapshot-") ? absl::InternalError("refused") : absl::OkStatus();
  });
  story.run_ms(200);
  write_without_other();
  ScenarioClient client = story.client(leader);
  for (int i = 0; i < 1000 && client.ask({"SET", "key", std::string(2000, 'v')}) == "OK"; ++i) {
  }
  story.node(leader).disk().set_fault(
      [](storage::DiskOperation, const std::string&) { return absl::OkStatus(); });
  story.node(other).restart_after(1000);
  expect_other_to_lead_within_ms(1500);
}

}  // namespace
}  // namespace kvorum::simulation
