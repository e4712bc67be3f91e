// Seeds of applications with several connections. The quick run has the first few.
//
//   kvorum_simulator --applications --seeds 10000      more of them
//   kvorum_simulator --applications --seed 17 --print  one of them, told
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/simulation/applications/application_simulation.h"
#include "tests/simulation/campaign.h"

namespace kvorum::simulation::applications {
namespace {

CampaignResult run_application_seeds(const std::string& names, uint64_t seeds) {
  announce_seed_on_abort();
  CampaignOptions options;
  options.seeds = seeds;
  options.simulate = [focus = Focus::parse(names).value()](uint64_t seed, bool print) {
    return simulate_applications(seed, print, focus);
  };
  options.flag = names.empty() ? "--applications" : "--applications=" + names;
  CampaignResult result = run_campaign(options, [](const CampaignResult&) {});
  for (const auto& [seed, what] : result.failures) {
    ADD_FAILURE() << what << "\nreplay: " << replay_command(seed, options.flag);
  }
  EXPECT_LE(result.undecided, seeds / 100);
  return result;
}

TEST(ApplicationCampaignTest, NoSeedBreaksAPromiseAndEveryFaultStrikes) {
  EXPECT_EQ(missed_events(run_application_seeds("", 1000).met), std::vector<std::string>());
}

TEST(ApplicationSeedTest, ClusterBehavesAsOneRedis) {
  EXPECT_GT(run_application_seeds("", 30).operations, 3000u);
}

// The control: if this fails, suspect the model first.
TEST(ApplicationSeedTest, StandaloneNodeBehavesAsOneRedis) {
  EXPECT_GT(run_application_seeds("standalone", 10).operations, 1000u);
}

TEST(ApplicationSeedTest, LeaderBehavesAsOneRedis) {
  EXPECT_GT(run_application_seeds("at-leader,no-fault", 10).operations, 1000u);
}

TEST(ApplicationSeedTest, UnknownNameIsRefused) {
  EXPECT_FALSE(Focus::parse("counter,earthquake").has_value());
}

TEST(ApplicationSeedTest, AtMostTwoFaultsGoTogether) {
  EXPECT_EQ(Focus::parse("listener,cut-off,restart,witness").value().faults.size(), 2u);
  EXPECT_FALSE(Focus::parse("cut-off,restart,wipe").has_value());
  EXPECT_FALSE(Focus::parse("no-fault,wipe").has_value());
}

}  // namespace
}  // namespace kvorum::simulation::applications
