// Eviction in a cluster: the leader decides, and knows what is used on the other nodes.
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

class ClusterEvictionTest : public ClusterFixture, public testing::WithParamInterface<const char*> {
 protected:
  static constexpr int kHotKeys = 50;

  // The hot keys are the oldest: unless their use is known, they go first.
  void start_filled() {
    start(3, {{"maxmemory-policy", GetParam()}, {"notify-keyspace-events", "EA"}});
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    TestClient& writer = connect(*leader());
    for (int i = 0; i < 4 * kHotKeys; ++i) {
      writer.send({"SET", std::to_string(i), std::string(200, 'v')});
      if (i == kHotKeys - 1) run_ms(10);
    }
    run_ms(1100);
  }
  void read_hot_keys(Member& at) {
    TestClient& reader = connect(at);
    for (int i = 0; i < kHotKeys; ++i) reader.send({"GET", std::to_string(i)});
    run_ms(100);
  }
  // Returns how many hot keys stay.
  int evict_half() {
    const size_t limit = leader()->node->used_bytes() - size_t{2} * kHotKeys * 240;
    for (Member* member : alive()) set(*member, "maxmemory", std::to_string(limit));
    run_ms(100);
    const storage::Keyspace& keyspace = leader()->node->keyspace();
    EXPECT_NEAR(static_cast<int>(keyspace.size(0)), 2 * kHotKeys, 15);
    for (Member* member : alive()) EXPECT_EQ(member->node->keyspace().digest(), keyspace.digest());
    int stay = 0;
    for (int i = 0; i < kHotKeys; ++i) stay += keyspace.find(0, std::to_string(i)) != nullptr;
    return stay;
  }
  TestClient& listen_to(Member& at, const std::string& event) {
    TestClient& listener = connect(at);
    ask(listener, {"SUBSCRIBE", "__keyevent@0__:" + event});
    return listener;
  }
};

INSTANTIATE_TEST_SUITE_P(Policies, ClusterEvictionTest,
                         testing::Values("allkeys-lru", "allkeys-lfu"));

TEST_P(ClusterEvictionTest, KeysThatAreReadOnlyAtAFollowerStay) {
  start_filled();
  read_hot_keys(follower());
  ASSERT_EQ(leader()->node->statistics().keyspace_hits, 0u);
  EXPECT_EQ(evict_half(), kHotKeys);
}

TEST_P(ClusterEvictionTest, TheNextLeaderKnowsWhatWasReadAtTheLastOne) {
  start_filled();
  read_hot_keys(*leader());
  kill(*leader());
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(evict_half(), kHotKeys);
}

TEST_P(ClusterEvictionTest, EveryNodeAnnouncesTheSameEvictions) {
  start_filled();
  TestClient& at_leader = listen_to(*leader(), "evicted");
  TestClient& at_follower = listen_to(follower(), "evicted");
  TestClient& of_deletes = listen_to(follower(), "del");
  evict_half();
  EXPECT_NE(at_leader.output(), "");
  EXPECT_EQ(at_follower.output(), at_leader.output());
  EXPECT_EQ(of_deletes.output(), "");
}

}  // namespace
}  // namespace kvorum::server
