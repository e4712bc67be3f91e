#include "server/shell/lane.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

namespace kvorum::server {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class LaneTest : public testing::Test {
 protected:
  LaneTest() {
    EXPECT_EQ(uv_loop_init(&loop_), 0);
    lane_ = std::make_unique<LaneThread>(&loop_, "test");
  }
  ~LaneTest() override {
    lane_->close();
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  // When it is done, `done_` gets its name and the thread that it ran on.
  void run_short(const std::string& name, uint64_t takes_ns = 0) {
    const auto thread = std::make_shared<std::thread::id>();
    lane_->run_short(
        [=] {
          *thread = std::this_thread::get_id();
          for (const uint64_t begin_ns = uv_hrtime(); uv_hrtime() - begin_ns < takes_ns;) {
          }
        },
        [this, name, thread] {
          done_.push_back(name + (*thread == std::this_thread::get_id() ? " here" : " there"));
        });
  }
  void await(size_t jobs) {
    while (done_.size() < jobs) uv_run(&loop_, UV_RUN_ONCE);
  }

  uv_loop_t loop_{};
  std::unique_ptr<LaneThread> lane_;
  std::vector<std::string> done_;
};

TEST_F(LaneTest, AShortJobRunsAtOnceAndIsDoneLater) {
  run_short("a");
  EXPECT_THAT(done_, IsEmpty());
  EXPECT_TRUE(lane_->finish_short());
  EXPECT_THAT(done_, ElementsAre("a here"));
  EXPECT_FALSE(lane_->finish_short());
}

TEST_F(LaneTest, AShortJobOvertakesNoOther) {
  run_short("a");
  lane_->run([] {}, [this] { done_.emplace_back("b"); });
  run_short("c");
  await(3);
  EXPECT_THAT(done_, ElementsAre("a here", "b", "c there"));
}

TEST_F(LaneTest, AfterASlowOneShortJobsGoToTheThread) {
  run_short("a", 100'000'000);  // holds them there for ten seconds
  EXPECT_TRUE(lane_->finish_short());
  run_short("b");
  await(2);
  EXPECT_THAT(done_, ElementsAre("a here", "b there"));
}

}  // namespace
}  // namespace kvorum::server
