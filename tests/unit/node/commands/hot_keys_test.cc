// What HOTKEYS measures. Its errors are in golden/server_newer.txt.
#include "server/engine/stats/hot_keys.h"

#include <string>

#include "base/text.h"
#include "server/engine/stats/heavy_keys.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Pair;

class HotKeysCommand : public NodeFixture {};

TEST_F(HotKeysCommand, ACommandsBytesAreSharedByItsKeys) {
  run({"HOTKEYS", "START", "METRICS", "1", "NET", "COUNT", "2"});
  run({"MSET", "a", "1", "b", "2", "c", "3"});
  run({"GET", "a"});
  run({"EVAL", "return(redis.call('get','z'))", "1", "y"});
  run({"CONFIG", "RESETSTAT"});
  EXPECT_THAT(run({"HOTKEYS", "GET"}),
              AllOf(testing::StartsWith("*1\r\n*18\r\n$15\r\ntracking-active\r\n:1\r\n"),
                    EndsWith("by-net-bytes\r\n*4\r\n$1\r\ny\r\n:69\r\n$1\r\na\r\n:47\r\n")));
}

TEST_F(HotKeysCommand, TimeIsMeasuredUntilTheDurationIsOver) {
  run({"HOTKEYS", "START", "METRICS", "1", "CPU", "DURATION", "1"});
  set_option("busy-reply-threshold", "1");
  host.while_busy = [this, end_us = host.monotonic_now_us + 300] {
    host.monotonic_now_us = end_us;
  };
  run({"EVAL", "for i = 1, 1e6 do end", "1", "k"});
  host.figures.cpu_user_seconds = 0.5;
  advance_ms(999);
  tick();
  host.figures.cpu_user_seconds = 9;
  advance_ms(5000);
  run({"GET", "late"});
  EXPECT_THAT(run({"HOTKEYS", "GET"}),
              AllOf(HasSubstr("tracking-active\r\n:0\r\n"), HasSubstr("duration-ms\r\n:1000\r\n"),
                    HasSubstr("user-ms\r\n:500\r\n"),
                    EndsWith("by-cpu-time-us\r\n*2\r\n$1\r\nk\r\n:300\r\n")));
}

TEST_F(HotKeysCommand, SamplingMeetsEveryCommandOfALoop) {
  run({"HOTKEYS", "START", "METRICS", "1", "NET", "SAMPLE", "2"});
  for (int i = 0; i < 400; ++i) run({"GET", i % 2 == 0 ? "a" : "b"});
  const auto half = AllOf(testing::Gt(70U * 25), testing::Lt(130U * 25));  // 25 bytes each
  EXPECT_THAT(node->statistics().hot_keys->bytes.heaviest(10),
              testing::UnorderedElementsAre(Pair("a", half), Pair("b", half)));
}

TEST(HeavyKeysTest, AKeyThatBecomesHeavyLateIsFoundAmongMany) {
  HeavyKeys keys;
  for (int i = 0; i < 4000; ++i) keys.add(base::concat("early", i), 50);
  for (int i = 0; i < 100'000; ++i) {
    keys.add(base::concat("once", i), 1);
    if (i % 1000 == 0) keys.add("late", 1);
  }
  EXPECT_THAT(keys.heaviest(1), ElementsAre(Pair("late", testing::Gt(90U))));
  EXPECT_LE(keys.heaviest(100'000).size(), HeavyKeys::kMaxKeys);
}

class HotKeysInCluster : public ThreeNodes {};

TEST_F(HotKeysInCluster, EachNodeMeasuresWhatItExecutes) {
  start_three();
  for (Member* member : {leads, asked}) say(*member, {"HOTKEYS", "START", "METRICS", "1", "NET"});
  all_replies(send(*asked, {{"MULTI"}, {"SET", "w", "1"}, {"EXEC"}}));
  say(*asked, {"GET", "r"});
  EXPECT_THAT(say(*leads, {"HOTKEYS", "GET"}), EndsWith("*2\r\n$1\r\nw\r\n:32\r\n"));
  EXPECT_THAT(say(*asked, {"HOTKEYS", "GET"}), EndsWith("*2\r\n$1\r\nr\r\n:25\r\n"));
}

}  // namespace
}  // namespace kvorum::server
