// Sorted sets with long members, against a map.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "storage/values/collection.h"
#include "tests/support/random.h"

namespace kvorum::storage {
namespace {

class LongNamesTest : public testing::Test {
 protected:
  using Scores = std::map<std::string, double>;

  void put(const std::string& name, double score) {
    std::string change;
    begin_put(change);
    append_row({.name = name, .score = score}, RowTail::kScore, change);
    set_->change(change, nullptr);
    model_[name] = score;
  }
  void take(const std::string& name) {
    std::string change;
    begin_take(change);
    append_row({.name = name}, RowTail::kNothing, change);
    set_->change(change, nullptr);
    model_.erase(name);
  }
  // Short and long ones sort between each other, and many are a prefix of another.
  std::string draw_name() {
    std::string name;
    for (uint64_t parts = random_.below(7); parts > 0; --parts) {
      name.append(12, static_cast<char>(0x7e + random_.below(3)));
    }
    return name;
  }
  void expect_members(const Collection& set, const Scores& model) {
    for (const auto& [name, score] : model) {
      const Elements::Place place = set.by_name().find(name);
      ASSERT_FALSE(place.at_end());
      ASSERT_EQ(place.row().name, name);
      ASSERT_EQ(place.row().score, score);
    }
    Scores scanned;
    uint64_t cursor = 0;
    do {
      const size_t count = 1 + random_.below(9), before = scanned.size();
      cursor = set.by_name().scan(cursor, count, [&](const Row& row) {
        EXPECT_TRUE(scanned.emplace(row.name, row.score).second);
      });
      EXPECT_TRUE(cursor == 0 || scanned.size() >= before + count);
      EXPECT_LE(scanned.size(), before + 2 * count);
    } while (cursor != 0);
    EXPECT_EQ(scanned, model);
  }

  simulation::Random random_{1};
  Collection::Reference set_ = Collection::create(ValueType::kSortedSet, 7, {});
  Scores model_;
};

TEST_F(LongNamesTest, MembersWithEqualScoresAreFoundAndScannedAfterAnyChange) {
  constexpr double kScores[] = {0.0, -0.0, 1, 2.5};
  for (int round = 0; round < 300; ++round) {
    const LargeValue::Reference copy = set_->clone();
    const Scores copied = model_;
    const bool shrinks = round / 30 % 2 == 1;
    for (int i = 0; i < 30; ++i) {
      const std::string name = draw_name();
      ASSERT_EQ(set_->by_name().find(name).at_end(), !model_.contains(name));
      if (!model_.empty() && random_.one_in(5) != shrinks) {
        const auto rank = static_cast<ptrdiff_t>(random_.below(model_.size()));
        take(std::string(std::next(model_.begin(), rank)->first));
      } else {
        put(name, kScores[random_.below(4)]);
      }
    }
    expect_members(*set_, model_);
    expect_members(static_cast<const Collection&>(*copy), copied);
    ASSERT_FALSE(HasFailure()) << round;
  }
}

TEST_F(LongNamesTest, DelayedJobsTakeNoMoreMemoryThanInRedis) {
  for (const auto& [length, in_redis] : {std::pair{300u, 428u}, {600u, 716u}, {1500u, 1835u}}) {
    for (const uint64_t scores : {1, 1'000'000}) {
      set_ = Collection::create(ValueType::kSortedSet, 7, {});
      for (int i = 0; i < 5000; ++i) {
        std::string job = std::to_string(random_.next());
        job.resize(length, 'j');
        put(job, static_cast<double>(random_.below(scores)));
      }
      EXPECT_LE(set_->memory_bytes() / set_->size(), in_redis) << scores;
    }
  }
}

}  // namespace
}  // namespace kvorum::storage
