// HyperLogLogs: what recorded replies cannot show. Those are in golden/hyperloglog.txt.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "storage/values/sketch.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

namespace sketch = storage::sketch;
using HyperLogLogCommands = NodeFixture;

constexpr uint64_t kMaxSparseBytes = 3000;

uint64_t count_of(const std::string& text) {
  sketch::Registers registers = {};
  EXPECT_TRUE(sketch::raise(registers, text));
  return sketch::estimate(registers);
}

TEST(Sketch, EstimatesWithinFivePercentInBothForms) {
  std::string text = sketch::make_empty();
  int checked = 1;
  for (int count = 1; count <= 300'000; ++count) {
    ASSERT_NE(sketch::add(text, sketch::mark_of(std::to_string(count)), kMaxSparseBytes),
              sketch::Added::kDamaged);
    if (count != checked) continue;
    EXPECT_NEAR(static_cast<double>(count_of(text)), count, count * 0.05);
    checked = checked * 3 + 1;
  }
  EXPECT_TRUE(sketch::is_dense(text));
}

TEST(Sketch, AddingOneByOneAndAllAtOnceGivesTheSameRegisters) {
  std::string sparse = sketch::make_empty();
  std::string dense = sparse;
  sketch::set_registers(dense, {}, false, 0);
  for (int i = 0; i < 1000; ++i) {
    const auto mark = sketch::mark_of(std::to_string(i * 7));
    EXPECT_EQ(sketch::add(sparse, mark, kMaxSparseBytes), sketch::add(dense, mark, 0));
  }
  ASSERT_FALSE(sketch::is_dense(sparse));
  sketch::Registers one = {}, other = {};
  ASSERT_TRUE(sketch::raise(one, sparse));
  ASSERT_TRUE(sketch::raise(other, dense));
  EXPECT_EQ(one, other);
  std::string again = sketch::make_empty();
  sketch::set_registers(again, one, true, kMaxSparseBytes);
  EXPECT_FALSE(sketch::is_dense(again));
  EXPECT_EQ(count_of(again), count_of(sparse));
}

TEST(Sketch, EveryValueIsReadAndCountedWhereverItStands) {
  sketch::Registers written, read = {};
  for (size_t i = 0; i < written.size(); ++i) written[i] = static_cast<uint8_t>(i % 67 % 64);
  std::string text = sketch::make_empty();
  sketch::set_registers(text, written, false, 0);
  ASSERT_TRUE(sketch::raise(read, text));
  EXPECT_EQ(read, written);
  std::ranges::sort(read);
  EXPECT_EQ(sketch::estimate(read), sketch::estimate(written));
}

// Clients can write any bytes behind a valid header.
TEST(Sketch, AnyBytesAreReadOrRefused) {
  std::string text = sketch::make_empty();
  for (int i = 0; i < 200; ++i) {
    (void)sketch::add(text, sketch::mark_of(std::to_string(i)), kMaxSparseBytes);
  }
  int read = 0, refused = 0;
  for (size_t at = 16; at < text.size(); ++at) {
    for (const char byte : {'\x00', '\x3f', '\x7f', '\x80', '\xff'}) {
      std::string damaged = text.substr(0, text.size() - at % 3);
      if (at >= damaged.size()) continue;
      damaged[at] = byte;
      sketch::Registers registers = {};
      const bool whole = sketch::raise(registers, damaged);
      ++(whole ? read : refused);
      if (whole) (void)sketch::estimate(registers);
      (void)sketch::describe_runs(damaged);
      for (int i = 0; i < 20; ++i) {
        const sketch::Added added =
            sketch::add(damaged, sketch::mark_of(std::to_string(i * 1000)), kMaxSparseBytes);
        EXPECT_FALSE(whole && added == sketch::Added::kDamaged) << at;
      }
      EXPECT_EQ(sketch::raise(registers, damaged), whole) << at;
    }
  }
  EXPECT_GT(read, 0);
  EXPECT_GT(refused, 0);
}

TEST_F(HyperLogLogCommands, OneElementMakesASmallRecord) {
  std::vector<std::string> add = {"PFADD", "key"};
  for (int i = 0; i < 5000; ++i) add.push_back(std::to_string(i));
  run(add);
  EXPECT_EQ(run({"PFDEBUG", "ENCODING", "key"}), "+dense\r\n");
  for (int i = 5000; i < 5010; ++i) execute(*client, {"PFADD", "key", std::to_string(i)});
  EXPECT_LT(node->log().uncommitted_record_bytes(), 2000u);
  settle();
  take(*client);
  const std::string count = run({"PFCOUNT", "key"});
  restart();
  EXPECT_EQ(run({"PFCOUNT", "key"}), count);
}

}  // namespace
}  // namespace kvorum::server
