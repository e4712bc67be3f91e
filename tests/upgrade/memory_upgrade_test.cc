// An upgrade of nodes with memory-limit. A build of version 14 may hold its data twice, so data
// gets its larger share only when no node can go back to that build. Later builds keep their share.
#include <cstdint>
#include <string>

#include "tests/upgrade/upgrade_fixture.h"

namespace kvorum::integration {
namespace {

class MemoryUpgradeTest : public UpgradeFixture {
 protected:
  void expect_maxmemory_mib(long long mib) {
    for (int node = 1; node <= 3; ++node) {
      std::string shown;
      EXPECT_TRUE(eventually([&] {
        shown = cluster_->info(node, "memory", "maxmemory");
        return shown == std::to_string(mib << 20);
      })) << "node "
          << node << ": " << shown;
    }
  }
};

TEST_F(MemoryUpgradeTest, TheShareRisesWithTheFormatVersion) {
  flags_.insert(flags_.end(), {"--memory-limit", "1gb"});
  ASSERT_NO_FATAL_FAILURE(start_earlier());
  const uint64_t version = cluster_->info_number(1, "quorum", "newest_version");
  const long long earlier_mib = version <= 14 ? 396 : 633;
  for (int node = 1; node <= 3; ++node) {
    expect_maxmemory_mib(earlier_mib);
    ASSERT_NO_FATAL_FAILURE(replace(node, KVORUM_SERVER));
    ASSERT_NO_FATAL_FAILURE(make_leader(node));
  }
  expect_maxmemory_mib(earlier_mib);
  EXPECT_EQ(cluster_->ask(1, {"MEMBER", "UPGRADE"}), "OK");
  expect_maxmemory_mib(633);
}

}  // namespace
}  // namespace kvorum::integration
