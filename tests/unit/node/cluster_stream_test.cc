// Streams in a cluster: where reads run, and readers that wait through a failover.
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class ClusterStreams : public ClusterFixture {
 protected:
  void SetUp() override {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    add(*leader(), "1");
    ASSERT_EQ(ask(connect(*leader()), {"XGROUP", "CREATE", "s", "g", "$"}), kOk);
    run_ms(50);
  }
  void add(Member& at, const std::string& id) {
    EXPECT_EQ(ask(connect(at), {"XADD", "s", id, "f", "v"}), "$3\r\n" + id + "-0\r\n");
  }
  static std::string only_entry(std::string_view id) {
    return base::concat("*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n", id,
                        "-0\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n");
  }
  TestClient& waiter(Member& at, std::vector<std::string> words) {
    TestClient& client = connect(at);
    client.send(std::move(words));
    run_ms(20);
    EXPECT_EQ(client.output(), "");
    return client;
  }
  std::string answer(TestClient& client) {
    EXPECT_TRUE(wait_for([&] { return !client.output().empty(); }));
    return client.take();
  }

  const std::vector<std::string> read_new_{"XREAD", "BLOCK", "0", "STREAMS", "s", "$"};
};

TEST_F(ClusterStreams, AFollowerAnswersReadsThatNeedNotWait) {
  TestClient& client = connect(follower());
  EXPECT_EQ(ask(client, {"XREAD", "STREAMS", "s", "0"}), only_entry("1"));
  EXPECT_EQ(ask(client, {"XREAD", "BLOCK", "0", "STREAMS", "s", "0"}), only_entry("1"));
  EXPECT_EQ(ask(client, {"XREAD", "STREAMS", "s", "$"}), "*-1\r\n");
  EXPECT_EQ(leader()->node->statistics().commands_for_other_nodes, 0u);
}

TEST_F(ClusterStreams, AReaderMissesNoEntryThatCameWhileItsNodeWasCutOff) {
  Member& cut_off = follower();
  TestClient& reader = waiter(cut_off, read_new_);
  TestClient& pipelining = connect(cut_off);
  pipelining.send({"SET", "k", "v"});
  pipelining.send(read_new_);
  run_ms(50);
  EXPECT_EQ(pipelining.take(), kOk);
  isolate(cut_off);
  add(*leader(), "2");
  heal();
  EXPECT_EQ(answer(reader), only_entry("2"));
  EXPECT_EQ(answer(pipelining), only_entry("2"));
}

TEST_F(ClusterStreams, ReadersGoOnWaitingWithTheTimeLeftWhenTheLeaderDies) {
  Member& survivor = follower();
  TestClient& reader = waiter(survivor, read_new_);
  TestClient& timed =
      waiter(survivor, {"XREAD", "COUNT", "1", "BLOCK", "3000", "STREAMS", "s", "$"});
  run_ms(1000);
  kill(*leader());
  run_ms(1900);
  EXPECT_EQ(timed.take(), "");
  run_ms(200);
  EXPECT_EQ(timed.take(), "*-1\r\n");
  add(survivor, "2");
  EXPECT_EQ(answer(reader), only_entry("2"));
}

TEST_F(ClusterStreams, AnIdleConsumerAtAFollowerOutlivesTheLeader) {
  Member& survivor = follower();
  TestClient& consumer =
      waiter(survivor, {"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"});
  kill(*leader());
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  add(survivor, "2");
  EXPECT_EQ(answer(consumer), only_entry("2"));
}

TEST_F(ClusterStreams, TheLastIdOfAnUndoneEntryHidesNothing) {
  Member& old = *leader();
  isolate(old);
  connect(old).send({"XADD", "s", "9", "f", "v"});
  TestClient& reader = waiter(old, read_new_);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }));
  add(*leader(), "2");
  heal();
  EXPECT_EQ(answer(reader), only_entry("2"));
}

TEST_F(ClusterStreams, AFollowerAnnouncesEventsAndShowsWhatIsPending) {
  set(follower(), "notify-keyspace-events", "Kt");
  TestClient& listener = connect(follower());
  ask(listener, {"SUBSCRIBE", "__keyspace@0__:s"});
  TestClient& consumer =
      waiter(follower(), {"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"});
  ask(connect(*leader()), {"XADD", "s", "MAXLEN", "1", "2", "f", "v"});
  EXPECT_EQ(answer(consumer), only_entry("2"));
  EXPECT_THAT(ask(consumer, {"XPENDING", "s", "g", "-", "+", "9", "c"}), HasSubstr("2-0"));
  EXPECT_THAT(listener.take(), testing::ContainsRegex("xadd.*xtrim.*xgroup-createconsumer"));
  EXPECT_EQ(follower().node->keyspace().digest(), leader()->node->keyspace().digest());
}

}  // namespace
}  // namespace kvorum::server
