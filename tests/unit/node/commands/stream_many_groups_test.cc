// Commands that ask whether any group still needs an entry do not visit every group.
#include <string>
#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "base/text.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class StreamWithManyGroups : public NodeFixture {
 protected:
  // A loop over so many calls the keep-alive, by which the test counts the work.
  static constexpr int kGroupCount = 2100;

  static std::vector<std::string> words_in(std::string_view line) {
    const auto pieces = base::split(line, " ");
    return {pieces.begin(), pieces.end()};
  }
  std::string say(std::string_view line) { return run(words_in(line)); }
  void expect_short_work(std::string_view line, std::string_view reply) {
    int beats = 0;
    const base::KeepAlive alive([&beats] { ++beats; });
    EXPECT_EQ(execute(*client, words_in(line)), Execution::kDone);
    EXPECT_EQ(beats, 0) << line;
    settle();
    EXPECT_EQ(take(*client), reply) << line;
  }
};

TEST_F(StreamWithManyGroups, RemovalsLookOnlyAtTheGroupsThatHaveTheEntryPending) {
  for (int id = 1; id <= 8; ++id) say(base::concat("XADD s ", id, " f v"));
  for (int i = 0; i < kGroupCount; ++i) {
    say(base::concat("XGROUP CREATE s g", i, " 7"));
    say(base::concat("XREADGROUP GROUP g", i, " c STREAMS s >"));
  }
  say("XCLAIM s g5 c 0 1 2 3 FORCE");
  say("XCLAIM s g6 c 0 1 FORCE");
  expect_short_work("XACKDEL s g5 ACKED IDS 2 1 8", "*2\r\n:2\r\n:2\r\n");
  expect_short_work("XACKDEL s g6 ACKED IDS 1 1", "*1\r\n:1\r\n");
  expect_short_work("XDELEX s ACKED IDS 3 2 4 8", "*3\r\n:2\r\n:1\r\n:2\r\n");
  expect_short_work("XDELEX s DELREF IDS 1 2", "*1\r\n:1\r\n");
  expect_short_work("XTRIM s MINID 6 ACKED", ":1\r\n");
  expect_short_work("XTRIM s MINID 7 DELREF", ":2\r\n");
  expect_short_work("XADD s ACKED MAXLEN 0 9 f v", "$3\r\n9-0\r\n");
  EXPECT_EQ(say("XLEN s"), ":2\r\n");
  EXPECT_EQ(say("XPENDING s g5 - + 10"), "*0\r\n");
}

}  // namespace
}  // namespace kvorum::server
