// Hash fields that expire, on a node alone: what replies without time (golden/hash_expiry.txt)
// cannot show.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class HashExpiryTest : public NodeFixture {
 protected:
  using Words = std::vector<std::string>;

  void set_expiring(const std::string& key, int fields) {
    Words words = {"HSETEX", key, "PX", "100", "FIELDS", std::to_string(fields)};
    for (int i = 0; i < fields; ++i) words.insert(words.end(), {std::to_string(i), "1"});
    ASSERT_EQ(run(words), ":1\r\n");
  }
  // Without a command, which would remove those that are due.
  uint64_t stored_fields(std::string_view key, int database = 0) {
    const storage::Entry* entry = node->keyspace().find(database, key);
    return entry == nullptr ? 0 : entry->elements(node->keyspace().hash_seed()).size();
  }
  // The reply, and what the hash holds afterwards.
  std::string outcome(const Words& command, bool other_field, int due_fields) {
    run({"FLUSHALL"});
    run({"RPUSH", "list", "h"});
    if (other_field) run({"HSET", "h", "stays", "v"});
    if (due_fields > 0) set_expiring("h", due_fields);
    if (command[0] != "SORT") run({"DEL", "list"});
    advance_ms(100);
    const std::string reply = run(command);
    return reply + run({"HGETALL", "h"}) + run({"HTTL", "h", "FIELDS", "1", "0"});
  }
};

// Without a limit, five keys of 500 MB would make a record that no leader survives.
TEST_F(HashExpiryTest, ARecordThatRemovesFieldsEndsAtItsLimit) {
  set_option("max-record-bytes", "1mb");
  for (char name = 'a'; name < 'f'; ++name) set_expiring(std::string(400'000, name), 1);
  advance_ms(100);
  node->keys().expiry().expire_some();
  EXPECT_EQ(node->keyspace().size(0), 2u);
}

TEST_F(HashExpiryTest, ASliceRemovesFewerFieldsIfTheyAreLong) {
  run({"HSET", "h", "stays", "v"});
  for (int i = 0; i < 20; ++i) {
    run({"HSETEX", "h", "PX", "100", "FIELDS", "1", std::to_string(i), std::string(200'000, 'v')});
  }
  advance_ms(100);
  EXPECT_TRUE(node->keys().expiry().expire_some());
  EXPECT_GT(stored_fields("h"), 10u);
}

// HLEN counted them in Dragonfly (issue 3598).
TEST_F(HashExpiryTest, EveryCommandAnswersAsIfDueFieldsHadNeverBeenThere) {
  const std::vector<Words> commands = {{"HLEN", "h"},
                                       {"HGET", "h", "0"},
                                       {"HKEYS", "h"},
                                       {"HSCAN", "h", "0"},
                                       {"HRANDFIELD", "h", "-9"},
                                       {"HSETNX", "h", "0", "new"},
                                       {"HINCRBY", "h", "0", "5"},
                                       {"HDEL", "h", "0"},
                                       {"HPERSIST", "h", "FIELDS", "1", "0"},
                                       {"HEXPIRE", "h", "9", "FIELDS", "1", "0"},
                                       {"HSETEX", "h", "KEEPTTL", "FIELDS", "1", "0", "new"},
                                       {"SORT", "list", "BY", "nosort", "GET", "*->0"},
                                       {"DUMP", "h"},
                                       {"EXISTS", "h"},
                                       {"TYPE", "h"},
                                       {"DEL", "h"},
                                       {"RENAME", "h", "other"},
                                       {"SETNX", "h", "v"},
                                       {"LPUSH", "h", "v"},
                                       {"KEYS", "*"},
                                       {"SCAN", "0"},
                                       {"RANDOMKEY"}};
  for (const Words& command : commands) {
    for (const bool other_field : {false, true}) {
      const std::string expected = outcome(command, other_field, 0);
      EXPECT_EQ(outcome(command, other_field, 2), expected) << command[0];
      EXPECT_EQ(outcome(command, other_field, 100), expected) << command[0];
    }
  }
}

TEST_F(HashExpiryTest, TimeToLiveIsRoundedUpAndSurvivesARestart) {
  run({"HSET", "h", "f", "v"});
  run({"HEXPIRE", "h", "2", "FIELDS", "1", "f"});
  restart();
  advance_ms(1999);
  EXPECT_EQ(run({"HPTTL", "h", "FIELDS", "1", "f"}), "*1\r\n:1\r\n");
  EXPECT_EQ(run({"HTTL", "h", "FIELDS", "1", "f"}), "*1\r\n:1\r\n");
  tick();
  EXPECT_EQ(stored_fields("h"), 0u);
}

TEST_F(HashExpiryTest, AReadWaitsForOneRecordOfNamesAndTheFieldsNeverComeBack) {
  run({"HSET", "h", "stays", "v"});
  set_expiring("h", 250);
  advance_ms(100);
  Session& second = connect();
  execute(*client, {"HLEN", "h"});
  execute(second, {"HLEN", "h"});
  EXPECT_EQ(take(*client) + take(second), "");
  EXPECT_EQ(node->log().last().lsn.value(), node->log().commit().lsn.value() + 1);
  constexpr size_t kBytesOfNames = 10 * 2 + 90 * 3 + 150 * 4;  // each with its length
  EXPECT_LT(node->log().uncommitted_record_bytes(), 100 + kBytesOfNames);
  settle();
  EXPECT_EQ(take(*client) + take(second), ":1\r\n:1\r\n");
  host.wall_now_us -= 60'000'000;
  restart();
  EXPECT_EQ(run({"HLEN", "h"}), ":1\r\n");
}

TEST_F(HashExpiryTest, FieldsThatNobodyReadsGoInSlices) {
  run({"HSET", "h", "stays", "v"});
  set_expiring("h", 600);
  run({"SWAPDB", "0", "3"});
  EXPECT_THAT(run({"INFO", "keyspace"}), HasSubstr("db3:keys=1,expires=0,avg_ttl=0,subexpiry=1"));
  advance_ms(100);
  EXPECT_TRUE(node->tick()) << "more is due";
  EXPECT_EQ(stored_fields("h", 3), 601u - 256);
  tick();
  tick();
  EXPECT_EQ(stored_fields("h", 3), 1u);
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("expired_subkeys:600\r\n"));
}

TEST_F(HashExpiryTest, AnExpiryKeepsNeitherRecordNorInverseOfTheValue) {
  run({"HSET", "h", "f", std::string(1 << 20, 'v')});
  execute(*client, {"HEXPIRE", "h", "100", "FIELDS", "1", "f"});
  EXPECT_LT(node->log().uncommitted_bytes(), 1000u);
  settle();
  EXPECT_EQ(take(*client), "*1\r\n:1\r\n");
}

TEST_F(HashExpiryTest, ExecFailsOnlyIfAFieldBecomesDueAfterWatch) {
  run({"HSET", "h", "stays", "v"});
  for (const int before_ms : {99, 100}) {
    set_expiring("h", 1);
    advance_ms(before_ms);
    run({"WATCH", "h"});
    advance_ms(1);
    run({"MULTI"});
    EXPECT_EQ(run({"EXEC"}), before_ms == 99 ? "*-1\r\n" : "*0\r\n");
  }
}

}  // namespace
}  // namespace kvorum::server
