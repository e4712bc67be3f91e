// What a node holds in memory stays bounded when its disk is slower than the clients.
#include <gtest/gtest.h>

#include <string>

#include "storage/log/wal.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// The followers commit each write. The long timeout keeps the leader from handing over.
TEST(ScenarioMemoryTest, WritesWaitForALeadersDiskThatIsFarBehind) {
  Scenario story(3, [](Parameters& parameters) { parameters.election_timeout_ms = 5000; });
  story.run_ms(20'000);
  story.elect();
  const Endpoint leader = story.leader();
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"CONFIG", "SET", "max-uncommitted-bytes", "1mb"}), "OK");
  story.node(leader).stick_disk(story.simulation().world().now_us() + 3 * kSecondUs);
  constexpr int kWrites = 40;
  const std::string value(100'000, 'v');
  for (int i = 0; i < kWrites; ++i) client.send({"SET", "key", value});
  story.run_ms(2500);
  const size_t queued = log_of(story, leader).wal().queued_bytes();
  EXPECT_GT(queued, 1u << 20);
  EXPECT_LT(queued, (1u << 20) + 2 * value.size());
  for (int i = 0; i < kWrites; ++i) ASSERT_EQ(client.answer(), "OK");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
