// Seeds change one user at three shards and exchange its histories, beside a model of the changes.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>

#include "server/shards/exchange/user_history.h"
#include "tests/support/random.h"

namespace kvorum::simulation {
namespace {

struct ShardWithOneUser {
  void set_rules(const std::string& wanted) {
    rules = wanted;
    server::SettingValues users;
    if (!rules.empty()) users["app"] = rules;
    histories.note_changes(users);
  }
  server::UserHistory& history() { return histories.users["app"]; }

  std::string rules;  // empty: the user does not exist
  server::UserHistories histories;
  std::set<int> seen_steps;
};

// Rules never repeat, except that shard 0 deletes the user again and again. So no two shards make
// the same change, and a descendant is a shard that has seen all changes of the other one.
TEST(ShardUserStatesTest, AShardTakesExactlyTheDescendantsOfItsState) {
  int taken = 0;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    Random random(seed);
    std::array<ShardWithOneUser, 3> shards;
    for (int step = 0; step < 40; ++step) {
      ShardWithOneUser& own = shards[random.next() % shards.size()];
      if (random.one_in(5)) {
        const bool deletes = &own == shards.data() && !own.rules.empty() && random.one_in(2);
        own.set_rules(deletes ? std::string() : std::to_string(step));
        own.seen_steps.insert(step);
        continue;
      }
      ShardWithOneUser& other = shards[random.next() % shards.size()];
      if (&other == &own || !other.history().has_changed()) continue;
      const bool descends = other.seen_steps != own.seen_steps &&
                            std::ranges::includes(other.seen_steps, own.seen_steps);
      ASSERT_EQ(own.history().merge(other.history()), descends)
          << "seed " << seed << ", step " << step;
      if (!descends) continue;
      own.rules = other.rules;
      own.seen_steps = other.seen_steps;
      ++taken;
    }
  }
  EXPECT_GT(taken, 0);
}

// A state is named by the step that has made it. Rules never repeat.
struct ShardThatOverrules : ShardWithOneUser {
  void change(int step) {
    set_rules(std::to_string(step));
    left.insert(std::exchange(state, step));
  }
  void follow(const ShardThatOverrules& other) {
    rules = other.rules;
    left.insert(std::exchange(state, other.state));
    left.insert(other.left.begin(), other.left.end());
    overruled.insert(other.overruled.begin(), other.overruled.end());
  }

  int state = -1;
  std::set<int> left, overruled;
};

// It is drawn whether another shard's rules have a login that this one has withdrawn.
TEST(ShardUserStatesTest, AShardAlsoYieldsExactlyToThoseThatOverruleItsState) {
  int yielded = 0;
  for (uint64_t seed = 1; seed <= 500; ++seed) {
    Random random(seed);
    std::array<ShardThatOverrules, 3> shards;
    for (int step = 0; step < 40; ++step) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", step " << step);
      ShardThatOverrules& own = shards[random.next() % shards.size()];
      if (random.one_in(5)) {
        own.change(step);
        continue;
      }
      ShardThatOverrules& other = shards[random.next() % shards.size()];
      if (&other == &own || !other.history().has_changed()) continue;
      const bool descends = other.left.contains(own.state) && !own.left.contains(other.state);
      ASSERT_EQ(own.history().merge(other.history()), descends);
      if (descends) own.follow(other);
      if (own.state == other.state) continue;
      const bool is_overruled = other.overruled.contains(own.state);
      ASSERT_EQ(other.history().overrules(own.history()), is_overruled);
      if (random.one_in(3)) {
        own.history().overrule(other.history());
        if (!own.left.contains(other.state)) own.overruled.insert(other.state);
      } else if (is_overruled) {
        own.history().adopt(other.history());
        own.follow(other);
        ++yielded;
      }
    }
  }
  EXPECT_GT(yielded, 0);
}

}  // namespace
}  // namespace kvorum::simulation
