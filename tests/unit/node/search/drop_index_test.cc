// FT.DROPINDEX DD deletes the same keys in every state of the index, also at a full node.
#include <gmock/gmock.h>

#include "tests/unit/node/search/search_fixture.h"

namespace kvorum::server {
namespace {

class DropIndexTest : public SearchFixture {
 protected:
  using Stage = search::NamedIndex::Stage;

  // Two keys are not the index's: by their type and by their name.
  void make_keys() {
    run({"FLUSHALL"});
    run({"EVAL", "for i = 1, 5000 do redis.call('HSET', 'k' .. i, 'n', i, 'x', 'a') end", "0"});
    check("HSET kfailed n text -> :1\nSET kstring v -> +OK\nHSET other n 1 -> :1");
  }
  void create() { check("FT.CREATE i PREFIX 1 k SCHEMA n NUMERIC x TEXT -> +OK"); }
  // Waiting for the walk counts as a part of it.
  Stage stage() {
    return std::max(node->index_upkeep().indexes().find("i")->stage, Stage::kListing);
  }

  // In each of the ways to send a command, after `prepare` has made the index.
  void drop_in(Stage expected, const std::function<void()>& prepare) {
    const std::vector<std::vector<Words>> ways = {
        {{"FT.DROPINDEX", "i", "DD"}},
        {{"MULTI"}, {"FT.DROPINDEX", "i", "DD"}, {"EXEC"}},
        {{"EVAL", "return redis.call('FT.DROPINDEX', 'i', 'DD')", "0"}},
        {{"ONCE", "id", "FT.DROPINDEX", "i", "DD"}}};
    for (const std::vector<Words>& way : ways) {
      SCOPED_TRACE(way[0][0]);
      set_option("maxmemory", "0");
      make_keys();
      prepare();
      check("FT.ALIASADD alias i -> +OK");
      set_option("maxmemory", "1");
      EXPECT_THAT(ask("SET more v"), testing::StartsWith("-OOM"));
      check("FT.ALIASDEL alias -> +OK\nHDEL k1 x -> :1\nUNLINK k2 -> :1");
      EXPECT_TRUE(stage() == expected);
      std::string reply;
      for (const Words& command : way) reply = run(command);
      EXPECT_THAT(reply, testing::EndsWith("+OK\r\n"));
      check("DBSIZE -> :2\nEXISTS kstring other -> :2\nFT._LIST -> *0");
    }
  }
};

TEST_F(DropIndexTest, WhileItsKeysAreListed) {
  host.us_per_look = 1000;  // each slice of the build takes one step
  drop_in(Stage::kListing, [this] { create(); });
}

TEST_F(DropIndexTest, WhileItsKeysAreRead) {
  drop_in(Stage::kReading, [this] {
    create();
    EXPECT_EQ(info("indexing"), "1");
  });
}

TEST_F(DropIndexTest, WhenItIsReady) {
  drop_in(Stage::kReady, [this] {
    create();
    EXPECT_EQ(find("@n:[7 7]"), "k7");
  });
}

TEST_F(DropIndexTest, WhenItWasGivenUp) {
  set_option("memory-limit", "128mb");
  std::string words;
  for (int i = 0; i < 1'000'000; ++i) words += base::concat(i, " ");
  drop_in(Stage::kGivenUp, [&] {
    create();
    run({"HSET", "k3", "x", words});
    EXPECT_THAT(find("*"), testing::StartsWith("-OOM"));
  });
}

}  // namespace
}  // namespace kvorum::server
