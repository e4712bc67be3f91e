// The commands on Bloom filters.
#include "storage/types/filter/filter.h"
#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

class BloomCommands : public ScriptedFixture {
 protected:
  const storage::Filter& filter(std::string_view key) {
    return node->keyspace().find(0, key)->as<storage::Filter>();
  }
  static std::string numbers(int from, int to) {
    std::string text;
    for (int i = from; i < to; ++i) text += base::concat(" ", i);
    return text;
  }
};

TEST_F(BloomCommands, AnItemSetsTheBitsThatItSetsInRedis) {
  check(R"(
    BF.ADD k a -> :1
    BF.ADD k a -> :0
    TYPE k -> +MBbloom--
    BF.INFO k SIZE -> *1 :240)");
  EXPECT_EQ(ask("BF.DEBUG k"),
            "*2 size:1 bytes:144 bits:1152 hashes:8 hashwidth:64 capacity:100 size:1 ratio:0.005");
  std::vector<uint32_t> bits;
  for (uint32_t bit = 0; bit < 1152; ++bit) {
    if (filter("k").has_bit(0, bit)) bits.push_back(bit);
  }
  EXPECT_THAT(bits, testing::ElementsAre(172, 257, 462, 539, 752, 829, 1034, 1119));
}

TEST_F(BloomCommands, AFilterAbove512MebibytesHasBitsAbove32AndMustFit) {
  set_option("maxmemory", "100mb");
  EXPECT_THAT(ask("BF.RESERVE k 0.001 300000000"), testing::StartsWith("-OOM "));
  set_option("maxmemory", "0");
  check("BF.RESERVE k 0.001 300000000 -> +OK");
  const storage::FilterLayer layer = filter("k").header().layers[0];
  const uint64_t empty = filter("k").hash();
  run({"CLIENT", "ROLLBACK", "ON"});
  check("MULTI -> +OK\nBF.MADD k" + numbers(0, 20) + " -> +QUEUED\nINCR k -> +QUEUED");
  EXPECT_THAT(ask("EXEC"), testing::StartsWith("-EXECABORT"));
  EXPECT_EQ(filter("k").hash(), empty);
  ask("BF.MADD k" + numbers(0, 20));
  int high = 0;
  for (int item = 0; item < 20; ++item) {
    for (uint64_t index = 0; index < layer.hashes; ++index) {
      const uint64_t bit = storage::FilterItem(base::concat(item)).bit(layer, index);
      EXPECT_TRUE(filter("k").has_bit(0, bit));
      high += bit > UINT32_MAX ? 1 : 0;
    }
  }
  EXPECT_GT(high, 5);
}

TEST_F(BloomCommands, BadArgumentsMakeNoKey) {
  check(R"(
    BF.RESERVE k x 1 -> -ERR bad error rate
    BF.RESERVE k 1 1 -> -ERR error rate must be in the range (0.000000, 1.000000)
    BF.RESERVE k 0.1 0 -> -ERR capacity must be in the range [1, 1073741824]
    BF.RESERVE k 0.1 1 EXPANSION -> -ERR no expansion
    BF.RESERVE k 0.1 1 EXPANSION 2 NONSCALING -> -Nonscaling filters cannot expand
    BF.RESERVE k 1e-9 1000000000 -> -ERR could not create filter: it would be larger than 3 GiB
    BF.INSERT k NOCREATE ITEMS a -> -ERR not found
    BF.INSERT k ERROR 2 ITEMS a -> -Bad error rate
    BF.INSERT k CAPACITY 5 ITEMS -> -ERR wrong number of arguments for 'bf.insert' command
    BF.LOADCHUNK k 1 nonsense -> -ERR received bad data
    BF.LOADCHUNK k 9 12345678 -> -ERR not found
    BF.MEXISTS k a b -> *2 :0 :0
    BF.CARD k -> :0
    DBSIZE -> :0)");
}

TEST_F(BloomCommands, AFullFilterThatDoesNotScaleEndsTheReply) {
  check(R"(
    BF.INSERT k CAPACITY 2 NONSCALING ITEMS a a b c d -> *4 :1 :0 :1 -ERR non scaling filter is full
    BF.ADD k a -> :0
    BF.ADD k c -> -ERR non scaling filter is full
    BF.INFO k EXPANSION -> *1 nil
    BF.RESERVE k 0.1 1 -> -ERR item exists
    BF.CARD k -> :2)");
}

