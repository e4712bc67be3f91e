// The judge of scripts, rollback and request ids, on histories made by hand.
#include "tests/simulation/request_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;

class RequestHistoryTest : public testing::Test {
 protected:
  RequestHistoryTest() {
    commit({{kBegunKey, "1"}, {kSignedKey, "0"}, {kEndedKey, "1"}});
    EXPECT_EQ(verdict(), "");
  }
  void commit(const std::map<std::string, std::string>& values) {
    std::string payload;
    for (const auto& [key, value] : values)
      storage::encode_effect({.key = key, .value = value}, payload);
    ASSERT_EQ(model_.apply(payload), "");
  }
  std::string verdict() const { return judge_requests(history_, model_); }

  CommittedModel model_;
  RequestHistory history_ = {
      {.form = AskedRequest::Form::kScript, .answer = "1 1", .answered_at = 1}};
};

TEST_F(RequestHistoryTest, ARequestIsOneWholeRecord) {
  history_[0].fails = true;
  EXPECT_THAT(verdict(), HasSubstr("not whole"));
  history_[0].has_id = true;
  EXPECT_THAT(verdict(), HasSubstr("lacks its id"));
  history_[0].rolls_back = true;
  EXPECT_THAT(verdict(), HasSubstr("not rolled back"));
  commit({{kSignedKey, "0"}});
  EXPECT_THAT(verdict(), HasSubstr("two records"));
  commit({{kBegunKey, "2"}});
  EXPECT_THAT(verdict(), HasSubstr("only a part"));
}

TEST_F(RequestHistoryTest, AnAnswerIsThatOfACommittedRecord) {
  history_[0].answer = "2 2";
  EXPECT_THAT(verdict(), HasSubstr("instead of 1 1"));
  history_[0].answered_at = 0;
  EXPECT_THAT(verdict(), HasSubstr("before the commit"));
  history_[0].answer.reset();
  EXPECT_THAT(verdict(), HasSubstr("refused"));
  history_[0].in_doubt = true;
  EXPECT_EQ(verdict(), "");
  history_.push_back({.answer = "0", .answered_at = 1});
  EXPECT_THAT(verdict(), HasSubstr("no record explains"));
}

TEST_F(RequestHistoryTest, AMessageIsThatOfACommittedRecord) {
  history_[0].heard_at = 0;
  EXPECT_THAT(verdict(), HasSubstr("delivered before the commit"));
  history_[0].heard_at = 1;
  EXPECT_EQ(verdict(), "");
  history_.push_back({.in_doubt = true, .heard_at = 1});
  EXPECT_THAT(verdict(), HasSubstr("no committed record"));
  history_[1].fails = history_[1].rolls_back = true;
  EXPECT_THAT(verdict(), HasSubstr("was rolled back"));
}

TEST_F(RequestHistoryTest, AReadIsNotOlderThanItsQuestion) {
  history_.push_back({.form = AskedRequest::Form::kRead, .answer = "0 nil 0", .answered_at = 1});
  EXPECT_EQ(verdict(), "");
  history_[1].asked_at = 1;
  EXPECT_THAT(verdict(), HasSubstr("no record explains"));
}

}  // namespace
}  // namespace kvorum::simulation
