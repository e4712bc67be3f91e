#include "tests/simulation/user_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace kvorum::simulation {
namespace {

class UserHistoryTest : public testing::Test {
 protected:
  size_t change(int64_t sent_us, int64_t answered_us, bool deletes = false, int user = 0) {
    const size_t id = history_.sent(user, deletes, sent_us);
    history_.answered(id, answered_us);
    return id;
  }
  std::string use(UserHistory::Login login, size_t right, int64_t sent_us) const {
    return history_.judge_use(login, right, sent_us, {100, 100});
  }

  UserHistory history_;
};

TEST_F(UserHistoryTest, RightAndPasswordEndWithTheGrace) {
  const size_t first = change(0, 10), second = change(20, 30);
  EXPECT_EQ(use({first, 15}, first, 130), "");
  EXPECT_THAT(use({first, 15}, first, 131), testing::HasSubstr("right 0 is used 101 us after"));
  EXPECT_EQ(use({first, 130}, second, 900), "");
  EXPECT_THAT(use({first, 131}, second, 900), testing::HasSubstr("password 0"));
}

TEST_F(UserHistoryTest, SessionEndsWithItsUser) {
  const size_t first = change(0, 10);
  change(20, 30, /*deletes=*/true);
  const size_t again = change(40, 50);
  EXPECT_THAT(use({first, 15}, again, 200), testing::HasSubstr("deleted"));
  EXPECT_EQ(use({again, 60}, again, 200), "");
}

TEST_F(UserHistoryTest, UnansweredChangeMayComeAtAnyTime) {
  const size_t open = history_.sent(0, /*deletes=*/false, 0), later = change(20, 30);
  EXPECT_EQ(use({open, 900}, open, 900), "");
  EXPECT_FALSE(history_.has_held_since(later, 900));
}

TEST_F(UserHistoryTest, GrantHoldsFromItsAnswerUntilTheNextChangeIsSent) {
  const size_t first = change(0, 10);
  change(20, 30, /*deletes=*/false, /*user=*/1);
  EXPECT_FALSE(history_.has_held_since(first, 9));
  EXPECT_TRUE(history_.has_held_since(first, 11));
  history_.sent(0, /*deletes=*/false, 40);
  EXPECT_FALSE(history_.has_held_since(first, 11));
}

}  // namespace
}  // namespace kvorum::simulation
