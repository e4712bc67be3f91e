// Removals that are logged without their elements agree with those that name them: in the data,
// after an undo, after a restart, and in the commands of the change stream.
#include "base/random_numbers.h"
#include "storage/changes/effect_commands.h"
#include "storage/values/collection.h"
#include "storage/values/range_changes.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

class LongRemovalTest : public ScriptedFixture,
                        public testing::WithParamInterface<uint64_t>,
                        public storage::ChangeSink {
 protected:
  using Line = std::vector<std::string>;

  void add(const storage::Change& change) override {
    commands_.emplace_back(change.command.begin(), change.command.end());
  }
  bool is_server() const override { return for_server_; }
  static Line with_key(Line line, const std::string& key) {
    *std::ranges::find(line, "k") = key;
    return line;
  }
  // Removes from a copy by names, and from the key `k` in a record that has no room for names.
  void compare(const Line& removal, const Line& read) {
    const storage::Digest before = node->keyspace().digest();
    const std::string contents = run(read);
    node->keys().changes().set_max_record_bytes(record_bytes_);
    run({"CLIENT", "ROLLBACK", "ON"});
    for (const Line& line : {Line{"MULTI"}, removal, Line{"INCRBY", "n", "x"}}) run(line);
    ASSERT_TRUE(run({"EXEC"}).starts_with("-EXECABORT Transaction rolled back"));
    ASSERT_EQ(node->keyspace().digest(), before);
    ASSERT_EQ(run(read), contents);

    run({"COPY", "k", "named", "REPLACE"});
    run({"COPY", "k", "replayed", "REPLACE"});
    node->log().show_sealed_effects([this](std::string_view effects) {
      for (storage::Effect effect; storage::decode_effect(effects, effect);)
        storage::EffectCommands(*this).add(effect);
    });
    const std::string reply = run(removal);
    node->log().show_sealed_effects(nullptr);
    node->keys().changes().set_max_record_bytes(kMaxTransactionBytes);
    EXPECT_EQ(run(with_key(removal, "named")), reply);
    for (const Line& line : std::exchange(commands_, {})) run(with_key(line, "replayed"));
    const std::string expected = run(with_key(read, "named"));
    EXPECT_EQ(run(read), expected) << removal[0];
    EXPECT_EQ(run(with_key(read, "replayed")), expected) << removal[0];
  }
  void expect_restart_to_keep_all() {
    const storage::Digest digest = node->keyspace().digest();
    restart();
    EXPECT_EQ(node->keyspace().digest(), digest);
  }
  std::string number_below(uint64_t bound) { return std::to_string(random_.below(bound)); }

  base::RandomNumbers random_{GetParam()};
  std::vector<Line> commands_;
  bool for_server_ = false;
  size_t record_bytes_ = 200;
};

TEST_P(LongRemovalTest, RangesOfSortedSets) {
  for (int round = 0; round < 30; ++round) {
    run({"DEL", "k"});
    // In its entry, in one leaf or in many; with short members and long ones.
    const uint64_t size = 1 + random_.below(uint64_t{4} << random_.below(9));
    const uint64_t longest = 1 + random_.below(100);
    Line add = {"ZADD", "k"};
    for (uint64_t i = 0; i < size; ++i) {
      add.push_back(number_below(size));
      add.push_back(base::concat(i, std::string(random_.below(longest), 'm')));
    }
    run(add);
    const Line removals[] = {
        {"ZREMRANGEBYRANK", "k", number_below(size / 2 + 1), number_below(size)},
        {"ZREMRANGEBYSCORE", "k", "-inf", number_below(2 * size)},
        {"ZPOPMIN", "k", number_below(2 * size)},
        {"ZPOPMAX", "k", number_below(size)}};
    compare(removals[random_.below(4)], {"ZRANGE", "k", "0", "-1", "WITHSCORES"});
    for (size_t i = 3; i < add.size(); i += 2)
      ASSERT_EQ(run({"ZRANK", "k", add[i]}), run({"ZRANK", "named", add[i]}));
  }
  expect_restart_to_keep_all();
}

