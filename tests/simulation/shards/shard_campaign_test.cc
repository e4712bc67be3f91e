// 1,000 seeds in two parts, so that they can run side by side. The quick run has the first few.
//
//   scripts/simulate --shards --seeds 10000      more of them
//   kvorum_simulator --shards --seed 17 --print  one of them, told
#include <gtest/gtest.h>

#include "tests/simulation/campaign.h"
#include "tests/simulation/shards/shard_simulation.h"

namespace kvorum::simulation {
namespace {

constexpr uint64_t kShardSeedsPerPart = 500;

CampaignResult run_shard_seeds(uint64_t first, uint64_t seeds) {
  announce_seed_on_abort();
  const CampaignOptions options{
      .first = first, .seeds = seeds, .simulate = simulate_shards, .flag = "--shards"};
  CampaignResult result = run_campaign(options, [](const CampaignResult&) {});
  for (const auto& [seed, what] : result.failures)
    ADD_FAILURE() << what << "\nreplay: " << replay_command(seed, options.flag);
  return result;
}

class ShardCampaignTest : public testing::TestWithParam<uint64_t> {};

TEST_P(ShardCampaignTest, NoSeedBreaksAPromiseAndEverythingHappens) {
  const CampaignResult result =
      run_shard_seeds(1 + GetParam() * kShardSeedsPerPart, kShardSeedsPerPart);
  EXPECT_EQ(missed_events(result.met), std::vector<std::string>());
}

INSTANTIATE_TEST_SUITE_P(Parts, ShardCampaignTest, testing::Range<uint64_t>(0, 2));

TEST(ShardSeedTest, TheFirstSeedsBreakNoPromise) {
  EXPECT_GT(run_shard_seeds(1, 8).operations, 500u);
}

TEST(ShardSeedTest, APreferredNodeReturnsJustBeforeTheLastChecks) {
  EXPECT_TRUE(run_shard_seeds(9501270, 1).failures.empty());
}

}  // namespace
}  // namespace kvorum::simulation
