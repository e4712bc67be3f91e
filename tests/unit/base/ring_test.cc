#include "base/ring.h"

#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <random>

namespace kvorum::base {
namespace {

TEST(RingTest, RandomChangesDoAsADeque) {
  std::mt19937 random(1);
  Ring<std::unique_ptr<int>> ring;
  std::deque<int> model;
  for (int step = 0; step < 20'000; ++step) {
    const bool grows = step / 500 % 2 == 0;
    if (model.empty() || random() % 10 < (grows ? 6U : 3U)) {
      EXPECT_EQ(*ring.emplace_back(std::make_unique<int>(step)), step);
      model.push_back(step);
    } else if (random() % 4 == 0) {
      ring.pop_back();
      model.pop_back();
    } else {
      ring.pop_front();
      model.pop_front();
    }
    ring.release_above(8);
    ASSERT_EQ(ring.size(), model.size());
    if (model.empty()) continue;
    const size_t index = random() % model.size();
    ASSERT_EQ(*ring.front(), model.front());
    ASSERT_EQ(*ring.back(), model.back());
    ASSERT_EQ(*ring[index], model[index]);
    ASSERT_EQ(ring.partition_point([&](const auto& item) { return *item < model[index]; }), index);
  }
}

TEST(RingTest, ItemsAreDestroyedWhenTheyLeaveAndWithTheRing) {
  const auto shared = std::make_shared<int>(0);
  {
    Ring<std::shared_ptr<int>> ring;
    for (int i = 0; i < 10; ++i) ring.emplace_back(shared);
    ring.pop_front();
    ring.pop_back();
    EXPECT_EQ(shared.use_count(), 9);
  }
  EXPECT_EQ(shared.use_count(), 1);
}

TEST(RingTest, OnlyALargeEmptyRingIsReleased) {
  Ring<int> ring;
  for (int i = 0; i < 16; ++i) ring.emplace_back(i);
  ring.release_above(0);
  while (!ring.empty()) ring.pop_front();
  ring.release_above(16);
  EXPECT_EQ(ring.capacity(), 16U);
  ring.release_above(15);
  EXPECT_EQ(ring.capacity(), 0U);
}

}  // namespace
}  // namespace kvorum::base
