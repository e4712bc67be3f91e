#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/keyspace/users_key.h"
#include "tools/print.h"

namespace kvorum::tools {
namespace {

TEST(PrintUsers, ADumpHidesTheHashesOfPasswords) {
  storage::Effect effect{.kind = storage::EffectKind::kChange,
                         .database = storage::kSystemDatabase,
                         .type = storage::ValueType::kHash,
                         .key = storage::kUsersKey,
                         .value = "#2bb80d53"};
  EXPECT_THAT(describe(effect), testing::Not(testing::HasSubstr("2bb80d53")));
  effect.database = 0;  // a client's key of that name
  EXPECT_THAT(describe(effect), testing::HasSubstr("2bb80d53"));
}

}  // namespace
}  // namespace kvorum::tools
