// Documents, filters and suggestions that random commands have made come out the same through every
// way in which a value is stored or sent.
#include <map>

#include "base/random_numbers.h"
#include "storage/changes/effect_commands.h"
#include "storage/keyspace/relocation_pass.h"
#include "storage/rdb/dump_payload.h"
#include "storage/regions/content_digest.h"
#include "storage/regions/value_pieces.h"
#include "storage/regions/whole_value.h"
#include "storage/snapshot/snapshot_entry.h"
#include "storage/values/relocation.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

class StoredTypes : public ScriptedFixture,
                    public testing::WithParamInterface<uint64_t>,
                    public storage::ChangeSink {
 protected:
  using Line = std::vector<std::string>;

  // Documents cross the length at which they leave their entry, in both directions.
  Line random_command() {
    const std::string document = base::concat("d", random_.below(3)),
                      filter = base::concat("f", random_.below(3));
    const std::string text = '"' + std::string(random_.below(3000), 'x') + '"';
    const std::string member = base::concat("$.m", random_.below(4));
    const std::string number = std::to_string(random_.below(100'000));
    const std::string words = base::concat("s", random_.below(3));
    const Line all[] = {{"JSON.SET", document, "$", R"({"n":1,"a":[]})", "NX"},
                        {"JSON.SET", document, member, text},
                        {"JSON.DEL", document, random_.below(20) == 0 ? "$" : member},
                        {"JSON.NUMINCRBY", document, "$..n", number},
                        {"JSON.ARRAPPEND", document, "$.a", text, R"({"n":2})"},
                        {"JSON.ARRPOP", document, "$.a", "0"},
                        {"JSON.ARRTRIM", document, "$.a", "1", "3"},
                        {"BF.INSERT", filter, "CAPACITY", "3", "ITEMS", number, text, member},
                        {"BF.LOADCHUNK", filter, std::to_string(3 + random_.below(40)), "\1\2"},
                        {"FT.SUGADD", words, member, number, "PAYLOAD", text},
                        {"FT.SUGADD", words, "Word" + number, "0.1", "INCR"},
                        {"FT.SUGADD", words, member, "0"},
                        {"FT.SUGDEL", words, member},
                        {"DEL", random_.below(10) == 0 ? words : "absent"},
                        {"COPY", words, "s0", "REPLACE"},
                        {"COPY", document, "d0", "REPLACE"},
                        {"COPY", filter, "f0", "REPLACE"},
                        {"EXPIRE", random_.below(2) == 0 ? document : filter, "1000"}};
    return all[random_.below(std::size(all))];
  }

  void SetUp() override {
    check("BF.INSERT long CAPACITY 4000000 ITEMS a b c -> *3 :1 :1 :1");
    check("FT.SUGADD zero a 2 PAYLOAD p -> :1\nFT.SUGADD zero a -2 INCR -> :1");
    check("FT.SUGADD empty a 0 -> :0");
    for (int i = 0; i < 400; ++i) run(random_command());
  }

  static std::map<std::string, uint64_t> contents(const storage::Keyspace& keyspace,
                                                  int database = 0) {
    std::map<std::string, uint64_t> digests;
    keyspace.for_each(database, [&](const storage::Entry& entry) {
      digests[std::string(entry.key())] = content_digest(entry);
    });
    return digests;
  }

  void add(const storage::Change& change) override {
    commands_.emplace_back(change.command.begin(), change.command.end());
  }
  void expect_commands_to_rebuild_all() {
    const auto before = contents(node->keyspace());
    run({"FLUSHALL"});
    for (const Line& line : commands_) ASSERT_NE(run(line)[0], '-') << line[0];
    EXPECT_EQ(contents(node->keyspace()), before);
  }

  base::RandomNumbers random_{GetParam()};
  std::vector<Line> commands_;
};

TEST_P(StoredTypes, UndoRestoresThem) {
  for (int round = 0; round < 20; ++round) {
    const auto before = std::pair(contents(node->keyspace()), node->keyspace().digest());
    run({"MULTI"});
    for (int i = 0; i < 20; ++i) run(random_command());
    set_option("memory-limit", "128mb");
    run({"BF.RESERVE", "too large", "0.01", "100000000"});
    ASSERT_THAT(run({"EXEC"}), testing::HasSubstr("discarded because of: OOM"));
    ASSERT_EQ(std::pair(contents(node->keyspace()), node->keyspace().digest()), before);
    for (int i = 0; i < 10; ++i) run(random_command());
  }
}

TEST_P(StoredTypes, TheLogAndASnapshotKeepThem) {
  const auto before = contents(node->keyspace());
  restart();
  EXPECT_EQ(contents(node->keyspace()), before);
  run({"BGSAVE"});
  for (int i = 0; i < 100; ++i, settle()) tick();
  ASSERT_THAT(run({"INFO", "persistence"}), testing::HasSubstr("rdb_saves:1"));
  restart();
  EXPECT_EQ(contents(node->keyspace()), before);
  node->keyspace().for_each(0, [&](const storage::Entry& entry) {
    std::string bytes;
    EXPECT_EQ(encode_entry(entry, SIZE_MAX, bytes), nullptr);
    std::string_view rest = bytes;
    storage::EncodedEntry encoded;
    ASSERT_TRUE(take_entry(rest, encoded));
    EXPECT_EQ(encoded.hash(node->keyspace().hash_seed()), node->keyspace().entry_digest(entry));
  });
}

TEST_P(StoredTypes, DefragmentingKeepsThem) {
  const auto before = contents(node->keyspace());
  storage::Relocation relocation{.worth_moving = [](const void*) { return true; }};
  for (storage::RelocationPass pass;
       pass.step(node->keyspace(), storage::Hlc::max(), relocation);) {
  }
  EXPECT_GT(relocation.moved_blocks, before.size());
  EXPECT_EQ(contents(node->keyspace()), before);
}

TEST_P(StoredTypes, DumpsRebuildThem) {
  node->keyspace().for_each(0, [&](const storage::Entry& entry) {
    commands_.push_back({"RESTORE", std::string(entry.key()), std::to_string(entry.expiry_ms()),
                         dump_entry(entry, 0), "ABSTTL"});
  });
  expect_commands_to_rebuild_all();
}

TEST_P(StoredTypes, PiecesAndTheirCommandsRebuildThem) {
  for (const bool from_entry : {true, false}) {
    storage::Keyspace copy(7);
    storage::Inverse inverse;
    node->keyspace().for_each(0, [&](const storage::Entry& entry) {
      std::string rows, effects;
      auto pieces = from_entry
                        ? storage::ValuePieces(entry, 0)
                        : storage::ValuePieces(set_of_whole_value(entry, {0, entry.key()}, rows));
      while (pieces.append_some(1001, effects))
        EXPECT_NE(entry.type(), storage::ValueType::kDocument);
      copy.apply_record(effects, {}, inverse);
      storage::Effect effect;
      for (std::string_view rest = effects; decode_effect(rest, effect);)
        storage::EffectCommands(*this).add(effect);
    });
    EXPECT_EQ(contents(copy), contents(node->keyspace()));
    expect_commands_to_rebuild_all();
    commands_.clear();
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, StoredTypes, testing::Values(1, 2, 3));

}  // namespace
}  // namespace kvorum::server
