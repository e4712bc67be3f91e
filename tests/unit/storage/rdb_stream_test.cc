// Streams in Redis's format: recorded ones, and forgeries put together from their parts.
#include "storage/types/stream/rdb_stream.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/rdb/dump_payload.h"
#include "storage/rdb/rdb_output.h"
#include "storage/types/stream/stream.h"

namespace kvorum::storage {
namespace {

class RdbStreamTest : public testing::Test {
 protected:
  static std::string lengths(std::initializer_list<uint64_t> numbers) {
    std::string bytes;
    for (const uint64_t number : numbers) append_rdb_length(number, bytes);
    return bytes;
  }
  static std::string counted(std::initializer_list<std::string> items) {
    std::string bytes = lengths({items.size()});
    for (const std::string& item : items) bytes += item;
    return bytes;
  }
  static std::string id(char ms) { return std::string(7, '\0') + ms + std::string(8, '\0'); }
  static std::string node(char ms, std::string_view elements) {
    std::string packed, bytes = lengths({16}) + id(ms);
    ListpackWriter listpack(packed);
    for (const std::string_view element : base::split(elements, " ")) {
      ByteSource source(element);
      EXPECT_FALSE(listpack.add_text({source, 0, element.size()}).advance());
    }
    append_listpack_head(packed.size(), listpack.count(), bytes);
    return bytes + packed + kListpackEnd;
  }
  static std::string pending(char ms) { return id(ms) + "sometime" + lengths({1}); }
  static std::string consumer(char name, std::initializer_list<std::string> ids) {
    return lengths({1}) + name + "sometime" + counted(ids);
  }
  static std::string group(std::initializer_list<std::string> all_pending,
                           std::initializer_list<std::string> consumers) {
    return "\x01g" + lengths({6, 0, 7}) + counted(all_pending) + counted(consumers);
  }
  static std::string token(char name, uint64_t ms) {
    return lengths({1}) + name + lengths({ms, 0});
  }
  static std::string producer(std::initializer_list<std::string> tokens) {
    return "\x01p" + counted(tokens);
  }

