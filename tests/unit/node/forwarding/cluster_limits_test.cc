// Limits of messages that wait: time and memory.
#include <gmock/gmock.h>

#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using LimitsTest = NodeFixture;

// The disk is stuck, so nothing gets committed.
TEST_F(LimitsTest, APublishedMessageThatTimesOutHoldsUpNoReply) {
  Session& listener = connect();
  run(listener, {"HELLO", "3"});
  run(listener, {"SUBSCRIBE", "channel"});
  Session& other = connect();
  execute(other, {"SET", "key", "value"});
  execute(other, {"PUBLISH", "channel", "message"});
  execute(listener, {"SET", "another key", "value"});
  EXPECT_EQ(take(listener), "");
  for (int64_t ms = 0; ms <= options.values().write_timeout_ms; ms += 100) {
    advance_ms(100);
    node->tick();
  }
  EXPECT_THAT(take(listener), testing::StartsWith("-TIMEOUT"));
}

// The node has copied a long value, or its process was stopped. Meanwhile the other nodes have
// confirmed the write.
TEST_F(LimitsTest, TimeThatTheNodeWasBusyDoesNotCountForTimeouts) {
  Session& client = connect();
  execute(client, {"SET", "key", "value"});
  advance_ms(60'000);
  node->tick();
  EXPECT_EQ(take(client), "");
  settle();
  EXPECT_EQ(take(client), "+OK\r\n");
}

using CatchUpLimitsTest = ClusterFixture;

// The buffers are those of a memory-limit of 256 MiB with an archive.
TEST_F(CatchUpLimitsTest, AFollowerHoldsLittleAndStillGainsOnTheWriters) {
  start(3, {{"max-uncommitted-bytes", "3mb"}, {"backlog-size", "1mb"}});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  Member &leads = *leader(), &late = follower();
  TestClient& writer = connect(leads);
  const std::vector<std::string> write = {"SET", "key", std::string(20'000, 'v')};
  const auto last_of = [](Member& member) { return member.node->log().last().lsn.value(); };

  separate(leads.id, late.id);
  for (int i = 0; i < 500; ++i) writer.send(write);
  ASSERT_TRUE(wait_for([&] { return writer.unexecuted() == 0; }));
  leads.background_stuck = true;
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(100);
  leads.background_stuck = false;
  // Once the follower has acknowledged a slice, the leader sends several at a time.
  while (last_of(late) < 50) ASSERT_TRUE(pump());
  late.disk_stuck = true;
  const uint64_t before = last_of(late);
  run_ms(20);
  EXPECT_LT(last_of(late) - before, 200u) << "4 MB";

  late.disk_stuck = false;
  for (int turn = 0; turn < 40; ++turn) {
    for (int i = 0; i < 5; ++i) writer.send(write);
    pump();
    while (deliver(leads)) {  // the network is faster than the loop
    }
  }
  EXPECT_LT(last_of(leads) - last_of(late), 20u);
}

}  // namespace
}  // namespace kvorum::server
