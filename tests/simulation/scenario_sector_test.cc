// Members on disks whose physical sectors hold several frames.
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// Its log is written for sectors of 512 bytes, as earlier builds do it.
TEST(ScenarioSectorTest, AMemberDoubtsAnErasedSectorThatHeldSeveralWrites) {
  Scenario story(3);
  story.elect();
  ScenarioClient client = story.client(story.leader());
  for (int i = 0; i < 28; ++i) EXPECT_EQ(client.ask({"SET", "key", "earlier"}), "OK");
  EXPECT_EQ(client.ask({"SET", "key", "the last"}), "OK");
  story.run_ms(100);
  const Endpoint victim = story.follower();
  for (Endpoint id = 1; id <= 3; ++id) story.crash(id);

  SimulatedNode& node = story.node(victim);
  const auto [path, at] = place_in_log(node, "the last");
  const std::string kept = node.disk().contents(path).substr(0, at / 4096 * 4096);
  node.disk().set_contents(path, kept + std::string(4096, '\0'));
  node.disk().set_physical_sector_bytes(4096);
  note_damage(story, node);
  node.start();
  story.run_ms(1000);
  EXPECT_TRUE(replica_of(story, victim).doubtful());
  for (Endpoint id = 1; id <= 3; ++id) story.node(id).start();
  story.expect_recovery();
  EXPECT_EQ(story.client(victim).ask({"GET", "key"}), "the last");
}

}  // namespace
}  // namespace kvorum::simulation
