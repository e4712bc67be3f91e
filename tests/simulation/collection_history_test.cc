// Tests of the checker itself: answers that fit a log, and answers that fit none.
#include "tests/simulation/collection_history.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>

#include "storage/keyspace/effect.h"
#include "storage/values/collection.h"

namespace kvorum::simulation {
namespace {

using storage::ValueType;
using testing::HasSubstr;

class CollectionHistoryTest : public testing::Test {
 protected:
  // The next record: elements are put into the set, or taken out.
  void commit(bool put, std::initializer_list<std::string_view> elements) {
    std::string change;
    put ? storage::begin_put(change) : storage::begin_take(change);
    for (const std::string_view element : elements) {
      storage::append_row({.name = element}, storage::RowTail::kNothing, change);
    }
    storage::Effect effect;
    effect.kind = storage::EffectKind::kChange;
    effect.type = ValueType::kSet;
    effect.key = "type:set:a";
    effect.value = change;
    std::string payload;
    storage::encode_effect(effect, payload);
    ASSERT_EQ(model_.apply(payload), "");
  }
  void ask(std::vector<std::string> words) {
    const CommandModel* model = kSetModel.commands.data();
    while (!model->pattern.starts_with(words[0])) ++model;
    words.insert(words.begin() + 1, "type:set:a");
    asked_ = &history_.ask({&kSetModel, model, keys_of(kSetModel), words}, model_.last());
  }
  // Whether the answer fits the log.
  bool answer(const std::string& text) {
    asked_->outcome = Outcome::kOk;
    asked_->answer = text;
    asked_->answered_at = model_.last();
    return history_.find(model_, *asked_, asked_->asked_at).has_value();
  }
  std::string verdict() const { return history_.judge(model_); }

  CommittedModel model_;
  CollectionHistory history_;
  AskedCollection* asked_ = nullptr;
};

TEST_F(CollectionHistoryTest, AcceptsWhatTheLogSays) {
  ask({"SADD", "a", "b"});
  commit(true, {"a", "b"});
  EXPECT_TRUE(answer("2"));
  ask({"SADD", "b"});
  EXPECT_TRUE(answer("0"));
  ask({"SPOP"});
  commit(false, {"b"});
  EXPECT_TRUE(answer("b"));
  ask({"SMEMBERS"});
  EXPECT_TRUE(answer("a"));
  EXPECT_EQ(verdict(), "");
}

TEST_F(CollectionHistoryTest, RefusesAReadOfAnEarlierState) {
  ask({"SADD", "a"});
  commit(true, {"a"});
  EXPECT_TRUE(answer("1"));
  ask({"SCARD"});
  EXPECT_FALSE(answer("0"));
}

TEST_F(CollectionHistoryTest, RefusesTwoPopsOfWhatWentOnce) {
  ask({"SADD", "a", "b"});
  commit(true, {"a", "b"});
  EXPECT_TRUE(answer("2"));
  ask({"SPOP"});
  AskedCollection& first = *asked_;
  ask({"SPOP"});
  commit(false, {"a"});
  EXPECT_TRUE(answer("a"));
  EXPECT_EQ(verdict(), "") << "the other one may never have been executed";
  asked_ = &first;
  EXPECT_TRUE(answer("a"));
  EXPECT_THAT(verdict(), HasSubstr("no record of its own"));
}

TEST_F(CollectionHistoryTest, RefusesAPopThatWasExecutedTwice) {
  ask({"SADD", "a", "b"});
  commit(true, {"a", "b"});
  EXPECT_TRUE(answer("2"));
  ask({"SPOP"});
  commit(false, {"a"});
  commit(false, {"b"});
  EXPECT_TRUE(answer("a"));
  EXPECT_THAT(verdict(), HasSubstr("lsn 3 changes"));
}

TEST_F(CollectionHistoryTest, RefusesAChangeByACommandThatWasRefused) {
  ask({"SADD", "a"});
  commit(true, {"a"});
  EXPECT_EQ(verdict(), "");
  asked_->outcome = Outcome::kRefused;
  EXPECT_THAT(verdict(), HasSubstr("lsn 1 changes"));
}

}  // namespace
}  // namespace kvorum::simulation
