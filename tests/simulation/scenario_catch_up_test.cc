// How long a follower takes to get the records that the leader has only on its disk.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// For a snapshot on a slow disk: each of the leader's background jobs is followed by 80 ms of other
// work, which is what 4 MiB take at 50 MB/s.
void keep_snapshot_thread_busy(Scenario& story, Endpoint id) {
  constexpr int64_t kJobUs = 80'000;
  const auto work = [&story, id] {
    // The host ends a job after a quarter of the disk's delay.
    story.node(id).stick_disk(story.simulation().world().now_us() + 4 * kJobUs);
    story.node(id).after(0, [&story, id] { story.node(id).stick_disk(0); });
  };
  story.node(id).node()->host().run(server::Lane::kBackground, work,
                                    [&story, id] { keep_snapshot_thread_busy(story, id); });
}

int64_t time_to_catch_up_us(bool during_snapshot) {
  Scenario story(3, [](Parameters& parameters) { parameters.snapshot_wal_bytes = 64 << 20; });
  story.elect();
  const Endpoint leader = story.leader(), behind = story.follower();
  story.node(leader).set_option("backlog-size", "1mb");
  story.run_ms(500);
  story.crash(behind);
  ScenarioClient client = story.client(leader);
  for (int i = 0; i < 200; ++i)
    EXPECT_EQ(client.ask({"SET", "filler", std::string(60'000, 'f')}), "OK");
  const storage::Lsn last = log_of(story, leader).last().lsn;
  EXPECT_GT(log_of(story, leader).recent().base().lsn.value(), 150u) << "most is only on disk";

  if (during_snapshot) keep_snapshot_thread_busy(story, leader);
  story.start(behind);
  const auto has_more_than = [&](uint64_t lsn) {
    return story.node(behind).loaded() && log_of(story, behind).last().lsn.value() > lsn;
  };
  // Leaves out the time until the nodes have dialled each other.
  EXPECT_TRUE(step_until(
      story, [&] { return has_more_than(20); }, 30 * kSecondUs));
  const int64_t begin_us = story.simulation().world().now_us();
  EXPECT_TRUE(step_until(
      story, [&] { return has_more_than(last.value() - 1); }, 30 * kSecondUs));
  story.expect_well();
  return story.simulation().world().now_us() - begin_us;
}

// Were they read on the snapshot's thread, the 20 slices would take 1.6 s.
TEST(ScenarioCatchUpTest, TheLeadersSnapshotDoesNotSlowItDown) {
  const int64_t usual_us = time_to_catch_up_us(/*during_snapshot=*/false);
  EXPECT_LT(time_to_catch_up_us(/*during_snapshot=*/true), usual_us + usual_us / 2 + 100'000);
}

}  // namespace
}  // namespace kvorum::simulation
