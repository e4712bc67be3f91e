// 2,000 seeds in four parts, so that they can run side by side. The quick run has the first few.
//
//   scripts/simulate --regions --seeds 10000      more of them
//   kvorum_simulator --regions --seed 17 --print  one of them, told
#include <gtest/gtest.h>

#include "tests/simulation/campaign.h"
#include "tests/simulation/regions/region_simulation.h"

namespace kvorum::simulation {
namespace {

constexpr uint64_t kRegionSeedsPerPart = 500;

CampaignResult run_region_seeds(uint64_t first, uint64_t seeds) {
  announce_seed_on_abort();
  CampaignOptions options;
  options.first = first;
  options.seeds = seeds;
  options.simulate = simulate_regions;
  options.flag = "--regions";
  CampaignResult result = run_campaign(options, [](const CampaignResult&) {});
  for (const auto& [seed, what] : result.failures) {
    ADD_FAILURE() << "seed " << seed << ": " << what
                  << "\nreplay: " << replay_command(seed, options.flag);
  }
  return result;
}

class RegionCampaignTest : public testing::TestWithParam<uint64_t> {};

TEST_P(RegionCampaignTest, NoSeedBreaksAPromiseAndEverythingHappens) {
  const CampaignResult result =
      run_region_seeds(1 + GetParam() * kRegionSeedsPerPart, kRegionSeedsPerPart);
  if (HasFailure()) return;
  for (const std::string& name : missed_events(result.met)) {
    ADD_FAILURE() << "no seed has met: " << name;
  }
}

INSTANTIATE_TEST_SUITE_P(Parts, RegionCampaignTest, testing::Range<uint64_t>(0, 4));

TEST(RegionSeedTest, TheFirstSeedsBreakNoPromise) {
  EXPECT_GT(run_region_seeds(1, 8).operations, 1000u);
}

constexpr uint64_t kRareRegionSeeds[] = {
    64260,  // A removed node on a full disk kept links over which it sent nothing.
    65559,  // A rebuild listed a change as refused that its own region had overwritten.
    66488,  // The clocks of removed regions had votes: a machine that was replaced twice had three.
    66307,  // After a full disk the log retired the segment that it was writing.
};

class RareRegionSeedTest : public testing::TestWithParam<uint64_t> {};

TEST_P(RareRegionSeedTest, BreaksNoPromise) {
  EXPECT_GT(run_region_seeds(GetParam(), 1).operations, 0u);
}

INSTANTIATE_TEST_SUITE_P(Seeds, RareRegionSeedTest, testing::ValuesIn(kRareRegionSeeds));

}  // namespace
}  // namespace kvorum::simulation
