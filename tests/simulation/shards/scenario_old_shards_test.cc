// Shards whose program or format version is too old. The tests play their messages.
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "tests/simulation/regions/recorded_channel.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

constexpr char kRemedyForOldShard[] = "upgrade it to 0.7.0 or later, and send it MEMBER UPGRADE";

// Gives a's leader a link that brings b's status, and then the message.
std::shared_ptr<RecordedChannel> play_old_b(MoveScenario& story, const std::string& message) {
  const storage::ShardMap map = *shard_map_at(story.node(kB));
  const std::string status =
      server::shard_link::encode(server::shard_link::Status{map.shards[map.self], map});
  const auto channel = std::make_shared<RecordedChannel>();
  story.node(kA).post([&] {
    server::ShardLeader& leader = *shards_of(*story.node(kA).node()).leader();
    leader.links().add(channel);
    leader.received(*channel, status);
    leader.received(*channel, message);
  });
  story.run_ms(100);
  return channel;
}

TEST(OldShardTest, AnOldProgramIsRefusedUntilItIsUpgraded) {
  MoveScenario story({1, 1});
  story.isolate(kB);
  story.run_ms(5000);
  const std::string figures_without_digests("\2\0\0\0\0", 5);
  EXPECT_TRUE(play_old_b(story, figures_without_digests)->closed);
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr(kRemedyForOldShard));

  story.reconnect();
  story.run_ms(15'000);
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), testing::Not(HasSubstr(kRemedyForOldShard)));
  EXPECT_EQ(story.move(), MoveScenario::kSuccess);
}

TEST(OldShardTest, AReleaseThatCannotSearchIsNamed) {
  MoveScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "FT.CREATE i SCHEMA n NUMERIC"), "OK");
  server::shard_link::Figures figures =
      shards_of(*story.node(kA).node()).leader()->links().all().front().figures;
  figures.settings.back().clear();  // the digest of the indexes
  story.isolate(kB);
  story.run_ms(5000);
  RegionClient client = story.at_leader(kA);
  client.send(words_of("FT.SEARCH i *"));
  for (int i = 0; i < 50; ++i) play_old_b(story, server::shard_link::encode(figures));
  EXPECT_EQ(client.answer(),
            "-CLUSTERDOWN The shard of node-21:7000 does not answer: its release cannot search "
            "across shards");
}

TEST(OldShardTest, AMoveFromAnOldFormatIsRefusedButMayBeTriedAgain) {
  namespace wire = server::shard_link;
  MoveScenario story({1, 1});
  const wire::MoveBegin begin{.attempt = 1, .needs = {.version = 15, .shortest_numbers = true}};
  const auto channel = play_old_b(story, wire::encode(begin));
  std::vector<storage::MoveFailure> failures;
  for (const std::string& bytes : channel->sent) {
    const wire::Message message = *wire::decode(bytes);
    if (const auto* const refusal = std::get_if<wire::MoveRefusal>(&message))
      failures.push_back(refusal->failure);
  }
  ASSERT_EQ(failures.size(), 1u);
  EXPECT_EQ(failures[0].reason,
            base::concat("the sender has format version 15: ", kRemedyForOldShard));
  EXPECT_FALSE(failures[0].is_final);
}

}  // namespace
}  // namespace kvorum::simulation
