#include "tests/simulation/memory_limit.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "tests/simulation/campaign.h"

namespace kvorum::simulation {
namespace {

// Seed 8 never returns. It gives up at a gigabyte, in case nothing stops it.
Result allocate_in_seed_8(uint64_t seed, bool /*print*/) {
  if (seed != 8) return {};
  std::vector<std::string> kept;
  while (kept.size() < 1024) kept.emplace_back(size_t{1} << 20, 'x');
  std::_Exit(0);
}

void run_seeds_with_little_memory() {
  CampaignOptions options;
  options.seeds = 10;
  options.simulate = allocate_in_seed_8;
  options.memory_limit_mib = peak_memory_mib() + 32;
  run_campaign(options, [](const CampaignResult&) {});
}

TEST(MemoryLimitDeathTest, ASeedThatKeepsAllocatingIsStoppedAndNamed) {
  EXPECT_EXIT(run_seeds_with_little_memory(), testing::ExitedWithCode(1),
              "failed: seed 8: more than [0-9]+ MiB of memory\nreplay: .* --first 8 ");
}

}  // namespace
}  // namespace kvorum::simulation
