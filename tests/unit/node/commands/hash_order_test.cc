// The order of a hash's fields.
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using HashOrder = NodeFixture;

TEST_F(HashOrder, IsThatOfInsertionWhileRedisWouldKeepAListpack) {
  const std::string value(64, 'v');
  std::string names = "*128\r\n";
  for (int i = 100; i < 228; ++i) {
    run({"HSET", "h", std::to_string(i), value});
    names += base::concat("$3\r\n", i, "\r\n");
  }
  run({"COPY", "h", "copy"});
  run({"HSET", "h", "150", "other"});
  EXPECT_EQ(run({"HKEYS", "h"}), names);

  const std::string dump = run({"DUMP", "h"});
  const size_t begin = dump.find('\n') + 1;
  ASSERT_EQ(run({"RESTORE", "restored", "0", dump.substr(begin, dump.size() - begin - 2)}), kOk);
  restart();
  EXPECT_EQ(run({"HKEYS", "restored"}), names);

  run({"HSET", "h", "150", value + "too long"});
  EXPECT_NE(run({"HKEYS", "h"}), names) << "it has become a tree";
  for (int i = 100; i < 228; ++i) EXPECT_EQ(run({"HEXISTS", "h", std::to_string(i)}), ":1\r\n");
  EXPECT_EQ(run({"HKEYS", "copy"}), names);
}

class HashScan : public NodeFixture {};

TEST_F(HashScan, NoValuesGivesTheFieldsAlone) {
  run({"HSET", "h", "a", "1", "b", "2"});
  EXPECT_EQ(run({"HSCAN", "h", "0", "NOVALUES"}), "*2\r\n$1\r\n0\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n");
  EXPECT_EQ(run({"HSCAN", "h", "0", "novalues", "MATCH", "b"}),
            "*2\r\n$1\r\n0\r\n*1\r\n$1\r\nb\r\n");
  run({"ZADD", "z", "1", "a"});
  EXPECT_EQ(run({"ZSCAN", "z", "0", "NOVALUES"}),
            "-ERR NOVALUES option can only be used in HSCAN\r\n");
}

}  // namespace
}  // namespace kvorum::server
