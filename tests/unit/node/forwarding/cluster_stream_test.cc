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
  // The SELECT keeps it from being repeated at the next leader.
  waiter(old, {"XADD", "s", "9", "f", "v"}).send({"SELECT", "0"});
  TestClient& reader = waiter(old, read_new_);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }));
  add(*leader(), "2");
  heal();
  EXPECT_EQ(answer(reader), only_entry("2"));
}

TEST_F(ClusterStreams, AnUndoneEntryThatCommitsLaterIsNotNew) {
  Member& old = *leader();
  for (Member* member : alive()) held.push_back({member->id, old.id});
  TestClient& client = waiter(old, {"XADD", "s", "2", "f", "v"});
  client.send(read_new_);
  run_ms(20);
  cluster_of(*old.node).step_down();
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(100);
  EXPECT_EQ(client.take(), "$3\r\n2-0\r\n");
  add(*leader(), "3");
  EXPECT_EQ(answer(client), only_entry("3"));
}

TEST_F(ClusterStreams, AReaderGoesOnAfterTheLastUndoneEntryThatSurvives) {
  Member& old = *leader();
  for (Member* member : alive()) held.push_back({member->id, old.id});
  waiter(old, {"XADD", "s", "2", "f", "v"});
  isolate(old);
  // The SELECT keeps it from being repeated at the next leader.
  waiter(old, {"XADD", "s", "9", "f", "v"}).send({"SELECT", "0"});
  TestClient& reader = waiter(old, read_new_);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(200);
  EXPECT_EQ(reader.take(), "");
  add(*leader(), "3");
  EXPECT_EQ(answer(reader), only_entry("3"));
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
  EXPECT_THAT(listener.take(), testing::ContainsRegex("xgroup-createconsumer.*xadd.*xtrim"));
  EXPECT_EQ(follower().node->keyspace().digest(), leader()->node->keyspace().digest());
}

TEST_F(ClusterStreams, AFollowerAnnouncesOnlyDeletionsAmongTheNewerCommands) {
  add(*leader(), "2");
  TestClient& client = connect(follower());
  ask(client, {"XREADGROUP", "GROUP", "g", "c", "STREAMS", "s", ">"});
  set(follower(), "notify-keyspace-events", "Kt");
  TestClient& listener = connect(follower());
  ask(listener, {"SUBSCRIBE", "__keyspace@0__:s"});
  ask(client, {"XNACK", "s", "g", "FAIL", "IDS", "1", "2"});
  ask(client, {"XCFGSET", "s", "IDMP-MAXSIZE", "3"});
  ask(client, {"XDELEX", "s", "ACKED", "IDS", "1", "2"});
  ask(client, {"XACKDEL", "s", "g", "IDS", "1", "2"});
  for (int i = 0; i < 2; ++i) ask(client, {"XADD", "s", "IDMPAUTO", "p", "*", "f", "v"});
  ask(client, {"XTRIM", "s", "MAXLEN", "0", "ACKED"});
  run_ms(50);
  const std::string message = "*3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:s\r\n";
  EXPECT_EQ(listener.take(), base::concat(message, "$4\r\nxdel\r\n", message, "$4\r\nxadd\r\n",
                                          message, "$5\r\nxtrim\r\n"));
}

TEST_F(ClusterStreams, TheNextLeaderRecognisesARepeatedEntry) {
  const std::vector<std::string> once{"XADD", "s", "IDMP", "p", "a", "*", "f", "v"};
  TestClient& producer = connect(follower());
  const std::string id = ask(producer, once);
  kill(*leader());
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(ask(producer, once), id);
  EXPECT_EQ(ask(producer, {"XLEN", "s"}), ":2\r\n");
}

// The record that lists the consumer is lost, which is no reason for an error.
TEST_F(ClusterStreams, ANewConsumerAtADeposedLeaderGoesOnWaiting) {
  Member& old = *leader();
  isolate(old);
  TestClient& consumer =
      waiter(old, {"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"});
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }));
  add(*leader(), "2");
  heal();
  EXPECT_EQ(answer(consumer), only_entry("2"));
}

}  // namespace
}  // namespace kvorum::server
