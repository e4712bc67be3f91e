// 1,000 seeds in four parts, so that they can run side by side. The quick run has the first.
//
//   scripts/simulate --first 1 --seeds 100000     more of them
//   kvorum_simulator --first 17 --seeds 1 --trace one of them, told
#include "tests/simulation/campaign.h"

#include <gtest/gtest.h>

#include <cstdio>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation {
namespace {

constexpr uint64_t kSeedsPerPart = 250;

class CampaignTest : public testing::TestWithParam<uint64_t> {};

TEST_P(CampaignTest, NoSeedBreaksAPromiseAndEveryFaultStrikes) {
  announce_seed_on_abort();
  CampaignOptions options;
  options.first = 1 + GetParam() * kSeedsPerPart;
  options.seeds = kSeedsPerPart;
  const CampaignResult result = run_campaign(options, [](const CampaignResult&) {});
  for (const auto& [seed, what] : result.failures) {
    ADD_FAILURE() << "seed " << seed << ": " << what << "\nreplay: " << replay_command(seed);
  }
  if (HasFailure()) return;
  for (const std::string& name : missed_faults(result.faults)) {
    ADD_FAILURE() << "no seed has met: " << name;
  }
  EXPECT_GT(result.operations, 10'000u);
  std::printf("%.0f times real time, %llu histories undecided\n", result.speed(),
              static_cast<unsigned long long>(result.undecided));
}

INSTANTIATE_TEST_SUITE_P(Parts, CampaignTest, testing::Range<uint64_t>(0, 4));

// For the quick run: too few seeds for every fault to strike.
class FirstSeedsTest : public testing::TestWithParam<uint64_t> {};

TEST_P(FirstSeedsTest, BreakNoPromise) {
  announce_seed_on_abort();
  CampaignOptions options;
  options.first = 1 + 10 * GetParam();
  options.seeds = 10;
  const CampaignResult result = run_campaign(options, [](const CampaignResult&) {});
  for (const auto& [seed, what] : result.failures) {
    ADD_FAILURE() << "seed " << seed << ": " << what << "\nreplay: " << replay_command(seed);
  }
  EXPECT_GT(result.operations, 1'000u);
}

INSTANTIATE_TEST_SUITE_P(Parts, FirstSeedsTest, testing::Range<uint64_t>(0, 4));

// Worlds with rare sequences of events, which have to pass all checkers. For example, an empty node
// catches up on a small disk (615), a follower does not know its restarted leader as a member
// (621012), damage removes a membership (621370), a leader removes itself while a read waits
// (3311146), and a node is killed inside its first write (7400471).
// Each runs without the clients that would change its course of events.
std::vector<Parameters> rare_worlds() {
  std::vector<Parameters> worlds;
  for (const uint64_t seed : {615, 600629, 601441, 601735, 602588, 621012, 621370, 2601912, 3100098,
                              3201160, 3201367, 1225001411, 1232003571}) {
    worlds.emplace_back(Parameters::draw(seed)).change_consumers = 0;
  }
  for (const uint64_t seed : {1307, 1308, 3311146, 6400349, 6402142, 7400471}) {
    worlds.push_back(Parameters::draw(seed));
  }
  for (Parameters& world : worlds) world.archive_interval_s = 0;
  // No log may be damaged while only the leader knows that a change to two voters is committed.
  worlds.push_back(Parameters::draw(8000294));
  for (Parameters& world : worlds) world.independent_writers = false;
  // A stopping leader archives records of its successor, while that one lists the archive.
  worlds.push_back(Parameters::draw(7200208));
  for (Parameters& world : worlds) {
    world.witnesses.clear();
    world.weight(Fault::kWitnessTurned) = 0;
  }
  return worlds;
}

// A pause is cut short by another (599), and the log that a new witness gets would fill its disk
// (966).
TEST(RareWitnessWorldTest, BreaksNoPromise) {
  for (const uint64_t seed : {599, 966})
    EXPECT_EQ(simulate_witnesses(seed, /*print=*/false).failure, "") << seed;
}

class RareWorldTest : public testing::TestWithParam<size_t> {};

TEST_P(RareWorldTest, BreaksNoPromise) {
  const Parameters world = rare_worlds()[GetParam()];
  EXPECT_EQ(Simulation(world, /*print=*/false).run().failure, "") << world.seed;
}

INSTANTIATE_TEST_SUITE_P(Seeds, RareWorldTest, testing::Range<size_t>(0, rare_worlds().size()));

}  // namespace
}  // namespace kvorum::simulation
