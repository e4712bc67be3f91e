// What other servers once got wrong, where redis-server cannot give the expected replies. The rest
// is in redis-tests/differential/scripts/bugs_of_others.txt.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "resp/reply_reader.h"
#include "storage/disk/byte_order.h"
#include "storage/rdb/crc64.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using BugsOfOthers = NodeFixture;

// redis 15389: the product of index and width wraps around to a small offset.
TEST_F(BugsOfOthers, AFieldIndexDoesNotOverflow) {
  for (const char* index : {"#288230376151711744", "#144115188075855872", "#9223372036854775807"}) {
    EXPECT_EQ(run({"BITFIELD", "key", "SET", "i64", index, "1"}),
              "-ERR bit offset is not an integer or out of range\r\n");
  }
  EXPECT_EQ(run({"EXISTS", "key"}), ":0\r\n");
}

// redis 15413
TEST_F(BugsOfOthers, AHashWithAFieldTwiceIsNotRestored) {
  run({"HSET", "key", "a", "1", "b", "2"});
  const std::string reply = run({"DUMP", "key"});
  const auto renamed = [&reply](char name) {
    const size_t begin = reply.find('\n') + 1;
    std::string payload = reply.substr(begin, reply.size() - begin - 2);
    payload[payload.find('b')] = name;
    const size_t end = payload.size() - sizeof(uint64_t);
    storage::store_little_endian(&payload[end], storage::crc64(payload.substr(0, end)));
    return payload;
  };
  EXPECT_EQ(run({"RESTORE", "key", "0", renamed('c'), "REPLACE"}), kOk);
  EXPECT_EQ(run({"RESTORE", "key", "0", renamed('a'), "REPLACE"}), "-ERR Bad data format\r\n");
  EXPECT_EQ(run({"HSET", "key", "a", "3", "c", "4"}), ":0\r\n");
}

struct NamedElementCommands {
  const char *add, *remove, *random, *scan;
  size_t words;  // of an element
};

void PrintTo(const NamedElementCommands& commands, std::ostream* out) { *out << commands.add; }

class BugsOfOthersByType : public NodeFixture,
                           public testing::WithParamInterface<NamedElementCommands> {
 protected:
  // Elements are numbers, which are their own values or scores.
  void add(int count) {
    std::vector<std::string> words = {GetParam().add, "key"};
    for (int i = 0; i < count; ++i) words.insert(words.end(), GetParam().words, std::to_string(i));
    run(words);
  }
  void remove(int first, int end) {
    std::vector<std::string> words = {GetParam().remove, "key"};
    for (int i = first; i < end; ++i) words.push_back(std::to_string(i));
    run(words);
  }
  std::vector<resp::Reply> elements(const std::vector<std::string>& words) {
    resp::ReplyReader reader;
    reader.feed(run(words));
    resp::Reply reply;
    EXPECT_EQ(reader.next(reply), resp::ReplyReader::Result::kReply);
    return reply.elements;
  }
};

// redis 11670, valkey 844, KeyDB 635
TEST_P(BugsOfOthersByType, AHugeNegativeCountIsRefused) {
  add(3);
  for (const char* count : {"-9223372036854775807", "-4611686018427387904", "-4294967296"}) {
    EXPECT_EQ(run({GetParam().random, "key", count}), "-ERR value is out of range\r\n");
  }
}

// redis 9538
TEST_P(BugsOfOthersByType, RandomElementsAreEvenlyDistributedAfterMostHaveGone) {
  add(3000);
  remove(400, 3000);
  for (const int count : {-200, 20, 200}) {
    std::map<std::string, int> drawn;
    for (int all = 0; all < 10'000; all += std::abs(count)) {
      for (const auto& each : elements({GetParam().random, "key", std::to_string(count)})) {
        ++drawn[each.text];
      }
    }
    ASSERT_EQ(drawn.size(), 400u);
    double chi_square = 0;  // 399 on average, give or take 28
    for (const auto& [name, times] : drawn) chi_square += (times - 25.0) * (times - 25.0) / 25;
    EXPECT_LT(chi_square, 560) << count;
  }
}

// redis 4906, valkey 1146
TEST_P(BugsOfOthersByType, AScanLosesNothingWhileATreeShrinksToAFewElements) {
  constexpr int kStaying = 50;
  int size = kStaying + 2000;
  add(size);
  std::set<std::string> found;
  std::string cursor = "0";
  do {
    const auto reply = elements({GetParam().scan, "key", cursor, "COUNT", "20"});
    cursor = reply.at(0).text;
    for (const resp::Reply& each : reply.at(1).elements) found.insert(each.text);
    if (size == kStaying) continue;
    remove(size - 500, size);
    size -= 500;
  } while (cursor != "0");
  EXPECT_EQ(size, kStaying);
  for (int i = 0; i < kStaying; ++i) EXPECT_TRUE(found.contains(std::to_string(i))) << i;
}

INSTANTIATE_TEST_SUITE_P(
    Types, BugsOfOthersByType,
    testing::Values(NamedElementCommands{"HSET", "HDEL", "HRANDFIELD", "HSCAN", 2},
                    NamedElementCommands{"SADD", "SREM", "SRANDMEMBER", "SSCAN", 1},
                    NamedElementCommands{"ZADD", "ZREM", "ZRANDMEMBER", "ZSCAN", 2}));

}  // namespace
}  // namespace kvorum::server
