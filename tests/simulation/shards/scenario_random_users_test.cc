// A slot moves back and forth while seeds change the users of either shard, and align them.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>

#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

class RandomUsersStory {
 public:
  struct Counts {
    int refused = 0, moved_to_stricter = 0, aligned = 0;
  };

  RandomUsersStory(uint64_t seed, Counts& counts) : random_(seed), counts_(counts) {
    story_.allow_differences(kB);
    EXPECT_EQ(story_.ask(kA, "SET bar 1"), "OK");
    EXPECT_EQ(story_.ask(kA, "ACL SETUSER app on >one ~b* +get"), "OK");
    align(kA);
  }

  void change_and_move() {
    change();
    const size_t receiver = owner_ == kA ? kB : kA;
    const bool was_safe = is_as_strict(receiver, owner_), was_aligned = aligned_;
    EXPECT_EQ(story_.ask(owner_, story_.command(receiver)), "OK");
    story_.run_ms(random_.between(0, 40));
    // This change may come before or after the move's last check of the users.
    if (random_.one_in(3)) change();
    if (random_.one_in(6)) {
      story_.fail_over(any_site());
      story_.run_ms(4000);
    }
    const std::string outcome = story_.outcome(owner_);
    if (story_.at_leader(receiver).ask("GET bar") != "1") {
      EXPECT_FALSE(was_aligned && aligned_) << outcome;
      EXPECT_THAT(outcome, HasSubstr("the user"));
      EXPECT_EQ(story_.at_leader(owner_).ask("GET bar"), "1");
      ++counts_.refused;
      return;
    }
    EXPECT_TRUE(was_safe || is_as_strict(receiver, owner_)) << "a key moved to weaker protection";
    if (!is_as_strict(owner_, receiver)) ++counts_.moved_to_stricter;
    // Only the sender's option skips the check of a move. Either one's keeps the users apart.
    story_.allow_differences(owner_);
    story_.allow_differences(receiver, false);
    owner_ = receiver;
  }

 private:
  size_t any_site() { return random_.one_in(2) ? kA : kB; }

  void change() {
    static constexpr std::array kEdits = {"SETUSER app on",
                                          "SETUSER app off",
                                          "SETUSER app >two",
                                          "SETUSER app nopass",
                                          "SETUSER app resetpass >one",
                                          "SETUSER app resetkeys ~*",
                                          "SETUSER app resetkeys ~b*",
                                          "SETUSER app +set",
                                          "SETUSER app -set",
                                          "SETUSER app -get",
                                          "SETUSER app +get",
                                          "SETUSER guest reset on nopass ~* +get",
                                          "DELUSER guest"};
    const size_t site = any_site();
    if (random_.one_in(3)) {
      ++counts_.aligned;
      return align(site);
    }
    EXPECT_THAT(story_.ask(site, base::concat("ACL ", random_.pick(kEdits))),
                testing::AnyOf("OK", "0", "1"));
    aligned_ = false;
  }

  void align(size_t site) {
    const std::set<std::string> before = allowed_at(site);
    EXPECT_EQ(story_.ask(site, "SHARD ALIGN"), "OK");
    for (const size_t each : {kA, kB}) EXPECT_EQ(allowed_at(each), before);
    aligned_ = true;
  }

  // Found by logging in, so that it does not depend on the server's comparison of rules.
  std::set<std::string> allowed_at(size_t site) {
    std::set<std::string> allowed;
    RegionClient visitor = story_.at_leader(site), admin = story_.at_leader(site);
    for (const char* user : {"app", "guest"}) {
      for (const char* password : {"one", "two", "any"}) {
        const std::string login = base::concat("AUTH ", user, " ", password);
        if (visitor.ask(login) != "OK") continue;
        allowed.insert(login);
        for (const char* command : {"GET bar", "GET foo", "SET bar 1"}) {
          if (admin.ask(base::concat("ACL DRYRUN ", user, " ", command)) == "OK")
            allowed.insert(base::concat(login, ", ", command));
        }
      }
    }
    return allowed;
  }

  bool is_as_strict(size_t site, size_t model) {
    const std::set<std::string> limit = allowed_at(model);
    return std::ranges::includes(limit, allowed_at(site));
  }

  MoveScenario story_{std::vector<int>{3, 3}};
  Random random_;
  Counts& counts_;
  size_t owner_ = kA;
  bool aligned_ = false;  // no user has changed since the last SHARD ALIGN
};

TEST(ShardRandomUsersTest, NoKeyMovesToAShardThatAllowsWhatTheSenderRefuses) {
  RandomUsersStory::Counts counts;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    RandomUsersStory story(seed, counts);
    for (int step = 0; step < 15 && !HasFailure(); ++step) {
      SCOPED_TRACE(base::concat("seed ", seed, ", step ", step));
      story.change_and_move();
    }
  }
  EXPECT_GT(counts.refused, 0);
  EXPECT_GT(counts.moved_to_stricter, 0);
  EXPECT_GT(counts.aligned, 0);
}

}  // namespace
}  // namespace kvorum::simulation