TEST_F(BloomCommands, ManyItemsAtOnceAreLikeEachAlone) {
  // The high rate gives many false positives among the items of one command.
  check("BF.RESERVE each 0.25 20 -> +OK\nBF.RESERVE all 0.25 20 -> +OK");
  std::string replies = "*2000";
  for (int i = 0; i < 2000; ++i) replies += " " + ask(base::concat("BF.ADD each ", i));
  EXPECT_THAT(replies, testing::HasSubstr(":0"));
  EXPECT_EQ(ask("BF.MADD all" + numbers(0, 2000)), replies);
  EXPECT_EQ(run({"DUMP", "all"}), run({"DUMP", "each"}));
}

TEST_F(BloomCommands, AGrownFilterMissesNothingAndKeepsItsErrorRate) {
  ask("BF.MADD k" + numbers(0, 3000));
  EXPECT_EQ(ask("BF.INFO k FILTERS"), "*1 :5");
  EXPECT_THAT(ask("BF.MEXISTS k" + numbers(0, 3000)), testing::Not(testing::HasSubstr(":0")));
  EXPECT_LT(std::ranges::count(ask("BF.MEXISTS k" + numbers(3000, 23'000)), '1'), 250);
}

TEST_F(BloomCommands, ChunksOfAnyLengthRebuildAFilter) {
  ask("BF.MADD k" + numbers(0, 500));
  ASSERT_EQ(run({"BF.LOADCHUNK", "copy", "1", encode_filter_header(filter("k").header())}), kOk);
  std::string buffer;
  for (auto chunk = filter("k").block_at(0, 37, buffer); !chunk.bytes.empty();
       chunk = filter("k").block_at(chunk.cursor() - 1, 37, buffer)) {
    ASSERT_EQ(
        run({"BF.LOADCHUNK", "copy", std::to_string(chunk.cursor()), std::string(chunk.bytes)}),
        kOk);
  }
  EXPECT_EQ(filter("copy").hash(), filter("k").hash());
  EXPECT_THAT(run({"BF.SCANDUMP", "copy", "1"}), testing::StartsWith("*2\r\n:145\r\n$144\r\n"));
  check(R"(
    BF.SCANDUMP k 100000 -> *2 :0
    BF.LOADCHUNK k 146 xy -> -ERR invalid chunk - Too big for current filter
    BF.LOADCHUNK k 100000 xy -> -ERR invalid offset - no link found)");
}

TEST_F(BloomCommands, ACopyAndItsOriginalChangeApart) {
  check(R"(
    BF.INSERT k CAPACITY 100000 ITEMS a -> *1 :1
    COPY k copy -> :1
    BF.ADD k b -> :1
    BF.ADD copy c -> :1
    BF.MEXISTS k a b c -> *3 :1 :1 :0
    DEL k -> :1
    BF.MEXISTS copy a b c -> *3 :1 :0 :1)");
}

TEST_F(BloomCommands, RestoreNamesTheLimitThatASoundDumpExceeds) {
  check("BF.RESERVE k 0.01 1000 -> +OK");
  const std::string reply = run({"DUMP", "k"});
  const size_t begin = reply.find('\n') + 1;
  node->keys().changes().set_max_record_bytes(1000);
  EXPECT_EQ(run({"RESTORE", "copy", "0", reply.substr(begin, reply.size() - begin - 2)}),
            "-ERR the changes would be larger than max-record-bytes\r\n");
}

TEST_F(BloomCommands, GrowthPastALimitChangesNothing) {
  check("BF.RESERVE k 1e-9 20000 EXPANSION 32768 -> +OK");
  EXPECT_THAT(ask("BF.MADD k" + numbers(0, 21'000)), testing::StartsWith("-ERR problem inserting"));
  check("BF.CARD k -> :0");
  set_option("memory-limit", "128mb");
  EXPECT_THAT(ask("BF.RESERVE large 0.01 100000000"), testing::StartsWith("-OOM"));
  check("EXISTS large -> :0");
}

}  // namespace
}  // namespace kvorum::server
