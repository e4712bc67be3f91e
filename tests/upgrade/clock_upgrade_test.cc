// Clocks that were wrong while the build before is among the nodes: it has to read the records
// that say the time of day, also those of commands that it has forwarded.
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "tests/chaos/wall_clock.h"
#include "tests/upgrade/upgrade_fixture.h"

namespace kvorum::integration {
namespace {

constexpr int64_t kHourMs = 3'600'000;

class ClockUpgradeTest : public UpgradeFixture {
 protected:
  void start_with_clocks() {
    std::vector<Surroundings> surroundings(3);
    for (Surroundings& each : surroundings) {
      clocks_.push_back(std::make_unique<chaos::WallClock>(
          base::concat(directory_.path(), "/clock-", clocks_.size())));
      each.environment = clocks_.back()->environment();
    }
    start_earlier(surroundings);
  }
  // The leader follows the clocks, and so do its replies.
  void set_clocks(int64_t wrong_ms) {
    for (const auto& clock : clocks_) clock->shift(wrong_ms);
    const int64_t then_ms = now_ms() + wrong_ms;
    ASSERT_TRUE(eventually([&] { return std::abs(told_ms() - then_ms) < kHourMs / 2; }))
        << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
  }

  TemporaryDirectory directory_;
  std::vector<std::unique_ptr<chaos::WallClock>> clocks_;

 private:
  static int64_t now_ms() {
    using std::chrono::system_clock;
    return std::chrono::duration_cast<std::chrono::milliseconds>(
               system_clock::now().time_since_epoch())
        .count();
  }
  int64_t told_ms() {
    const std::optional<Reply> time = cluster_->connect(1)->command({"TIME"});
    return base::parse_integer<int64_t>(time->elements[0].text).value_or(0) * 1000;
  }
};

TEST_F(ClockUpgradeTest, TheEarlierBuildFollowsWhenTheTimeGoesBack) {
  ASSERT_NO_FATAL_FAILURE(start_with_clocks());
  ASSERT_NO_FATAL_FAILURE(replace(1, KVORUM_SERVER));
  ASSERT_NO_FATAL_FAILURE(make_leader(1));
  ASSERT_NO_FATAL_FAILURE(set_clocks(kHourMs));
  ASSERT_NO_FATAL_FAILURE(set_clocks(0));
  // What is written from here on has stamps that do not say the time.
  ASSERT_NO_FATAL_FAILURE(expect_progress(1000));
  for (const int node : {2, 3}) {
    ASSERT_TRUE(cluster_->runs(node)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(replace(node, KVORUM_SERVER));
  }
  EXPECT_EQ(cluster_->ask(1, {"MEMBER", "UPGRADE"}), "OK") << cluster_->logs();
  ASSERT_NO_FATAL_FAILURE(expect_progress(1000));
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
}

}  // namespace
}  // namespace kvorum::integration
