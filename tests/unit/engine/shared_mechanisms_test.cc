#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/host/channel.h"
#include "server/engine/host/time_slice.h"
#include "server/engine/log/pins.h"
#include "tests/support/test_host.h"

namespace kvorum::server {
namespace {

struct ChannelTest : testing::Test, ChannelListener {
  void connected() override { seen.emplace_back("connected"); }
  void received(std::string_view bytes) override {
    error = channel.read_replies(bytes, [this](const resp::Reply& reply) {
      seen.push_back(reply.text);
      if (reply.text == "bye") channel.hang_up();
    });
  }
  void closed(std::string_view reason) override { seen.emplace_back(reason); }

  TestHost host;
  Channel channel{host, LinkKind::kPeer, 1, *this};
  std::vector<std::string> seen;
  std::string error;
};

TEST_F(ChannelTest, RepliesAfterHangingUpAreDropped) {
  channel.dial("a:1");
  host.channels().connected(1);
  host.channels().received(1, "+bye\r\n+late\r\n");
  EXPECT_THAT(seen, testing::ElementsAre("connected", "bye"));
  EXPECT_TRUE(host.connections.empty());
}

TEST_F(ChannelTest, ANewConnectionForgetsTheInputOfTheLastOne) {
  channel.dial("a:1");
  host.channels().received(1, "HTTP/1.1\r\n");
  EXPECT_NE(error, "");
  host.channels().closed(1, "reset");
  EXPECT_FALSE(channel.active());
  channel.dial("a:1");
  host.channels().received(1, "+OK\r\n");
  EXPECT_EQ(error, "");
  EXPECT_THAT(seen, testing::ElementsAre("reset", "OK"));
}

TEST(TurnBudgetTest, BusyTasksShareItEquallyAndGetTheirSlicesBackAfterwards) {
  TestHost host;
  TurnBudget budget(host);
  const auto turn = [&](size_t tasks) {
    budget.begin_turn();
    budget.begin_turn();  // as by a tick
    std::vector<int64_t> spent_us(tasks);
    for (int64_t& each : spent_us) {
      TimeSlice slice(budget, 2000);
      for (each = host.us_per_look; !slice.over_now();) each += host.us_per_look;
    }
    return spent_us;
  };
  turn(64);
  EXPECT_THAT(turn(64), testing::Each(500));
  EXPECT_THAT(turn(16), testing::Each(500));
  EXPECT_THAT(turn(16), testing::Each(2000));
}

TEST(PinsTest, OnlyLivingPinsCountWithTheirPresentValues) {
  Pins<int> pins;
  auto dropped = pins.add(1);
  const auto moved = pins.add(2);
  dropped = nullptr;
  *moved = 3;
  std::vector<int> values;
  pins.for_each([&](int value) { values.push_back(value); });
  EXPECT_THAT(values, testing::ElementsAre(3));
}

}  // namespace
}  // namespace kvorum::server