TEST_P(LongRemovalTest, EqualElementsOfLists) {
  for (const char* count : {"0", "16000", "-16000"}) {
    run({"DEL", "k"});
    Line push = {"RPUSH", "k"};
    for (int i = 0; i < 60'000; ++i) push.push_back(random_.below(3) == 0 ? "" : number_below(3));
    run(push);
    compare({"LREM", "k", count, count[0] == '0' ? "1" : ""}, {"LRANGE", "k", "0", "-1"});
  }
  expect_restart_to_keep_all();
}

TEST_P(LongRemovalTest, PendingEntriesOfStreams) {
  record_bytes_ = 800;
  for (int round = 0; round < 24; ++round) {
    for_server_ = round % 2 == 0;
    run({"DEL", "k"});
    const uint64_t size = 1 + random_.below(600);
    for (const char* group : {"g", "h"}) run({"XGROUP", "CREATE", "k", group, "0", "MKSTREAM"});
    for (uint64_t id = 1; id <= size; ++id) {
      run({"XADD", "k", std::to_string(id), "f", "v"});
      run({"XREADGROUP", "GROUP", "g", number_below(2), "STREAMS", "k", ">"});
    }
    run({"XREADGROUP", "GROUP", "h", "0", "COUNT", number_below(size), "STREAMS", "k", ">"});
    for (int i = 0; i < 2; ++i) run({"XDEL", "k", number_below(size)});  // these stay pending
    const Line removals[] = {{"XGROUP", "DELCONSUMER", "k", "g", "0"},
                             {"XTRIM", "k", "MAXLEN", number_below(size / 3 + 1), "DELREF"},
                             {"XTRIM", "k", "MINID", number_below(2 * size), "DELREF"}};
    compare(removals[round % 3], {"XINFO", "STREAM", "k", "FULL", "COUNT", "0"});
  }
  expect_restart_to_keep_all();
}

TEST_P(LongRemovalTest, AcknowledgedEntriesBehindPendingOnes) {
  record_bytes_ = 800;
  for (int round = 0; round < 40; ++round) {
    for_server_ = round % 2 == 0;
    run({"DEL", "k"});
    run({"CONFIG", "SET", "stream-node-max-entries", std::to_string(1 + random_.below(100))});
    const uint64_t size = 1 + random_.below(600);
    for (uint64_t id = 1; id <= size; ++id) run({"XADD", "k", std::to_string(id), "f", "v"});
    run({"XGROUP", "CREATE", "k", "g", round % 4 < 2 ? "$" : number_below(size)});
    for (int i = 0; i < 3; ++i) run({"XCLAIM", "k", "g", "c", "0", number_below(size), "FORCE"});
    // Only a server's script can keep the highest deleted ID at 0-0.
    if (round % 8 < 4 || !for_server_) run({"XDEL", "k", std::to_string(1 + random_.below(size))});
    const Line removals[] = {{"XTRIM", "k", "MAXLEN", number_below(size / 3 + 1), "ACKED"},
                             {"XTRIM", "k", "MINID", number_below(2 * size), "ACKED"}};
    compare(removals[random_.below(2)], {"XINFO", "STREAM", "k", "FULL", "COUNT", "0"});
  }
  expect_restart_to_keep_all();
}

TEST(LongRemovalCommandsTest, AReplicaOfARegionGetsLremAfterAnotherChangeOfTheList) {
  struct Replica final : storage::ChangeSink {
    void add(const storage::Change& change) override { names.emplace_back(change.command[0]); }
    bool is_server() const override { return true; }
    std::vector<std::string> names;
  } replica;
  std::string pop, payload;
  storage::begin_exchange(100, 1, pop);
  for (const std::string& change : {pop, storage::encode_equal_elements({5, false, "x"})}) {
    storage::encode_effect({.kind = storage::EffectKind::kChange,
                            .type = storage::ValueType::kList,
                            .key = "l",
                            .value = change},
                           payload);
  }
  storage::RecordView record;
  record.header.kind = storage::RecordKind::kEffects;
  record.payload = payload;
  ASSERT_TRUE(storage::EffectCommands(replica, /*shared=*/1).add(record));
  EXPECT_EQ(replica.names, (std::vector<std::string>{"EVAL", "LREM"}));
}

INSTANTIATE_TEST_SUITE_P(Seeds, LongRemovalTest, testing::Range<uint64_t>(1, 4));

}  // namespace
}  // namespace kvorum::server
