#include "tools/ctl/attempts.h"

#include <gtest/gtest.h>

#include <chrono>
#include <utility>

namespace kvorum::ctl {
namespace {

TEST(KeepTryingTest, ARefusalAfterALongWaitIsTriedAgain) {
  const auto available = std::chrono::steady_clock::now() + kShortTimeout + std::chrono::seconds(1);
  absl::Status next = absl::FailedPreconditionError("ERR node 5 is not a member");
  const auto attempt = [&] {
    return std::chrono::steady_clock::now() < available ? absl::UnavailableError("not yet")
                                                        : std::exchange(next, absl::OkStatus());
  };
  EXPECT_EQ(keep_trying(std::chrono::minutes(4), attempt), absl::OkStatus());
}

}  // namespace
}  // namespace kvorum::ctl