  // The entries 5-0 f=v and 6-0 g=w, as type 19.
  struct Parts {
    std::string nodes = counted({node(5, "2 0 1 f 0 2 0 0 v 4 0 1 0 1 g w 6")});
    std::string head = lengths({2, 6, 0, 5, 0, 0, 0, 2});
    std::string groups = counted({});
    std::string producers = {};
    char type = 19;
  };
  static std::string payload_of(const Parts& parts) {
    std::string payload = parts.type + parts.nodes + parts.head + parts.groups + parts.producers;
    append_dump_footer(payload);
    return payload;
  }
  static Stream::Reference stream_of(std::string_view payload) {
    RdbValue value;
    const absl::Status status = load_dump(payload, 1 << 20, value);
    EXPECT_TRUE(status.ok()) << status;
    EXPECT_TRUE(are_stream_rows(value.bytes));
    return Stream::create(1, value.bytes);
  }
  static void expect_refused(const Parts& parts, std::string_view why) {
    RdbValue value;
    EXPECT_THAT(std::string(load_dump(payload_of(parts), 1 << 20, value).message()),
                testing::MatchesRegex(base::concat("offset [0-9]+: .*", why, ".*")));
  }
  static void expect_node_refused(std::string_view elements, std::string_view why) {
    SCOPED_TRACE(std::string(elements));
    expect_refused({.nodes = counted({node(5, elements)})}, why);
  }
};

TEST_F(RdbStreamTest, TheDumpOfARestoredStreamHasTheBytesOfRedis) {
  // redis-server 7.0.15: numbers of every size, two sets of names, a group with a pending entry.
  const std::string recorded = absl::HexStringToBytes(
      "130110000000000000000100000000000000054068680000001d00030100010201816102816202000102010001"
      "00017f01c08002050102010101dffb02d00002f100100305010001f26f110104dffc020301f2ff7fff04f30000"
      "800005f40000008000000000098330303704822d3003f40000000000000080090a01ff03800001117001010500"
      "000301016701050801000000000000000100000000000000050ee68faaa2010000010101630ee68faaa2010000"
      "01000000000000000100000000000000050a00d356e3d0806d77c0");
  EXPECT_EQ(dump_value(ValueType::kStream, *stream_of(recorded)), recorded);
}

TEST_F(RdbStreamTest, TheOldestTypeIsWrittenUnlessItLosesSomething) {
  const auto plain = stream_of(payload_of({}));
  const std::string oldest = dump_value(ValueType::kStream, *plain);
  EXPECT_EQ(oldest.front(), 15);
  EXPECT_EQ(oldest[oldest.size() - 10], 9);
  EXPECT_EQ(stream_of(oldest)->hash(), plain->hash());
  const auto expect_unchanged = [](const Parts& parts) {
    EXPECT_EQ(dump_value(ValueType::kStream, *stream_of(payload_of(parts))), payload_of(parts));
  };
  expect_unchanged({.head = lengths({2, 6, 0, 5, 0, 0, 0, 3})});  // trimmed
  expect_unchanged({.head = lengths({2, 6, 0, 5, 0, 4, 0, 2})});  // a deleted ID
  expect_unchanged({.nodes = counted({}), .head = lengths({0, 6, 0, 0, 0, 0, 0, 0})});
  expect_unchanged({.groups = counted({group({pending(9)}, {consumer('a', {id(9)})})})});
}

TEST_F(RdbStreamTest, LaterTypesKeepActiveTimesTokensAndReleasedEntries) {
  const std::string active =
      "\x01"
      "a"
      "sometimeanytime!" +
      counted({id(5)});
  const Parts with_times{.groups = counted({group({pending(5)}, {active})}), .type = 21};
  Parts with_tokens = with_times;
  with_tokens.type = 26;
  with_tokens.producers =
      lengths({7, 8}) + counted({producer({token('b', 5), token('a', 6)})}) + lengths({3, 1});
  Parts with_released = with_tokens;
  with_released.type = 27;
  const auto undelivered = [](char ms) { return id(ms) + std::string(8, '\0') + lengths({2}); };
  with_released.groups = counted(
      {group({pending(5), undelivered(6), undelivered(7)}, {active}) + counted({id(7), id(6)})});
  for (const auto& [parts, version] : {std::pair(with_tokens, 13), {with_released, 14}}) {
    const std::string dumped = dump_value(ValueType::kStream, *stream_of(payload_of(parts)));
    EXPECT_EQ(dumped, payload_of(parts));
    EXPECT_EQ(dumped[dumped.size() - 10], version);
  }
}

TEST_F(RdbStreamTest, ActiveTimesNeedType21UnlessAnOldRedisIsToReadThem) {
  const std::string active = lengths({1}) + "asometimeanytime!" + counted({id(5)});
  const std::string payload =
      payload_of({.groups = counted({group({pending(5)}, {active})}), .type = 21});
  EXPECT_EQ(payload[payload.size() - 10], 11);
  const auto stream = stream_of(payload);
  const StreamConsumer loaded = stream->consumers("g").front();
  EXPECT_NE(loaded.active_ms, loaded.seen_ms);
  EXPECT_EQ(dump_value(ValueType::kStream, *stream), payload);
  EXPECT_EQ(dump_value(ValueType::kStream, *stream, RdbTarget::kOldRedis),
            payload_of({.groups = counted({group({pending(5)}, {consumer('a', {id(5)})})})}));
}

TEST_F(RdbStreamTest, AStreamOfRedis8ThatUsesNothingNewIsDumpedInTheOldestType) {
  const std::string unused = lengths({100, 100, 0, 0, 0});
  EXPECT_EQ(
      dump_value(ValueType::kStream, *stream_of(payload_of({.producers = unused, .type = 27})))
          .front(),
      15);
}

TEST_F(RdbStreamTest, ForgedProducersAreRefused) {
  const auto refused = [](const std::string& producers, std::string_view why) {
    expect_refused({.producers = producers + lengths({0, 0}), .type = 26}, why);
  };
  refused(lengths({0, 1, 0}), "out of range");
  refused(lengths({1, 10'001, 0}), "out of range");
  refused(lengths({1, 1}) + counted({producer({}), producer({})}), "the same name twice");
  refused(lengths({1, 1}) + counted({producer({token('a', 5), token('a', 6)})}),
          "the same name twice");
}

TEST_F(RdbStreamTest, DeletedEntriesMayHaveAnyIdAndFillANode) {
  const auto stream = stream_of(
      payload_of({.nodes = counted({node(1, "0 1 1 f 0 3 0 0 v 4"),
                                    node(5, "2 1 1 f 0 2 0 0 v 4 3 9 0 v 4 2 1 0 v 4")})}));
  EXPECT_EQ(stream->length(), 2u);
  EXPECT_TRUE(stream->nodes().empty());
  EXPECT_EQ(stream->head().open_node.entries, 3u);
}

TEST_F(RdbStreamTest, ForgedNodesAreRefused) {
  expect_node_refused("2 0 1 f 0 2 0 0 v 4 2 0 0 v 4", "entries are out of order");
  expect_node_refused("2 0 1 f 0 2 1 0 v 4 2 0 0 v 4", "entries are out of order");
  expect_node_refused("1 0 1 f 0 2 -5 0 v 4", "entries are out of order");
  expect_node_refused("2 0 1 f 0 2 0 0 v 4", "wrong count");
  expect_node_refused("1 0 1 f 0 3 0 0 v 4", "wrong count");
  expect_node_refused("1 0 -1 f 0 2 0 0 v 4", "damaged node");
  expect_node_refused("1 0 1 f 1 2 0 0 v 4", "damaged node");
  expect_node_refused("1 0 1 f 0 2 x 0 v 4", "damaged entry");
  expect_node_refused("1 0 1 f 0 2 0 0 v 5", "damaged entry");
  expect_node_refused("1 0 1 f 0 0 0 0 0 4", "damaged entry");
  expect_node_refused("1 0 1 f 0 0 0 0 4000000000 g w 6", "damaged entry");
  const std::string one = node(5, "1 0 1 f 0 2 0 0 v 4");
  expect_refused({.nodes = counted({one, one})}, "nodes are out of order");
  expect_refused({.nodes = counted({lengths({1, 5})})}, "without an ID");
}

TEST_F(RdbStreamTest, ForgedHeadsAreRefused) {
  expect_refused({.head = lengths({3, 6, 0, 5, 0, 0, 0, 3})}, "wrong length");
  expect_refused({.head = lengths({2, 5, 0, 5, 0, 0, 0, 2})}, "above its stream's last ID");
  expect_refused({.head = lengths({2, 6, 0, 5, 0, 0, 0, 1})}, "than were ever added");
  expect_refused({.groups = lengths({UINT64_MAX})}, "cut short");
}

TEST_F(RdbStreamTest, ForgedGroupsAreRefused) {
  const auto refused = [](const std::string& forged, std::string_view why) {
    expect_refused({.groups = counted({forged})}, why);
  };
  refused(group({pending(5)}, {consumer('a', {})}), "without a consumer");
  refused(group({pending(5), pending(5)}, {}), "out of order");
  refused(group({pending(6)}, {consumer('a', {id(5)})}), "not pending");
  refused(group({pending(5)}, {consumer('a', {id(5)}), consumer('b', {id(5)})}), "owned twice");
  refused(group({}, {consumer('a', {}), consumer('a', {})}), "the same name twice");
  expect_refused({.groups = counted({group({}, {}), group({}, {})})}, "the same name twice");
  refused("\x50\x01" + std::string(4097, 'g'), "more than 4096 bytes");
}

TEST_F(RdbStreamTest, ANameThatEntriesShareCountsForEachOfThem) {
  std::string elements = base::concat("200 0 1 ", std::string(10'000, 'f'), " 0");
  for (int i = 0; i < 200; ++i) elements += base::concat(" 2 0 ", i, " v 4");
  expect_refused({.nodes = counted({node(5, elements)})}, "too large");
}

}  // namespace
}  // namespace kvorum::storage
