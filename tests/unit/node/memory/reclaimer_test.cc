// How fast flushed keys are freed.
#include "server/engine/host/spare_time.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class ReclaimerTest : public NodeFixture {
 protected:
  ReclaimerTest() { host.us_per_look = SpareTime::kSliceUs; }  // a slice frees 100 keys

  // One turn of 10 ms, in which so many keys of 32 KiB are flushed.
  void flush_keys(int keys) {
    Session& writer = connect();
    for (int i = 0; i < keys; ++i) execute(writer, {"SETRANGE", std::to_string(i), "32767", "x"});
    run({"FLUSHALL"});
    advance_ms(10);
    host.stopwatch_now_us += 10'000;
    tick();
  }
};

TEST_F(ReclaimerTest, OneLargeFlushIsFreedInSlicesButMoreDoNotPileUp) {
  flush_keys(2500);
  EXPECT_EQ(node->keyspace().unreclaimed(), 2400u);
  tick();
  EXPECT_EQ(node->keyspace().unreclaimed(), 2300u);
  for (int turn = 0; turn < 2; ++turn) {
    flush_keys(500);
    EXPECT_LE(node->keyspace().unreclaimed(), 2300u);
  }
}

}  // namespace
}  // namespace kvorum::server
