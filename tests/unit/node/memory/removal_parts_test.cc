// A removal is one record that every member can hold. Only FT.DROPINDEX DD may take several.
#include <gmock/gmock.h>

#include "tests/unit/node/scripted_fixture.h"

namespace kvorum::server {
namespace {

class RemovalPartsTest : public ScriptedFixture {
 protected:
  using Words = std::vector<std::string>;

  // The witness can hold a record of 3 MiB.
  RemovalPartsTest() {
    set_option("memory-limit", "96mb");
    set_option("max-record-bytes", "1mb");
    options.set_smallest_witness(4 << 20);
  }
  // Appends names of 1 kB.
  static Words with_names(Words words, int count) {
    for (int i = 0; i < count; ++i) words.push_back(base::concat(i, std::string(1000, 'n')));
    return words;
  }
  void make_keys(int count) {
    for (const std::string& key : with_names({}, count)) run({"HSET", key, "f", "v"});
  }
  uint64_t records_of(const Words& command, std::string_view reply) {
    const uint64_t before = node->log().last().lsn.value();
    EXPECT_EQ(run(command), reply);
    return node->log().last().lsn.value() - before;
  }
};

TEST_F(RemovalPartsTest, WhatFitsStaysAtomic) {
  make_keys(2500);
  EXPECT_EQ(records_of(with_names({"DEL"}, 2500), ":2500\r\n"), 1u);
}

TEST_F(RemovalPartsTest, TheKeysOfAnIndexGoInPartsAlsoIfOnlyTheWitnessHasALimit) {
  for (const char* limit : {"96mb", "0"}) {
    set_option("memory-limit", limit);
    check("FT.CREATE i SCHEMA f TAG -> +OK");
    make_keys(5000);
    EXPECT_GT(records_of({"FT.DROPINDEX", "i", "DD"}, kOk), 2u);
    check("DBSIZE -> :0\nFT._LIST -> *0");
  }
  restart();
  check("DBSIZE -> :0");
}

TEST_F(RemovalPartsTest, NothingElseIsDivided) {
  check("FT.CREATE i SCHEMA f TAG -> +OK");
  make_keys(5000);
  EXPECT_THAT(run(with_names({"DEL"}, 5000)), testing::StartsWith("-OOM"));
  run({"MULTI"});
  run({"FT.DROPINDEX", "i", "DD"});
  EXPECT_THAT(run({"EXEC"}), testing::HasSubstr("OOM"));
  EXPECT_THAT(run({"ONCE", "id", "FT.DROPINDEX", "i", "DD"}), testing::StartsWith("-OOM"));
  check("DBSIZE -> :5000");
  EXPECT_EQ(records_of(with_names({"ONCE", "id", "DEL"}, 2500), ":2500\r\n"), 1u);
}

}  // namespace
}  // namespace kvorum::server
