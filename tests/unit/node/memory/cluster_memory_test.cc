// Which default of maxmemory follows from the members' limits.
#include "server/cluster/settings/cluster_memory.h"

#include <gtest/gtest.h>

#include <vector>

#include "server/engine/options/memory_limit.h"

namespace kvorum::server {
namespace {

uint64_t agreed_by(const std::vector<std::optional<uint64_t>>& voters, uint64_t present,
                   uint64_t data_bytes = 0) {
  std::vector<MemberFit> members;
  members.reserve(voters.size());
  for (const auto& bytes : voters) members.push_back({true, bytes});
  return agreed_maxmemory(members, present, data_bytes);
}

TEST(AgreedMaxmemory, RisesOnlyWhenAllCanBearIt) {
  EXPECT_EQ(agreed_by({90, 90, 40}, 40), 40u);
  EXPECT_EQ(agreed_by({90, 90, std::nullopt}, 40), 40u);
  EXPECT_EQ(agreed_by({90, kUnlimitedMemory, 80}, 40), 80u);
  EXPECT_EQ(agreed_maxmemory(std::vector<MemberFit>{{true, 90}, {false, 50}}, 40, 0), 50u);
}

TEST(AgreedMaxmemory, FallsOnlyWithAMajorityOfTheVoters) {
  EXPECT_EQ(agreed_by({90, 90, 40}, 90), 90u);
  EXPECT_EQ(agreed_by({90, 40}, 90), 90u);
  EXPECT_EQ(agreed_by({std::nullopt, std::nullopt, 40}, 90), 90u);
  EXPECT_EQ(agreed_by({90, 50, 40}, 90, 90), 50u);
  EXPECT_EQ(agreed_by({40}, 90, 90), 40u);
  EXPECT_EQ(agreed_maxmemory(std::vector<MemberFit>{{true, 90}, {false, 9}, {false, 9}}, 90, 0),
            90u);
}

TEST(AgreedMaxmemory, BeginsWithTheSmallestLimitIfTheDataFitsIt) {
  EXPECT_EQ(agreed_by({90, 90, 40}, kUnlimitedMemory, 30), 40u);
  EXPECT_EQ(agreed_by({90, 90, 40}, kUnlimitedMemory, 42), 40u);
  EXPECT_EQ(agreed_maxmemory(std::vector<MemberFit>{{true, 90}, {false, 9}}, kUnlimitedMemory, 0),
            90u);
  EXPECT_EQ(agreed_by({90, 90, 40}, kUnlimitedMemory, 60), 90u);
  EXPECT_EQ(agreed_by({kUnlimitedMemory, kUnlimitedMemory, 40}, kUnlimitedMemory, 0),
            kUnlimitedMemory);
}

TEST(AgreedMaxmemory, ARegionKeepsTheSmallerShareUnlessThatCostsKeys) {
  const auto of_region = [](uint64_t third_limit, uint64_t present, uint64_t data_bytes) {
    const std::vector<MemberFit> usual{{true, 750}, {true, 750}, {true, third_limit * 3 / 4}};
    const std::vector<MemberFit> smaller{{true, 400}, {true, 400}, {true, third_limit * 2 / 5}};
    return maxmemory_of_region(usual, smaller, present, data_bytes);
  };
  EXPECT_EQ(of_region(1000, 750, 300), 400u);
  EXPECT_EQ(of_region(1000, 750, 600), 750u);
  EXPECT_EQ(of_region(1000, 400, 600), 750u) << "it has taken over another region's databases";
  EXPECT_EQ(of_region(1000, 500, 490), 500u);
  EXPECT_EQ(of_region(800, 400, 390), 400u) << "one small node does not raise it";
}

TEST(AgreedMaxmemory, TheSmallerShareTellsTheLeastMemoryBehindIt) {
  EXPECT_EQ(maxmemory_fitting_twice(992 << 20), 396u << 20);
  for (uint64_t usable = 0; usable < uint64_t{1} << 40; usable = usable * 9 / 8 + (64 << 20)) {
    const uint64_t told = maxmemory_fitting_twice(usable);
    EXPECT_EQ(maxmemory_fitting_twice(least_usable_memory_for(told)), told);
    EXPECT_LE(least_usable_memory_for(told), usable);
  }
}

}  // namespace
}  // namespace kvorum::server
